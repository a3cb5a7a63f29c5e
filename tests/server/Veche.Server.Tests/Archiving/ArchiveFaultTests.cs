using System.Security.Cryptography;
using Veche.Api;
using Veche.Api.Members;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Server.Archiving;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Tests.Archiving;

/// <summary>Archives whose storage goes away, that are encrypted, and that somebody damages.</summary>
public sealed class ArchiveFaultTests : SocketClusterTests
{
    private string Archive => Path.Combine(DataDirectory, "archive");

    private string KeyFile => Path.Combine(DataDirectory, "archive.key");

    protected override ServerOptions Usual(ServerOptions options) => options with
    {
        Archive = Archive,
        ArchiveInterval = TimeSpan.FromMilliseconds(100),
        ArchivePolicy = new ArchivePolicy { PatienceMs = 200 },
        StateHashInterval = TimeSpan.FromMilliseconds(200),
        SnapshotCount = 50,
        SnapshotCatchUpEntries = 10,
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_storage_that_was_away_lacks_nothing_unless_the_log_was_full(bool isFull)
    {
        var storage = new FailingStorage(new DirectoryStorage(Archive));
        (string Name, Uri Url)[] places = Places(1);
        VecheServer server = await StartAsync("m0", places, options =>
            Usual(options) with { OpenArchive = _ => storage, ArchiveBacklog = isFull ? new(null, 0) : null });
        await PutAsync(10);
        await ArchivedAsync(server);
        storage.IsAway = true;
        long held = server.Status.AppliedIndex;
        await PutAsync(300);
        if (isFull)
        {
            await UntilAsync(async () =>
            {
                await PutAsync(10);
                return server.Status.FirstIndex > held + 1;
            });
        }

        storage.IsAway = false;
        await PutAsync(10);
        await ArchivedAsync(server);
        long revision = await PutAsync(1);
        await StopAsync("m0");

        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        ArchiveVerification verified = ArchiveVerification.Of(archive, static () => new VerifiedStore());
        Assert.Empty(verified.Findings);
        Assert.Equal(isFull ? 1 : 0, verified.Gaps.Count);
        Assert.Equal(isFull ? 2 : 1, verified.Stretches.Count);
        Assert.Equal(revision, verified.Stretches[^1].ToRevision);
    }

    [Fact]
    public async Task An_archive_that_is_deleted_between_a_listing_and_a_write_begins_again_with_a_whole_state()
    {
        var deleted = new TaskCompletionSource();
        Task BeforeWrite(string file)
        {
            if (ArchiveName.Parse(file) is { Kind: ArchiveKind.Segment } && !deleted.Task.IsCompleted)
            {
                Directory.Delete(Archive, recursive: true);
                deleted.SetResult();
            }

            return Task.CompletedTask;
        }

        var storage = new InterceptedStorage(new DirectoryStorage(Archive), static (_, _) => Task.CompletedTask) { BeforeWrite = BeforeWrite };
        VecheServer server = await StartAsync("m0", Places(1), options => Usual(options) with { OpenArchive = _ => storage });
        await UntilAsync(() => server.Archive!.Through > 0);
        string? first = server.Archive!.Timeline?.Id;
        await PutAsync(1);
        await deleted.Task;

        await UntilAsync(() => server.Archive!.Timeline?.Id is { } timeline && timeline != first);
        long revision = await PutAsync(1);
        await StopAsync("m0");

        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        Assert.Equal(revision, ArchiveVerification.Of(archive, static () => new VerifiedStore()).Stretches[^1].ToRevision);
    }

    /// <summary>As after a pause of its process: the listing has more than the log had when the round began.</summary>
    [Fact]
    public async Task A_leader_that_is_replaced_during_a_listing_begins_no_timeline()
    {
        (TaskCompletionSource held, TaskCompletionSource released, string? slow) = (new(), new(), null);
        Task BeforeCall(string member, string call) => member == Volatile.Read(ref slow) && call == "list" && held.TrySetResult() ? released.Task : Task.CompletedTask;
        (string Name, Uri Url)[] places = Places(3);
        await Task.WhenAll(places.Select(place => StartAsync(place.Name, places, options => Usual(options) with
        {
            OpenArchive = _ => new InterceptedStorage(new DirectoryStorage(Archive), (call, _) => BeforeCall(place.Name, call)),
        })));
        string name = await LeaderAsync();
        (VecheServer old, VecheServer next) = (Servers[name], Servers.First(other => other.Key != name).Value);
        await UntilAsync(() => old.Archive!.Through > 0);
        Volatile.Write(ref slow, name);
        await held.Task;

        await old.Member.Host.TransferLeadershipAsync(next.Member.Host.Id);
        await PutAsync(5);
        long index = await old.Member.Host.ReadBarrierAsync();
        await UntilAsync(() => next.Archive!.Through >= index);
        released.SetResult();
        await UntilAsync(() => old.Archive!.Through >= index);
        Assert.Equal(1, old.Archive!.Timelines);
    }

    [Fact]
    public async Task A_leader_that_is_replaced_during_the_first_base_leaves_a_timeline_of_its_own_and_the_next_one_has_every_write()
    {
        (TaskCompletionSource<string> held, TaskCompletionSource released) = (new(), new());
        Task BeforeWrite(string member, string file) => ArchiveName.Parse(file) is not null && held.TrySetResult(member) ? released.Task : Task.CompletedTask;
        (string Name, Uri Url)[] places = Places(3);
        await Task.WhenAll(places.Select(place => StartAsync(place.Name, places, options => Usual(options) with
        {
            OpenArchive = _ => new InterceptedStorage(new DirectoryStorage(Archive), static (_, _) => Task.CompletedTask)
            {
                BeforeWrite = file => BeforeWrite(place.Name, file),
            },
        })));
        string name = await held.Task;
        (VecheServer old, VecheServer next) = (Servers[name], Servers.First(other => other.Key != name).Value);

        await old.Member.Host.TransferLeadershipAsync(next.Member.Host.Id);
        await UntilAsync(() => next.Archive!.Through > 0);
        released.SetResult();
        await UntilAsync(() => old.Archive!.Timelines == 2);
        long revision = await PutAsync(5);
        await ArchivedAsync(Servers["m0"]);
        await Task.WhenAll(places.Select(place => StopAsync(place.Name)));

        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        ArchiveVerification verified = ArchiveVerification.Of(archive, static () => new VerifiedStore());
        Assert.Empty(verified.Findings);
        Assert.Empty(verified.Gaps);
        Assert.Equal([1, revision], verified.Stretches.Select(static stretch => stretch.ToRevision));
    }

    [Fact]
    public async Task A_follower_that_found_no_base_and_leads_when_its_listing_ends_begins_no_timeline()
    {
        (TaskCompletionSource<string> writes, TaskCompletionSource written) = (new(), new());
        (TaskCompletionSource lists, TaskCompletionSource listed, string? slow) = (new(), new(), null);
        Task BeforeWrite(string member, string file) => ArchiveName.Parse(file) is not null && writes.TrySetResult(member) ? written.Task : Task.CompletedTask;
        Task BeforeCall(string member, string call) =>
            member == Volatile.Read(ref slow) && call == "list" && lists.TrySetResult() ? listed.Task : Task.CompletedTask;
        (string Name, Uri Url)[] places = Places(3);
        await Task.WhenAll(places.Select(place => StartAsync(place.Name, places, options => Usual(options) with
        {
            OpenArchive = _ => new InterceptedStorage(new DirectoryStorage(Archive), (call, _) => BeforeCall(place.Name, call))
            {
                BeforeWrite = file => BeforeWrite(place.Name, file),
            },
        })));
        string name = await writes.Task;
        (VecheServer old, (string follower, VecheServer next)) = (Servers[name], Servers.First(other => other.Key != name));
        Volatile.Write(ref slow, follower);
        await lists.Task;
        written.SetResult();
        await UntilAsync(() => old.Archive!.Through > 0);

        await old.Member.Host.TransferLeadershipAsync(next.Member.Host.Id);
        long index = await next.Member.Host.ReadBarrierAsync();
        listed.SetResult();
        await UntilAsync(() => next.Archive!.Through >= index);
        await Task.WhenAll(places.Select(place => StopAsync(place.Name)));

        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        Assert.Single(archive.Catalog.Stretches);
    }

    [Fact]
    public async Task A_member_that_shuts_down_lets_the_write_in_progress_finish()
    {
        var storage = new FailingStorage(new DirectoryStorage(Archive));
        VecheServer server = await StartAsync("m0", Places(1), options => Usual(options) with { OpenArchive = _ => storage });
        await PutAsync(1);
        await ArchivedAsync(server);
        var release = new TaskCompletionSource();
        storage.Delay = release.Task;
        long revision = await PutAsync(1);
        await UntilAsync(() => storage.IsWriting);
        Task stop = StopAsync("m0");
        await UntilAsync(() => server.Archive!.IsStopping);
        release.SetResult();
        await stop;

        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        Assert.Equal(revision, ArchiveVerification.Of(archive, static () => new VerifiedStore()).Stretches[^1].ToRevision);
        Assert.False(storage.WasAbandoned);
    }

    [Fact]
    public async Task A_storage_that_takes_nothing_is_told_of_until_it_has_taken_something()
    {
        var storage = new FailingStorage(new DirectoryStorage(Archive));
        VecheServer server = await StartAsync("m0", Places(1), options => Usual(options) with { OpenArchive = _ => storage, ArchiveBacklog = new(null, 0) });
        await PutAsync(10);
        await ArchivedAsync(server);
        var members = new Members.MembersClient(ChannelTo("m0"));
        async Task<ArchiveView> LookAsync() => (await members.OverviewAsync(new OverviewRequest())).Members[0].Now.Archive;
        await UntilAsync(async () => (await LookAsync()).Through > 0);
        Assert.Empty((await LookAsync()).Trouble);

        // While the log has entries that are missing there the member tries; when it has not, it waits for others to do it before it makes a gap.
        storage.IsReadOnly = true;
        long held = server.Status.AppliedIndex;
        await PutAsync(1);
        await UntilAsync(async () => (await LookAsync()).Trouble == "the storage takes nothing");
        int refused = storage.Refused;
        await UntilAsync(async () =>
        {
            await PutAsync(10);
            Assert.NotEmpty((await LookAsync()).Trouble);
            return server.Status.FirstIndex > held + 1 && storage.Refused > refused + 2;
        });

        storage.IsReadOnly = false;
        await UntilAsync(async () => await LookAsync() is { Trouble: "", Gaps: 1 });
    }

    [Fact]
    public async Task An_encrypted_archive_is_restored_to_a_time_and_damage_is_found()
    {
        await File.WriteAllTextAsync(
            KeyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(ArchiveKey.Length)) + "\n", TestContext.Current.CancellationToken);
        (string Name, Uri Url)[] places = Places(1);
        VecheServer server = await StartAsync("m0", places, options => Usual(options) with { ArchiveKeyFile = KeyFile });
        long before = await PutAsync(20);

        // Applied a while ago by the time that is asked for, and what follows a while later.
        await ArchivedAsync(server);
        long time = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > time);
        await PutAsync(20);
        await UntilAsync(() => server.Status.AppliedIndex > 60);
        await StopAsync("m0");

