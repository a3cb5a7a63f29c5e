using Grpc.Core;

namespace Veche.Client.Tests;

/// <summary>Something else happens between two calls of a contender, or while one of them is under way.</summary>
public sealed class LockRaceTests(OneCluster one) : IClassFixture<OneCluster>, IAsyncLifetime
{
    private readonly string _name = $"{Guid.NewGuid()}";
    private readonly VecheClient _other = one.Client;
    private readonly GatedClient _gated = new(one.Client);
    private VecheLease _lease = null!;

    private string Key => Contenders.KeyOf(_name, _lease.Id).ToString();

    public async ValueTask InitializeAsync() => _lease = await _gated.LeaseAsync();

    public ValueTask DisposeAsync()
    {
        _gated.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_lock_is_not_granted_when_its_lease_ran_out_during_the_deciding_read()
    {
        HeldCall read = _gated.Hold("Range");
        Task<VecheLock> acquiring = LockAsync();
        await read.ExecuteAsync();
        _gated.Pause(GatedClient.TimeToLive);
        await read.AnswerAsync();

        await Assert.ThrowsAsync<LeaseLostException>(() => acquiring);
    }

    [Fact]
    public async Task A_cancellation_that_overtakes_the_creation_of_the_key_returns_at_once_and_leaves_no_key()
    {
        (HeldCall enter, HeldCall delete, HeldCall look) = (_gated.Hold("Txn"), _gated.Hold("Txn"), _gated.Hold("Range"));
        using var cancel = new CancellationTokenSource();
        Task<VecheLock> acquiring = LockAsync(cancel.Token);
        await enter.Arrived;
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);
        Assert.False(enter.IsCancelled);

        await enter.AnswerAsync();
        await delete.ArrivesBeforeAsync(look.Arrived);
        await delete.AnswerAsync();
        Assert.Null(await _other.GetAsync(Key));
    }

    [Fact]
    public async Task A_cancelled_waiter_does_not_wait_for_the_removal_of_its_key()
    {
        HeldCall read = _gated.Hold("Range");
        using var cancel = new CancellationTokenSource();
        Task<VecheLock> acquiring = LockAsync(cancel.Token);
        await read.Arrived;
        HeldCall delete = _gated.Hold("Txn");
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);

