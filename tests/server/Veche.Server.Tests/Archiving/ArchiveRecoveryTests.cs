using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Veche.Api;
using Veche.Api.Members;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Server.Archiving;
using Veche.Server.Options;
using Veche.Server.Tests.Integrity;
using Veche.Store;

namespace Veche.Server.Tests.Archiving;

/// <summary>Archives that hang, that members do not share, and that have more than the cluster.</summary>
public sealed class ArchiveRecoveryTests : SocketClusterTests
{
    private const int CannotBeWritten = 340;
    private const int WrittenAgain = 341;
    private const int EndIsGone = 647;
    private const int HasMore = 640;
    private const int NotShared = 641;
    private const int Shared = 642;
    private const int SecondWriter = 645;
    private const int CannotRemove = 720;

    private readonly ConcurrentDictionary<string, EventLog> _logs = [];

    private string Archive => Path.Combine(DataDirectory, "archive");

    protected override ServerOptions Usual(ServerOptions options) => options with
    {
        Archive = Archive,
        ArchiveInterval = TimeSpan.FromMilliseconds(100),
        ArchivePolicy = new ArchivePolicy { PatienceMs = 200 },
        StateHashInterval = TimeSpan.Zero,
        SnapshotCount = 50,
        SnapshotCatchUpEntries = 10,
    };

    protected override ILoggerFactory LoggersOf(string name) => LogOf(name);

    [Fact]
    public async Task A_storage_that_hangs_holds_neither_a_full_log_nor_the_shutdown()
    {
        var never = new TaskCompletionSource();
        VecheServer server = await StartAsync("m0", Places(1), options => options with
        {
            OpenArchive = _ => new InterceptedStorage(null, (_, _) => never.Task),
            ArchiveBacklog = new(null, 0),
            ArchiveTimeout = TimeSpan.FromHours(1),
        });
        await UntilAsync(async () =>
        {
            await PutAsync("m0", "k");
            return server.Status.FirstIndex > 10;
        });
        Task stopping = StopAsync("m0");
        await UntilAsync(() =>
        {
            Member("m0").Options.Advance(TimeSpan.FromSeconds(1));
            return stopping.IsCompleted;
        });
        Assert.Null(await Record.ExceptionAsync(() => stopping));
    }

    [Theory]
    [InlineData("list", true)]
    [InlineData("write", true)]
    [InlineData("write", false)]
    public async Task A_call_that_hangs_or_throws_anything_is_logged_and_archiving_resumes_without_a_gap(string kind, bool hangs)
    {
        using var broken = new ManualResetEventSlim();
        Task Before(string call, CancellationToken token) => !broken.IsSet || call != kind ? Task.CompletedTask
            : hangs ? HangAsync(token)
            : throw new NotSupportedException("no library documents this");

        // Time passes only while a call hangs, so no other call times out.
        int hanging = 0;
        async Task HangAsync(CancellationToken token)
        {
            Interlocked.Increment(ref hanging);
            using CancellationTokenRegistration ended = token.Register(() => Interlocked.Decrement(ref hanging));
            await Task.Delay(Timeout.Infinite, token);
        }

        await StartAsync("m0", Places(1), options => options with
        {
            OpenArchive = path => new InterceptedStorage(new DirectoryStorage(path), Before),
            ArchiveTimeout = TimeSpan.FromSeconds(1),

            // Another reader of the log, which keeps up.
            AuditDirectory = Path.Combine(DataDirectory, "audit"),
        });
        await ArchivedAsync("m0");
        broken.Set();
        await UntilAsync(async () =>
        {
            await PutAsync("m0", "k");
            await Member("m0").AdvanceAsync(Volatile.Read(ref hanging) > 0 ? TimeSpan.FromSeconds(1) : TimeSpan.Zero);
            return LogOf("m0").Said(CannotBeWritten).IsCompleted;
        });

        // More than a snapshot's worth, which the log would drop if it were not kept for the archive.
        long revision = await PutAsync("m0", [.. Enumerable.Repeat("k", 120)]);
        broken.Reset();
        await UntilAsync(async () =>
        {
            await Member("m0").AdvanceAsync(Volatile.Read(ref hanging) > 0 ? TimeSpan.FromSeconds(1) : TimeSpan.Zero);
            return LogOf("m0").Said(WrittenAgain).IsCompleted;
        });
        await ArchivedAsync("m0");

        // A write that failed was never counted, so nothing is missed later.
        Assert.False(LogOf("m0").Said(EndIsGone).IsCompleted);
        await StopAsync("m0");
        Assert.Contains(hangs ? "has not answered" : "no library", await LogOf("m0").Said(CannotBeWritten), StringComparison.Ordinal);
        Assert.Equal(revision, Verify(Archive).Stretches[^1].ToRevision);
        Assert.Empty(Verify(Archive).Findings);
        Assert.Equal(0, Verify(Archive).Stretches.Count(timeline => timeline.FromRevision > revision - 120));
    }

