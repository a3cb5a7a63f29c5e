using System.Security.Cryptography;
using Veche.Api;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Server.Archiving;
using Veche.Server.Options;

namespace Veche.Server.Tests.Archiving;

/// <summary>What a member puts into its archive, and what verification finds when that is not what the member had.</summary>
public sealed class ArchiveContentTests : SocketClusterTests
{
    private string Archive => Path.Combine(DataDirectory, "archive");

    protected override ServerOptions Usual(ServerOptions options) =>
        options with { Archive = Archive, ArchiveInterval = TimeSpan.FromMilliseconds(100), StateHashInterval = TimeSpan.Zero };

    [Fact]
    public async Task A_member_that_stops_writes_what_is_missing_and_encrypts_every_object()
    {
        string keyFile = Path.Combine(DataDirectory, "key");
        await File.WriteAllTextAsync(keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(ArchiveKey.Length)));
        (string Name, Uri Url)[] places = Places(1);
        await StartAsync("m0", places, options => options with { ArchiveKeyFile = keyFile });
        await UntilAsync(() => Objects().Count > 0);
        await StopAsync("m0");

        await StartAsync("m0", places, options => options with { ArchiveKeyFile = keyFile, ArchiveInterval = TimeSpan.FromHours(1) });
        long revision = await PutAsync("last");
        await StopAsync("m0");
        Assert.Equal(revision, Verify(keyFile).Stretches[^1].ToRevision);
        Assert.Contains(Objects(), static name => name.Kind == ArchiveKind.Segment);
        Assert.All(Objects(), name => Assert.Throws<ArchiveKeyException>(() => Content(name)));
    }

    [Theory]
    [InlineData(true, "is not the one that the members had")]
    [InlineData(false, "is not the state that the entries before it make")]
    public async Task An_entry_that_differs_under_a_right_checksum_is_found_by_a_later_hash_or_base(bool hashes, string finding)
    {
        await StartAsync("m0", Places(1), options => hashes
            ? options with { StateHashInterval = TimeSpan.FromMilliseconds(200) }
            : options with { ArchivePolicy = new ArchivePolicy { BaseEveryEntries = 3 } });
        await UntilAsync(() => Objects().Count > 0);
        await PutAsync("key-as-written");
        long index = Servers["m0"].Status.LastIndex;
        await UntilAsync(async () =>
        {
            // Hashes and bases come only while the log grows.
            await PutAsync("more");
            return hashes ? HasHashAfter(index) : Objects().Any(name => name.First > index && name.Kind == ArchiveKind.BaseEnd);
        });
        await StopAsync("m0");
        Assert.Empty(Verify().Findings);

        foreach (ArchiveName name in Objects().Where(static name => name.Kind == ArchiveKind.Segment))
        {
            byte[] content = Content(name);
            if (content.AsSpan().IndexOf("key-as-written"u8) is >= 0 and int at)
            {
                content[at] ^= 1;
                byte[] bytes = ObjectFormat.Encode(name, content, null, new byte[ObjectFormat.NonceLength]);
                await File.WriteAllBytesAsync(Path.Combine(Archive, name.ToString()), bytes);
            }
        }

        Assert.Contains(Verify().Findings, found => found.Contains(finding, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Verification_names_a_damaged_segment_and_goes_on_with_another_writers_copy()
    {
        await StartAsync("m0", Places(1));
        await UntilAsync(() => Objects().Count > 0);
        long revision = await PutAsync("last");
        await StopAsync("m0");
        ArchiveName damaged = Objects().First(static name => name.Kind == ArchiveKind.Segment) with { Writer = 0 };
        await File.WriteAllBytesAsync(Path.Combine(Archive, damaged.ToString()), new byte[100]);
        Assert.Single(Verify().Findings);
        Assert.Equal(revision, Verify().Stretches[^1].ToRevision);
    }

    [Fact]
    public void A_base_of_several_parts_is_read_back_as_it_was_written()
    {
        byte[] state = RandomNumberGenerator.GetBytes(17 << 20);
        using var storage = new DirectoryStorage(Archive);
        var first = new ArchiveName
        {
            ClusterId = 7,
            Stretch = ArchiveName.NewStretch(1, 1),
            Kind = ArchiveKind.BasePart,
            First = 1,
            Last = new LogPosition(1, 1),
            TimeMs = 1,
            Writer = 1,
        };
        using var upload = new BaseUpload(storage, null, first, default);
        upload.Write(state.AsSpan(0, 5));
        upload.Write(state.AsSpan(5));
        Assert.Null(ArchiveCatalog.Of(Objects()).Latest);

        upload.Complete();
        ArchiveStretch timeline = ArchiveCatalog.Of(Objects()).Latest!;
        Assert.True(state.AsSpan().SequenceEqual([.. timeline.PartsOf(timeline.First!).SelectMany(Content)]));
    }

    [Fact]
    public void An_entry_is_never_given_a_time_before_it_was_applied_or_before_an_earlier_entry()
    {
        var times = new AppliedTimes();
        times.Note(2, 100);
        times.Note(5, 300);
        times.Note(7, 200);
        Assert.Equal([new TimeMark(2, 100), new TimeMark(4, 300)], times.Of(1, 4, 900));
        Assert.Equal([new TimeMark(5, 300), new TimeMark(7, 300), new TimeMark(9, 900)], times.Of(5, 9, 900));
    }

    private bool HasHashAfter(long index) => Objects()
        .Where(static name => name.Kind == ArchiveKind.Segment)
        .SelectMany(name => SegmentFormat.Decode(name, Content(name)).Entries)
        .Any(entry => entry.Kind == EntryKind.Command
            && Api.Commands.Command.Parser.ParseFrom(entry.Data.Span[Replica.CommandHeader.Length..]).StateHash?.Report?.Index > index);

    private List<ArchiveName> Objects() => Directory.Exists(Archive)
        ? [.. Directory.EnumerateFiles(Archive, "*", SearchOption.AllDirectories)
            .Select(path => ArchiveName.Parse(Path.GetRelativePath(Archive, path).Replace('\\', '/'))).OfType<ArchiveName>()]
        : [];

    private byte[] Content(ArchiveName name) => ObjectFormat.Decode(name, File.ReadAllBytes(Path.Combine(Archive, name.ToString())), []);

    private ArchiveVerification Verify(params string[] keyFiles)
    {
        using ArchiveReader archive = ArchiveReader.Open(Archive, null, keyFiles);
        return ArchiveVerification.Of(archive, static () => new VerifiedStore());
    }

    private async Task<long> PutAsync(string key) =>
        (await new KV.KVClient(ChannelTo("m0")).PutAsync(new PutRequest { Key = B(key), Value = B("v") })).Header.Revision;
}
