using System.Runtime.CompilerServices;
using Medallion.Threading;
using Microsoft.Extensions.Time.Testing;
using Veche.Client;
using Veche.DistributedLock;

namespace Veche.Extensions.Tests;

/// <summary>Locks by the interfaces of DistributedLock.</summary>
public sealed class DistributedLockTests(OneCluster one)
{
    [Fact]
    public async Task One_holds_it_at_a_time_and_tokens_grow()
    {
        IDistributedLockProvider provider = new VecheDistributedLockProvider(one.Cluster.Client, "locks/", TimeSpan.FromHours(1));
        long token;
        await using (IDistributedSynchronizationHandle held = await provider.AcquireLockAsync("a"))
        {
            token = ((VecheDistributedLockHandle)held).FencingToken;
            Assert.Null(await provider.TryAcquireLockAsync("a"));
            Assert.Null(provider.TryAcquireLock("a"));
            await Assert.ThrowsAsync<TimeoutException>(() => provider.AcquireLockAsync("a", TimeSpan.FromMilliseconds(20)).AsTask());
            await using IDistributedSynchronizationHandle? other = await provider.TryAcquireLockAsync("b");
            Assert.NotNull(other);
        }

        using IDistributedSynchronizationHandle next = provider.AcquireLock("a", TimeSpan.Zero);
        Assert.True(((VecheDistributedLockHandle)next).FencingToken > token);
    }

    [Fact]
    public async Task Who_waits_has_it_when_the_other_gives_it_back()
    {
        var contested = new VecheDistributedLock("contested", one.Cluster.Client, TimeSpan.FromHours(1));
        VecheDistributedLockHandle first = await contested.AcquireAsync();
        Task<VecheDistributedLockHandle> second = contested.AcquireAsync().AsTask();
        await first.DisposeAsync();
        await using VecheDistributedLockHandle held = await second;
        Assert.True(held.FencingToken > first.FencingToken);
    }

    [Fact]
    public async Task A_handle_is_disposed_by_the_rules_of_DistributedLock()
    {
        var provider = new VecheDistributedLockProvider(one.Cluster.Client, "rules/", TimeSpan.FromHours(1));
        IDistributedSynchronizationHandle first = await provider.AcquireLockAsync("a");
        CancellationToken lost = first.HandleLostToken;
        first.Dispose();
        await using VecheDistributedLockHandle second = await provider.CreateLock("a").AcquireAsync();
        await first.DisposeAsync();

        Assert.False(lost.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => first.HandleLostToken);
        Assert.Null(await provider.TryAcquireLockAsync("a"));
    }

    [Fact]
    public async Task A_handle_may_be_disposed_by_the_callback_of_its_lost_token()
    {
        VecheDistributedLockHandle handle = await new VecheDistributedLock("callback", one.Cluster.Client, TimeSpan.FromHours(1)).AcquireAsync();
        var disposed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        handle.HandleLostToken.Register(() =>
        {
            handle.Dispose();
            disposed.SetResult();
        });
        await one.Cluster.Client.Leases.RevokeAsync((await one.Cluster.Client.GetElectedAsync("callback"))!.Lease);

        await disposed.Task;
        await handle.DisposeAsync();
    }

    [Fact]
    public async Task An_abandoned_handle_is_released_and_its_token_is_cancelled()
    {
        var abandoned = new VecheDistributedLock("abandoned", one.Cluster.Client, TimeSpan.FromHours(1));
        CancellationToken lost = AcquireAndDrop(abandoned);
        await UntilAsync(() =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return lost.IsCancellationRequested;
        });

        await using VecheDistributedLockHandle next = await abandoned.AcquireAsync(Never);
    }

    [Fact]
    public async Task Bad_arguments_throw_at_the_call_and_a_cancelled_token_cancels_the_task()
    {
        var provider = new VecheDistributedLockProvider(one.Cluster.Client, "arguments/");
        IDistributedLock mutex = provider.CreateLock("a");
        Assert.All((TimeSpan[])[TimeSpan.FromSeconds(-2), TimeSpan.FromSeconds(int.MaxValue)], timeout =>
        {
            Assert.Throws<ArgumentOutOfRangeException>(() => mutex.Acquire(timeout));
            Assert.Throws<ArgumentOutOfRangeException>(() => mutex.TryAcquireAsync(timeout).IsCompleted);
        });
        Assert.Throws<ArgumentNullException>(() => provider.CreateLock(null!));
        Assert.Throws<ArgumentOutOfRangeException>(() => provider.CreateSemaphore("a", 0));

        Task cancelled = mutex.AcquireAsync(cancellationToken: new CancellationToken(canceled: true)).AsTask();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.True(cancelled.IsCanceled);
    }

    [Fact]
    public async Task Nested_names_semaphores_and_reader_writer_locks_work_through_the_providers()
    {
        var provider = new VecheDistributedLockProvider(one.Cluster.Client, "kinds/", TimeSpan.FromHours(1));
        await using IDistributedSynchronizationHandle? inner = await provider.TryAcquireLockAsync("acct/1"), outer = await provider.TryAcquireLockAsync("acct");
        await using IDistributedSynchronizationHandle? first = provider.TryAcquireSemaphore("pool", 2), second = provider.TryAcquireSemaphore("pool", 2);
        await using IDistributedSynchronizationHandle? reader = provider.TryAcquireReadLock("rw"), another = await provider.TryAcquireReadLockAsync("rw");

        Assert.DoesNotContain(null, new[] { inner, outer, first, second, reader, another });
        Assert.Null(await provider.TryAcquireSemaphoreAsync("pool", 2));
        Assert.Null(await provider.TryAcquireWriteLockAsync("rw"));
    }

    [Fact]
    public async Task The_holder_is_told_when_the_cluster_has_forgotten_it()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        var time = new FakeTimeProvider();
        await using var client = new VecheClient(Clusters.ClientOptions(cluster.Endpoints) with { TimeProvider = time, RetryBudget = 0 });
        await using VecheDistributedLockHandle held = await new VecheDistributedLock("lost", client, TimeSpan.FromHours(1)).AcquireAsync();
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = held.HandleLostToken.Register(lost.SetResult);
        Assert.False(lost.Task.IsCompleted);
        await cluster.Members[0].StopAsync();
        await UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromHours(1));
            return lost.Task.IsCompleted;
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static CancellationToken AcquireAndDrop(VecheDistributedLock mutex) => mutex.Acquire().HandleLostToken;
}
