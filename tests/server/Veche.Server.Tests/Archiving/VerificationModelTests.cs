using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Archiving;
using Veche.Server.Tests.Auth;
using Veche.Store;

namespace Veche.Server.Tests.Archiving;

/// <summary>
/// Archives with random bases and segments, of which some are lost or damaged. Entry N puts a new key in second N, and so makes revision N + 1.
/// In the model, an index can be restored if it has an intact base, or if the one before it can and an intact segment has the entry.
/// </summary>
public sealed class VerificationModelTests : IDisposable
{
    private const int Entries = 12;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-verify-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("none")]
    [InlineData("lost")]
    [InlineData("damaged")]
    public void Verification_promises_exactly_the_revisions_that_a_restore_gives(string fault)
    {
        for (int seed = 0; seed < 15; seed++)
        {
            var random = new Random(seed);
            string location = Path.Combine(_directory, $"{seed}");
            List<ArchiveName> all = Write(random, location);
            List<ArchiveName> hit = fault == "none" ? [] : [.. random.GetItems<ArchiveName>([.. all], 2).Distinct()];
            Action<string> strike = fault == "lost" ? File.Delete : static path => File.WriteAllBytes(path, new byte[100]);
            hit.ForEach(name => strike(Path.Combine(location, name.ToString())));
            List<ArchiveName> intact = [.. all.Except(hit)];
            bool Has(ArchiveKind kind, long index) => intact.Exists(name => name.Kind == kind && name.First <= index && index <= name.Last.Index);
            bool Continues(long index) => Has(ArchiveKind.Segment, index) && CanRestore(index - 1);
            bool CanRestore(long index) => Has(ArchiveKind.BaseEnd, index) || Continues(index);
            long[] restorable = [.. Enumerable.Sequence(1L, Entries, 1).Where(CanRestore)];
            (long From, long To)[] spans = [.. restorable.Where(index => !Continues(index)).Zip(restorable.Where(index => !Continues(index + 1)))];

            using var archive = ArchiveReader.Open(location, null);
            var verified = ArchiveVerification.Of(archive, static () => new VerifiedStore());

            int Bases(long from, long to) => (fault == "lost" ? intact : all).Count(name => name.Revision > from && name.Revision <= to + 1);
            Assert.Equal(
                spans.Select(span => new VerifiedStretch(
                    TimeOf(span.From), span.From + 1, TimeOf(span.To), span.To + 1, Bases(span.From, span.To), span.To - span.From, 0)),
                verified.Stretches.Select(static found => found with { Timeline = "" }));
            Assert.Equal(spans.Zip(spans.Skip(1), static (one, next) => $"between {Point(one.To)} and {Point(next.From)}"), verified.Gaps);

            // An archive that has lost only its beginning or its end looks like a shorter one.
            bool hasHole = intact.Exists(name => name.Kind == ArchiveKind.Segment && (spans is [] || name.First > spans[0].To + 1));
            Assert.Equal(fault == "damaged" || hasHole, verified.Findings.Count > 0);
            Assert.Equal(restorable, Enumerable.Sequence(1L, Entries, 1).Where(index => Restores(archive, index)));
        }
    }

    private static DateTimeOffset TimeOf(long index) => DateTimeOffset.FromUnixTimeSeconds(index);

    private static string Point(long index) => $"1970-01-01T00:00:{index:d2}.000Z (index {index})";

    private static bool Restores(ArchiveReader archive, long index)
    {
        using var store = KeyValueStore.Open(new StoreOptions());
        try
        {
            RestoredPoint point = archive.Restore(store, new ArchiveTarget(index + 1, null));
            Assert.Equal((index + 1, TimeOf(index), index), (point.Revision, point.Time, point.Keys));
            return true;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private static List<ArchiveName> Write(Random random, string location)
    {
        using var member = new LaggingMember();
        List<ArchiveName> names = [];
        List<Entry> open = [];
        for (long index = 1; index <= Entries; index++)
        {
            var put = new Command { Put = new PutRequest { Key = B($"k{index}") } };
            member.Apply(put);
            if (index == 1 || random.Next(4) == 0)
            {
                using IStateImage image = member.Store.Capture(out long revision);
                using var state = new MemoryStream();
                image.WriteTo(state);
                Add(NameOf(ArchiveKind.BaseEnd, index, index) with { Revision = revision }, state.ToArray());
            }

            open.AddRange(index == 1 ? [] : [new Entry(index, 1, EntryKind.Command, CommandHeader.Wrap(new MemberId(1), index, put.ToByteArray()))]);
            if (open.Count > 0 && (index == Entries || random.Next(2) == 0))
            {
                List<TimeMark> marks = open.ConvertAll(static entry => new TimeMark(entry.Index, entry.Index * 1000));
                Add(NameOf(ArchiveKind.Segment, open[0].Index, index), SegmentFormat.Encode(open, marks));
                open.Clear();
            }
        }

        return names;

        void Add(ArchiveName name, byte[] content)
        {
            string path = Path.Combine(location, name.ToString());
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, ObjectFormat.Encode(name, content, null, new byte[ObjectFormat.NonceLength]));
            names.Add(name);
        }
    }

    private static ArchiveName NameOf(ArchiveKind kind, long first, long last) =>
        new() { ClusterId = 7, Stretch = ArchiveName.NewStretch(1, 1), Kind = kind, First = first, Last = new(last, 1), TimeMs = last * 1000, Writer = 1 };
}