    [Fact]
    public async Task Retention_that_cannot_delete_warns_once_and_archiving_continues()
    {
        int refusals = 0;
        int warnings = 0;
        Task Before(string call, CancellationToken token) =>
            call == "delete" ? throw new IOException($"object {Interlocked.Increment(ref refusals)} is locked") : Task.CompletedTask;
        LogOf("m0").Saying = (id, _) => Interlocked.Add(ref warnings, id == CannotRemove ? 1 : 0);
        await StartAsync("m0", Places(1), options => options with
        {
            OpenArchive = path => new InterceptedStorage(new DirectoryStorage(path), Before),
            ArchivePolicy = new ArchivePolicy { BaseEveryEntries = 3 },
            ArchiveRetention = TimeSpan.FromMilliseconds(1),
        });
        long revision = 0;
        await UntilAsync(async () =>
        {
            revision = await PutAsync("m0", "k");
            return Volatile.Read(ref refusals) >= 3;
        });
        await ArchivedAsync("m0");
        await StopAsync("m0");

        Assert.False(LogOf("m0").Said(CannotBeWritten).IsCompleted);
        Assert.Equal(1, warnings);
        Assert.Contains("object 1 is locked", await LogOf("m0").Said(CannotRemove), StringComparison.Ordinal);
        Assert.Empty(Verify(Archive).Findings);
        Assert.Equal(revision, Assert.Single(Verify(Archive).Stretches).ToRevision);
    }

    [Fact]
    public async Task New_archive_directories_are_for_their_owner_alone()
    {
        using var storage = new DirectoryStorage(Archive + Path.DirectorySeparatorChar);
        await storage.WriteAsync("cluster/timeline/object", new byte[1], TestContext.Current.CancellationToken);
        string[] directories = [Archive, .. Directory.EnumerateDirectories(Archive, "*", SearchOption.AllDirectories)];
        Assert.Equal(3, directories.Length);
        Assert.All(directories, static directory => Assert.True(
            OperatingSystem.IsWindows() || File.GetUnixFileMode(directory) == (UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute)));
    }

