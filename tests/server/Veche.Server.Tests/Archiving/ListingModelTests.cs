using Microsoft.Extensions.Logging.Abstractions;
using Veche.Archive;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Raft;

namespace Veche.Server.Tests.Archiving;

/// <summary>A writer lists only a part of its storage. On random archives in a directory, it must act as one would that listed everything.</summary>
public sealed class ListingModelTests : IDisposable
{
    private const ulong ClusterId = 7;
    private const int Seeds = 40;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("veche-listing-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task The_end_is_that_of_the_whole_archive()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            (List<ArchiveName> names, string folder) = Write(seed);
            using var storage = new DirectoryStorage(folder);

            ArchiveCatalog found = await new ArchiveListing(storage, ClusterId).EndAsync(long.MaxValue, TestContext.Current.CancellationToken);
            Assert.Equal(ArchiveCatalog.Of(names).Latest!.End, found.Latest!.End);
        }
    }

    [Fact]
    public async Task One_run_removes_what_is_outdated_up_to_the_first_locked_object()
    {
        int removed = 0;
        for (int seed = 0; seed < Seeds; seed++)
        {
            (List<ArchiveName> names, string folder) = Write(seed);
            var random = new Random(~seed);
            var policy = new ArchivePolicy { RetentionMs = random.Next(1, 40_000), BaseEveryMs = 20_000 };
            long nowMs = names[^1].TimeMs + random.Next(10_000);
            int allowed = random.Next(2) == 0 ? int.MaxValue : random.Next(10), deletions = 0;
            using var storage = new InterceptedStorage(
                new DirectoryStorage(folder), (call, _) => call == "delete" && ++deletions > allowed ? throw new IOException("locked") : Task.CompletedTask);
            ArchiveName[] expected = [.. ArchiveRetention.Outdated(ArchiveCatalog.Of(names), nowMs, policy).Take(allowed)];

            Assert.Equal(expected.Length > 0, await RemovalOf(storage, policy).RunAsync(nowMs, TestContext.Current.CancellationToken));
            Assert.Equal(expected.ToHashSet(), [.. names.Where(name => !File.Exists(Path.Combine(folder, name.ToString())))]);
            removed += expected.Length;
        }

        Assert.True(removed > Seeds);
    }

    private static ArchiveRemoval RemovalOf(IArchiveStorage storage, ArchivePolicy policy)
    {
        var log = new ArchiveLog(NullLogger.Instance);
        var setup = new ArchiveSetup("archive", ClusterId, "--veche-archive")
        {
            Interval = TimeSpan.Zero,
            Policy = policy,
            KeyFile = null,
            Backlog = new LogBacklog(null, 0),
            Clock = MemberClock.System,
            Description = "m0",
            Address = "m0",
        };
        return new(setup, storage, new ArchiveSharing(storage, setup.Location, setup.Setting, ClusterId, log), new ArchiveClaims(storage, ClusterId), log);
    }

    /// <summary>Two timelines of empty files. Bases run ahead of the segments, so one segment may span several.</summary>
    private (List<ArchiveName> Names, string Folder) Write(int seed)
    {
        var random = new Random(seed);
        List<ArchiveName> names = [];
        (long end, long lastBase, long timeMs) = (0, 0, 1_000_000);
        for (ulong writer = 1; writer <= 2; writer++)
        {
            string timeline = ArchiveName.NewStretch(timeMs, writer);
            void Add(ArchiveKind kind, long first, long last) => names.Add(new ArchiveName
            {
                ClusterId = ClusterId,
                Stretch = timeline,
                Kind = kind,
                First = first,
                Last = new LogPosition(last, 1),
                TimeMs = timeMs += random.Next(1, 3000),
                Writer = writer,
            });

            end = lastBase = Math.Max(end, lastBase) + 1;
            Add(ArchiveKind.BaseEnd, end, end);
            for (int i = 0; i < 12; i++)
            {
                if (random.Next(3) == 0)
                {
                    lastBase = Math.Max(end + random.Next(3), lastBase + 1);
                    Add(ArchiveKind.BaseEnd, lastBase, lastBase);
                }
                else
                {
                    Add(ArchiveKind.Segment, end + 1, end += random.Next(1, 6));
                }
            }
        }

        string folder = Path.Combine(_directory.FullName, $"{seed}");
        foreach (string path in names.Select(name => Path.Combine(folder, name.ToString())))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, []);
        }

        return (names, folder);
    }
}