        await delete.AnswerAsync();
        Assert.Null(await _other.GetAsync(Key));
    }

    [Fact]
    public async Task A_key_whose_creation_was_not_acknowledged_is_found_and_removed()
    {
        HeldCall enter = _gated.Hold("Txn");
        Task<VecheLock> acquiring = LockAsync();
        await enter.ExecuteAsync();
        await enter.FailAsync();

        await Assert.ThrowsAsync<VecheOutcomeUnknownException>(() => acquiring);
        Assert.Null(await _other.GetAsync(Key));
    }

    [Fact]
    public async Task A_retry_keeps_the_place_of_its_first_attempt()
    {
        using var gated = new GatedClient(_other, retryBudget: 1);
        HeldCall enter = gated.Hold("Txn");
        Task<VecheLock> acquiring = gated.Client.LockAsync(_name, _lease);
        await enter.ExecuteAsync();
        long created = (await _other.GetAsync(Key))!.CreateRevision;
        await QueueRivalAsync();
        await enter.FailAsync();

        await gated.RetryUntilAsync(acquiring);
        Assert.Equal(created, (await acquiring).FencingToken);
    }

    [Fact]
    public async Task A_writer_that_finds_its_key_left_by_a_reader_excludes_readers()
    {
        await _other.PutAsync(Key, Contenders.Shared, _lease);
        await LockAsync();

        await Assert.ThrowsAsync<TimeoutException>(async () => await _other.LockSharedAsync(_name, await _gated.LeaseAsync(), TimeSpan.Zero));
    }

    [Fact]
    public async Task A_delayed_release_does_not_delete_the_key_of_the_next_acquisition()
    {
        VecheLock first = await LockAsync();
        HeldCall delayed = _gated.Hold("Txn");
        Task releasing = first.DisposeAsync().AsTask();
        await delayed.FailAsync();
        await releasing;
        Task<VecheLock> second = LockAsync();
        await _gated.RetryUntilAsync(second);

        await delayed.ExecuteAsync();
        Assert.Equal((await second).FencingToken, (await _other.GetAsync(Key))?.CreateRevision);
    }

    [Fact]
    public async Task An_acquisition_does_not_adopt_a_key_that_is_still_being_released()
    {
        VecheLock first = await LockAsync();
        HeldCall failing = _gated.Hold("Txn");
        Task releasing = first.DisposeAsync().AsTask();
        await failing.FailAsync();
        await releasing;

        // The retry of the release waits for the clock, and both wait for that. Had the second taken the key, the third would be refused as reentrant.
        using var cancel = new CancellationTokenSource();
        Task<VecheLock> second = LockAsync(cancel.Token), third = LockAsync(cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => third);
    }

    [Fact]
    public async Task A_lease_that_ends_during_a_release_is_no_loss_of_that_lock()
    {
        VecheLock held = await LockAsync();
        HeldCall delete = _gated.Hold("Txn");
        Task releasing = held.DisposeAsync().AsTask();
        await delete.Arrived;
        await _lease.DisposeAsync();

        await releasing;
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_waiter_whose_key_was_deleted_and_written_again_does_not_pass_the_holder()
    {
        HeldCall read = _gated.Hold("Range");
        Task<VecheLock> acquiring = LockAsync();
        await read.Arrived;
        await _other.DeleteAsync(KeyRange.Of(Key));
        await QueueRivalAsync();
        await _other.PutAsync(Key, string.Empty, _lease);
        await read.AnswerAsync();

        await Assert.ThrowsAsync<LeaseLostException>(() => acquiring);
    }

    [Fact]
    public async Task A_waiter_whose_predecessor_gives_up_goes_on_waiting_for_the_holder()
    {
        (Item holder, Item waiter) = (await QueueRivalAsync(), await QueueRivalAsync());
        (HeldCall first, HeldCall second) = (_gated.Hold("Watch"), _gated.Hold("Watch"));
        Task<VecheLock> acquiring = LockAsync();
        await first.AnswerAsync();
        await _other.DeleteAsync(KeyRange.Of(waiter.Key));

        await second.ArrivesBeforeAsync(acquiring);
        await second.AnswerAsync();
        await _other.DeleteAsync(KeyRange.Of(holder.Key));
        await acquiring;
    }

    [Fact]
    public async Task A_waiter_sees_a_release_between_its_read_and_its_watch()
    {
        Item holder = await QueueRivalAsync();
        HeldCall watch = _gated.Hold("Watch");
        Task<VecheLock> acquiring = LockAsync();
        await watch.Arrived;
        Assert.InRange(watch.StartRevision, 1, await DeleteAsync(holder.Key));

        await watch.AnswerAsync();
        await acquiring;
    }

    [Fact]
    public async Task A_waiter_sees_a_release_that_was_compacted_before_its_watch()
    {
        Item holder = await QueueRivalAsync();
        HeldCall watch = _gated.Hold("Watch");
        Task<VecheLock> acquiring = LockAsync();
        await watch.Arrived;
        await DeleteAsync(holder.Key);
        await CompactAsync();
        (HeldCall reread, HeldCall decide, HeldCall next) = (_gated.Hold("Range"), _gated.Hold("Range"), _gated.Hold("Watch"));
        await watch.AnswerAsync();
        await reread.AnswerAsync();

        await decide.ArrivesBeforeAsync(next.Arrived);
        await decide.AnswerAsync();
        await acquiring;
    }

    [Fact]
    public async Task A_waiter_keeps_its_place_while_the_cluster_is_unavailable()
    {
        HeldCall read = _gated.Hold("Range");
        Task<VecheLock> acquiring = LockAsync();
        await read.FailAsync();

        await _gated.RetryUntilAsync(acquiring);
    }

    [Fact]
    public async Task A_holder_sees_a_deletion_between_the_deciding_read_and_its_watch()
    {
        HeldCall watch = _gated.Hold("Watch");
        VecheLock held = await LockAsync();
        await watch.Arrived;
        Assert.InRange(watch.StartRevision, 1, await DeleteAsync(Key));

        await watch.AnswerAsync();
        await UntilAsync(() => held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_holder_sees_a_deletion_that_was_compacted_before_its_watch()
    {
        (HeldCall watch, HeldCall next) = (_gated.Hold("Watch"), _gated.Hold("Watch"));
        VecheLock held = await LockAsync();
        await DeleteAsync(Key);
        await CompactAsync();
        await watch.AnswerAsync();

        await Task.WhenAny(Task.Delay(Timeout.Infinite, held.Lost), next.Arrived);
        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(StatusCode.FailedPrecondition, true)]
    [InlineData(StatusCode.PermissionDenied, false)]
    public async Task A_holder_whose_watch_is_refused_does_not_go_on_without_knowing_its_key(StatusCode refusal, bool isDeleted)
    {
        (HeldCall watch, HeldCall next) = (_gated.Hold("Watch"), _gated.Hold("Watch"));
        VecheLock held = await LockAsync();
        if (isDeleted)
        {
            await DeleteAsync(Key);
        }

        await watch.FailAsync(refusal);
        await _gated.RetryUntilAsync(Task.WhenAny(Task.Delay(Timeout.Infinite, held.Lost), next.Arrived));
        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_deposed_leader_that_does_not_know_it_yet_cannot_proclaim()
    {
        _gated.Hold("Watch");
        VecheLeadership leadership = await _gated.Client.CampaignAsync(_name, "me", _lease);
        await DeleteAsync(Key);

        await Assert.ThrowsAsync<LeaseLostException>(() => leadership.ProclaimAsync("still me"));
        Assert.True(leadership.Lost.IsCancellationRequested);
        Assert.Null(await _other.GetElectedAsync(_name));
    }

    [Fact]
    public async Task A_compaction_between_two_pages_of_the_queue_starts_the_read_again()
    {
        foreach (int[] numbers in Enumerable.Range(0, 501).Chunk(128))
        {
            await _other.CommitAsync(new Transaction().Then([.. numbers.Select(number => Operation.Put($"{_name}/0{number}", "data"))]));
        }

        (HeldCall first, HeldCall second) = (_gated.Hold("Range"), _gated.Hold("Range"));
        Task<VecheLock> acquiring = LockAsync();
        await first.AnswerAsync();
        await CompactAsync();
        await second.AnswerAsync();

        await acquiring;
    }

    [Fact]
    public async Task An_observer_sees_each_leader_between_its_read_and_its_watch()
    {
        Item[] leaders = [await QueueRivalAsync(), await QueueRivalAsync(), await QueueRivalAsync()];
        await using IAsyncEnumerator<Item?> seen = _gated.Client.ObserveElectionAsync(_name).GetAsyncEnumerator();
        Assert.Equal(leaders[0], await NextAsync(seen));
        await DeleteAsync(leaders[0].Key);
        await DeleteAsync(leaders[1].Key);

        Assert.Equal(leaders[1], await NextAsync(seen));
        Assert.Equal(leaders[2], await NextAsync(seen));
    }

    [Fact]
    public async Task An_observer_forgets_a_leader_whose_resignation_was_compacted()
    {
        (Item first, Item second) = (await QueueRivalAsync(), await QueueRivalAsync());
        IAsyncEnumerator<Item?> seen = _gated.Client.ObserveElectionAsync(_name).GetAsyncEnumerator();
        Assert.Equal(first, await NextAsync(seen));
        await DeleteAsync(first.Key);
        await CompactAsync();
        (HeldCall watch, HeldCall again) = (_gated.Hold("Watch"), _gated.Hold("Watch"));
        Task<Item?> next = NextAsync(seen);
        await watch.AnswerAsync();

        Assert.Same(next, await Task.WhenAny(next, again.Arrived));
        Assert.Equal(second, await next);
        await seen.DisposeAsync();
    }

    private static async Task<Item?> NextAsync(IAsyncEnumerator<Item?> leaders)
    {
        Assert.True(await leaders.MoveNextAsync());
        return leaders.Current;
    }

    private Task<VecheLock> LockAsync(CancellationToken cancellationToken = default) => _gated.Client.LockAsync(_name, _lease, null, cancellationToken);

    /// <summary>Puts the key of another contender at the end of the queue.</summary>
    private async Task<Item> QueueRivalAsync()
    {
        VecheLease lease = await _gated.LeaseAsync();
        Bytes key = Contenders.KeyOf(_name, lease.Id);
        await _other.PutAsync(key, "rival", lease);
        return (await _other.GetAsync(key))!;
    }

    private async Task<long> DeleteAsync(Bytes key) => (await _other.DeleteAsync(KeyRange.Of(key))).Info.Revision;

    /// <summary>Compacts everything that has happened.</summary>
    private async Task CompactAsync() => await _other.Maintenance.CompactAsync((await _other.PutAsync("later", string.Empty)).Info.Revision);
}