    [Theory]
    [InlineData(0, Traits = ["Category", "Slow"])]
    [InlineData(5)]
    public async Task A_member_that_lags_behind_its_archive_says_what_that_has_more_and_both_timelines_can_be_restored(int writesBeforeItLooks)
    {
        (string Name, Uri Url)[] places = Places(1);
        string data = Path.Combine(DataDirectory, "m0");
        await StartAsync("m0", places);
        await ArchivedAsync("m0");
        long shared = await PutAsync("m0", "a");
        await StopAsync("m0");
        Copy(data, data + "-lagging");
        await StartAsync("m0", places);
        long lost = await PutAsync("m0", "lost1", "lost2", "lost3");
        await ArchivedAsync("m0");
        long lastLost = Servers["m0"].Status.AppliedIndex;
        await StopAsync("m0");

        // The copy repeats the term and the indexes of the lost entries, as a forced member may.
        Directory.Delete(data, recursive: true);
        Directory.Move(data + "-lagging", data);
        var looks = new TaskCompletionSource();
        await StartAsync("m0", places, options => options with
        {
            ForceNewCluster = true,
            NoBumpRevision = true,

            // It fails and does not wait: a round that waited would go on with its view of the log from before the writes.
            OpenArchive = path => new InterceptedStorage(
                new DirectoryStorage(path), (_, _) => looks.Task.IsCompleted ? Task.CompletedTask : throw new IOException("not yet")),
        });
        await PutAsync("m0", [.. Enumerable.Repeat("new", writesBeforeItLooks)]);
        looks.SetResult();
        string said = await LogOf("m0").Said(HasMore);
        await StopAsync("m0");

        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        string old = archive.Catalog.Stretches.First().Id;
        Assert.Contains($" to {lastLost}, ", said, StringComparison.Ordinal);
        Assert.Contains($"--timeline {old}", said, StringComparison.Ordinal);
        Assert.Equal(shared + writesBeforeItLooks, Restore(archive, default).Revision);
        Assert.Equal(4, Restore(archive, new ArchiveTarget(null, null) { Timeline = old }).Keys);
        Assert.Equal(3, Restore(archive, new ArchiveTarget(lost - 1, null)).Keys);
        Assert.Contains("--timeline", Assert.Single(Restore(archive, default).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_clone_stays_out_of_the_archive_until_an_operator_gives_it_to_it()
    {
        await StartAsync("m0", Places(1));
        await PutAsync("m0", "a");
        await ArchivedAsync("m0");
        await StopAsync("m0");
        Copy(Path.Combine(DataDirectory, "m0"), Path.Combine(DataDirectory, "m1"));
        await StartAsync("m0", Places(1));
        await PutAsync("m0", "a");
        await ArchivedAsync("m0");
        await StartAsync("m1", Places(2)[1..], options => options with { ArchiveRetention = TimeSpan.FromMilliseconds(1) });
        await PutAsync("m1", "clone1", "clone2");
        string refusal = await LogOf("m1").Said(CannotBeWritten);
        Assert.Contains("the cluster of m0", refusal, StringComparison.Ordinal);
        Assert.Contains("a second cluster, the cluster of m1", await LogOf("m0").Said(SecondWriter), StringComparison.Ordinal);
        await Member("m0").StopAsync();

        using ArchiveReader kept = ArchiveReader.Open(Archive, null);
        Assert.Equal((1, 1), (kept.Catalog.Stretches.Count, Restore(kept, default).Keys));
        Assert.Contains("a second cluster", Assert.Single(Restore(kept, default).Warnings), StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidDataException>(() => kept.SetOwnerAsync("1234", default));
        await kept.SetOwnerAsync(refusal.Split(" --cluster-id")[0][^16..], default);
        await ArchivedAsync("m1");
        await StopAsync("m1");
        using ArchiveReader given = ArchiveReader.Open(Archive, null);
        Assert.Equal(3, Restore(given, default).Keys);
    }

    [Fact]
    public async Task Members_with_an_archive_each_notice_it_until_the_parts_are_put_together()
    {
        (string Name, Uri Url)[] places = Places(2);
        await Task.WhenAll(places.Select(place => StartAsync(place.Name, places, options => options with { Archive = Archive + place.Name })));
        await PutAsync("m0", "k");
        string noticing = string.Empty;
        await UntilAsync(() => (noticing = Servers.Keys.FirstOrDefault(name => LogOf(name).Said(NotShared).IsCompleted)!) is not null);
        await UntilAsync(async () => (await ViewOfAsync(noticing)).MissingTimelines == 1);
        Assert.Contains(Verify(Archive + noticing).Findings, static finding => finding.Contains("did not share", StringComparison.Ordinal));

        Copy(Archive + (noticing == "m0" ? "m1" : "m0"), Archive + noticing);
        await LogOf(noticing).Said(Shared);
        Assert.DoesNotContain(Verify(Archive + noticing).Findings, static finding => finding.Contains("did not share", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Members_that_share_an_archive_are_not_accused_when_one_has_not_listed_it_yet()
    {
        using var storage = new DirectoryStorage(Archive);
        var name = new ArchiveName
        {
            ClusterId = 7,
            Stretch = ArchiveName.NewStretch(1, 1),
            Kind = ArchiveKind.BaseEnd,
            First = 1,
            Last = new Raft.LogPosition(1, 1),
            TimeMs = 1,
            Writer = 1,
        };
        await storage.WriteAsync(name.ToString(), default, default);
        var sharing = new ArchiveSharing(storage, Archive, "--veche-archive", 7, new ArchiveLog(LogOf("m0")));
        await sharing.CheckAsync([(new Raft.MemberId(2), name.Stretch)], new ArchiveCatalog(), 0, default);
        Assert.Equal(0, sharing.MissingTimelines);
    }

    private static void Copy(string from, string to)
    {
        string[] files = Directory.GetFiles(from, "*", SearchOption.AllDirectories);
        foreach (string file in files.Where(static file => !file.Contains(".writing-", StringComparison.Ordinal)))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }
    }

    private static RestoredPoint Restore(ArchiveReader archive, ArchiveTarget target)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        return archive.Restore(store, target);
    }

    private static ArchiveVerification Verify(string location)
    {
        using ArchiveReader archive = ArchiveReader.Open(location, null);
        return ArchiveVerification.Of(archive, static () => new VerifiedStore());
    }

    private EventLog LogOf(string name) => _logs.GetOrAdd(name, static _ => new EventLog());

    private async Task<ArchiveView> ViewOfAsync(string name)
    {
        Grpc.Net.Client.GrpcChannel channel = ChannelTo(name);
        ulong id = (await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest())).Header.MemberId;
        return (await new Members.MembersClient(channel).OverviewAsync(new OverviewRequest())).Members.Single(member => member.Id == id).Now.Archive;
    }

    private Task ArchivedAsync(string name) => UntilAsync(async () =>
        await ViewOfAsync(name) is { Through: > 0 } view && view.Through == Servers[name].Status.LastIndex);

    private async Task<long> PutAsync(string member, params string[] keys)
    {
        var kv = new KV.KVClient(ChannelTo(member));
        long revision = 0;
        foreach (string key in keys)
        {
            revision = (await kv.PutAsync(new PutRequest { Key = B(key), Value = B("v") })).Header.Revision;
        }

        return revision;
    }
}
