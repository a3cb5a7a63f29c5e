using Microsoft.Extensions.DependencyInjection;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>A Save that throws, takes long, or writes more than the state.</summary>
public sealed class CaptureTests : IAsyncDisposable
{
    private readonly SemaphoreSlim _saving = new(0);
    private readonly ManualResetEventSlim _mayEnd = new();
    private Cluster<Saver> _cluster = new(1);

    public async ValueTask DisposeAsync()
    {
        _mayEnd.Set();
        await _cluster.DisposeAsync();
        _mayEnd.Dispose();
        _saving.Dispose();
    }

    [Theory]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(TimeoutException))]
    [InlineData(typeof(IOException))]
    public async Task An_export_throws_what_Save_threw_and_the_member_goes_on(Type thrown)
    {
        await StartAsync(_ => throw (Exception)Activator.CreateInstance(thrown)!, 1);
        await Assert.ThrowsAsync(thrown, () => _cluster[1].ExportAsync(Stream.Null));
        Assert.Equal(1, await _cluster[1].ProposeAsync(new Deposit(1)));
    }

    [Fact]
    public async Task A_snapshot_that_stops_the_member_ends_its_request()
    {
        await StartAsync(static _ => throw new InvalidOperationException("locked"), 1);
        Assert.Contains("locked", (await Assert.ThrowsAsync<RefusedException>(() => _cluster[1].SnapshotAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_slow_Save_is_no_stall_and_its_export_can_be_cancelled()
    {
        _cluster.Options = static options => options with { LeaderStallMs = 4000, RequestTimeoutMs = 600_000 };
        await StartAsync(
            _ =>
            {
                _saving.Release();
                _mayEnd.Wait();
            },
            1);
        await _cluster[1].ProposeAsync(new Deposit(1));
        using var cancel = new CancellationTokenSource();
        Task export = _cluster[1].ExportAsync(Stream.Null, cancel.Token);
        await _saving.WaitAsync();
        ValueTask<long> waiting = _cluster[1].ProposeAsync(new Deposit(1));
        await UntilAsync(() => _cluster[1].Host.Status is var status && status.CommitIndex > status.AppliedIndex);
        await ManualHosts.AdvanceAsync(_cluster[1].Host, TimeSpan.FromSeconds(6));
        Assert.Equal(Ailments.None, _cluster[1].Host.Status.Ailments);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => export);
        _mayEnd.Set();
        Assert.Equal(2, await waiting);
    }

    [Fact]
    public async Task A_member_catches_up_from_a_slow_Save_and_the_leader_stays()
    {
        await _cluster.DisposeAsync();
        _cluster = new(3)
        {
            Options = static options => options with { LeaderStallMs = 4000, RequestTimeoutMs = 600_000, TrailingEntries = 0, StateCheckInterval = TimeSpan.Zero },
        };
        _mayEnd.Set();
        await StartAsync(
            _ =>
            {
                _saving.Release();
                _mayEnd.Wait();
            },
            1,
            2,
            3);
        await _cluster.ConnectedAsync();
        IReplica<Saver> leader = _cluster[await _cluster.LeaderAsync()];
        int returning = 1 + ((int)leader.Host.Id.Value % 3);
        await leader.ProposeAsync(new Deposit(1));
        await _cluster.CrashAsync(returning);
        await leader.ProposeAsync(new Deposit(1));
        long saved = await leader.SnapshotAsync();
        await UntilAsync(() => leader.Host.Status.FirstIndex > saved);
        await _saving.WaitAsync();
        long term = leader.Host.Status.Term;

        _mayEnd.Reset();
        await _cluster.StartAsync(returning);
        await _saving.WaitAsync();
        List<Task<long>> waiting = [];
        for (int elapsedMs = 0; elapsedMs < 6000; elapsedMs += 200)
        {
            // Each commit also shows that a follower answers, so the leader keeps its quorum.
            long committed = leader.Host.Status.CommitIndex;
            waiting.Add(leader.ProposeAsync(new Deposit(1)).AsTask());
            await UntilAsync(() => leader.Host.Status.CommitIndex > committed);
            await ManualHosts.AdvanceAsync(leader.Host, TimeSpan.FromMilliseconds(200));
        }

        _mayEnd.Set();
        await Task.WhenAll(waiting);
        Assert.Equal(33, await _cluster[returning].ProposeAsync(new Deposit(1)));
        Assert.Equal((true, term), (leader.IsLeader, leader.Host.Status.Term));
    }

    [Fact]
    public async Task A_timestamp_in_Save_raises_no_alarm()
    {
        long time = 0;
        await _cluster.DisposeAsync();
        _cluster = new(3) { Options = static options => options with { StateCheckInterval = TimeSpan.FromMilliseconds(50) } };
        await StartAsync(destination => destination.Write(BitConverter.GetBytes(Interlocked.Increment(ref time))), 1, 2, 3);
        await _cluster.AdvanceUntilAsync(() => Enumerable.Range(1, 3).All(id => !((ReplicaHost)_cluster[id].Host).Agreement.IsPending));
        Assert.All([1, 2, 3], id => Assert.Equal(new AgreementStatus(), ((ReplicaHost)_cluster[id].Host).Agreement));
        Assert.Contains(_cluster.Applications.Logged, static line => line.Contains("as with a timestamp", StringComparison.Ordinal));
    }

    private Task StartAsync(Action<Stream> save, params int[] ids)
    {
        _cluster.Services = (_, services) => services.AddSingleton(save);
        return _cluster.StartAsync(ids);
    }

    private sealed class Saver : TypedStateMachine
    {
        private readonly Action<Stream> _save;
        private long _total;

        public Saver(Action<Stream> save)
            : base(BankFormats.Default)
        {
            _save = save;
            Handle("deposit", (Deposit deposit) => _total += deposit.Amount);
        }

        protected override void Save(Stream destination)
        {
            destination.Write(BitConverter.GetBytes(_total));
            _save(destination);
        }

        protected override void Load(Stream source) => _total = new BinaryReader(source).ReadInt64();
    }
}