        Assert.Contains("--key-file", Assert.Throws<ArchiveKeyException>(() => Restore([], time)).Message, StringComparison.Ordinal);
        Assert.Equal(before, Restore([KeyFile], time).Revision);
        Assert.Contains("is not in", Assert.Throws<InvalidDataException>(() => Restore([KeyFile], 1)).Message, StringComparison.Ordinal);
        ArchiveVerification verified = Verify();
        Assert.Empty(verified.Findings);
        Assert.True(Assert.Single(verified.Stretches).Hashes > 0);

        string segment = Directory.EnumerateFiles(Archive, "log-*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).First();
        byte[] bytes = await File.ReadAllBytesAsync(segment, TestContext.Current.CancellationToken);
        bytes[^40] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes, TestContext.Current.CancellationToken);
        Assert.Contains("its checksum is wrong", Assert.Single(Verify().Findings), StringComparison.Ordinal);
        File.Delete(segment);
        Assert.Contains("are missing", Assert.Single(Verify().Findings), StringComparison.Ordinal);
    }

    private RestoredPoint Restore(string[] keyFiles, long timeMs)
    {
        using ArchiveReader archive = ArchiveReader.Open(Archive, null, keyFiles);
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        return archive.Restore(store, new ArchiveTarget(null, timeMs));
    }

    private ArchiveVerification Verify()
    {
        using ArchiveReader archive = ArchiveReader.Open(Archive, null, KeyFile);
        return ArchiveVerification.Of(archive, static () => new VerifiedStore());
    }

    private async Task ArchivedAsync(VecheServer server)
    {
        long applied = server.Status.AppliedIndex;
        await UntilAsync(() => Directory.Exists(Archive) && Directory.EnumerateFiles(Archive, "*", SearchOption.AllDirectories)
            .Select(path => ArchiveName.Parse(Path.GetRelativePath(Archive, path).Replace('\\', '/'))).Any(name => name?.Last.Index >= applied));
    }

    private async Task<long> PutAsync(int count)
    {
        var kv = new KV.KVClient(ChannelTo("m0"));
        long revision = 0;
        for (int i = 0; i < count; i++)
        {
            revision = (await kv.PutAsync(new PutRequest { Key = B($"k{i}"), Value = B("v") })).Header.Revision;
        }

        return revision;
    }

    /// <summary>Another storage, which can be away.</summary>
    private sealed class FailingStorage(IArchiveStorage storage) : IArchiveStorage
    {
        private int _refused;

        public bool IsAway { get; set; }

        public Task Delay { get; set; } = Task.CompletedTask;

        public bool IsWriting { get; private set; }

        public bool WasAbandoned { get; private set; }

        /// <summary>It can be read, and nothing can be written.</summary>
        public bool IsReadOnly { get; set; }

        /// <summary>How often it did not take something.</summary>
        public int Refused => Volatile.Read(ref _refused);

        public Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken) =>
            Present.ListFoldersAsync(prefix, cancellationToken);

        public Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken) =>
            Present.ListAsync(prefix, after, before, cancellationToken);

        public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
        {
            if (IsReadOnly)
            {
                Interlocked.Increment(ref _refused);
                throw new IOException("the storage takes nothing");
            }

            using CancellationTokenRegistration abandoned = cancellationToken.Register(() => WasAbandoned = true);
            IsWriting = !Delay.IsCompleted;
            await Delay;
            await Present.WriteAsync(name, content, cancellationToken);
        }

        public Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken) => Present.ReadAsync(name, cancellationToken);

        public Task DeleteAsync(string name, CancellationToken cancellationToken) => Present.DeleteAsync(name, cancellationToken);

        public void Dispose() => storage.Dispose();

        private IArchiveStorage Present => IsAway ? throw new IOException("the storage is away") : storage;
    }
}
