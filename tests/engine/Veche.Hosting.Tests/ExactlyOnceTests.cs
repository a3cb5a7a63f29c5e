using Veche.Log;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Typed commands whose outcome becomes unknown on the way.</summary>
public sealed class ExactlyOnceTests
{
    private static readonly TimeSpan Timeout = Never;

    [Fact]
    public async Task Commands_that_are_lost_with_their_leader_are_applied_once_under_the_next()
    {
        bool isCut = false;
        MemoryDisk[] disks = [new(), new(), new()];
        await using var cluster = new HostCluster(3)
        {
            Configure = options => options with
            {
                MemoryDisk = disks[options.Id.Value - 1],
                Hears = other => !Volatile.Read(ref isCut) || (other.Value != 1 && options.Id.Value != 1),
            },
        };
        var tally = new Tally();
        cluster.Start(1, tally);
        cluster.Start(2, new Tally());
        cluster.Start(3, new Tally());
        await cluster.ElectAsync();
        await cluster.StopAsync(2);
        await cluster.StopAsync(3);
        Volatile.Write(ref isCut, true);
        Task<object?> plain = cluster[1].ProposeAsync(tally.Encode(new Count(100), new RequestId(Guid.CreateVersion7()))).AsTask();
        Task<long> typed = new CommandProposer(cluster[1], tally, Timeout).ProposeAsync(new Count(1)).AsTask();
        await cluster.SettleAsync(1);

        cluster.Start(2, new Tally());
        cluster.Start(3, new Tally());
        await UntilAsync(() => cluster[2].IsConnected(cluster[3].Id) && cluster[3].IsConnected(cluster[2].Id));
        cluster.Campaign(2);
        await cluster[2].ReadBarrierAsync();
        Volatile.Write(ref isCut, false);
        await Task.WhenAll(plain, typed);
        Assert.Equal(101, await new CommandProposer(cluster[1], tally, Timeout).ProposeAsync(new Count(0)));
    }

    [Fact]
    public async Task A_command_fails_when_its_leader_is_gone_and_no_other_is_elected()
    {
        await using var cluster = new HostCluster(2);
        using var mayApply = new ManualResetEventSlim();
        var isCommitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // Holding the state machine keeps the command unanswered.
        cluster.Start(1, new Adder { Applying = _ => mayApply.Wait() });
        cluster.Start(2, new Adder { Applying = _ => isCommitted.TrySetResult() });
        await cluster.ElectAsync();
        Task<object?> proposal = cluster[1].ProposeAsync(Adder.Add(1)).AsTask();
        await Task.WhenAny(isCommitted.Task, proposal);
        await cluster.StopAsync(2);
        await ManualHosts.AdvanceUntilAsync(cluster[1], () => cluster[1].Status.Leader.IsNone);
        await ManualHosts.AdvanceAsync(cluster[1], TimeSpan.FromSeconds(1));
        OutcomeUnknownException unknown = await Assert.ThrowsAsync<OutcomeUnknownException>(() => proposal);
        mayApply.Set();
        Assert.StartsWith("the leader was lost", unknown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_whose_answer_was_lost_is_applied_once()
    {
        await using var cluster = new HostCluster(1);
        var tally = new Tally();
        var host = new LossyHost(cluster.Start(1, tally));
        await cluster.ElectAsync();
        var proposer = new CommandProposer(host, tally, Timeout);
        Assert.Equal([1, 2, 3], (await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => proposer.ProposeAsync(new Count(1)).AsTask()))).Order());
        Assert.Equal(3, tally.State);

        // A refused retry says nothing about the first attempt.
        host.BeforeRetry = static () => throw new RefusedException(RefusalReason.TooBusy, "busy");
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await proposer.ProposeAsync(new Count(1)));
    }

    [Fact]
    public async Task An_expired_session_is_renewed_only_when_the_command_cannot_have_been_applied()
    {
        await using var cluster = new HostCluster(1);
        var tally = new Tally(new ResultRetention(MaxSessions: 1));
        var host = new LossyHost(cluster.Start(1, tally));
        await cluster.ElectAsync();
        var direct = new CommandProposer(cluster[1], tally, Timeout);
        var lossy = new CommandProposer(host, tally, Timeout);
        Guid[] ids = [.. Enumerable.Range(1, 2).Select(static minutes => Guid.CreateVersion7(DateTimeOffset.UtcNow.AddMinutes(minutes)))];
        host.BeforeRetry = () => direct.ProposeAsync(new Count(0), ids[0]).AsTask();
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await lossy.ProposeAsync(new Count(1)));
        Assert.Equal(1, tally.State);

        await direct.ProposeAsync(new Count(0), ids[1]);
        Assert.Equal(11, await direct.ProposeAsync(new Count(10)));
        await Assert.ThrowsAsync<RequestExpiredException>(async () => await direct.ProposeAsync(new Count(100), ids[0]));
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await direct.ProposeAsync(new Count(100), Guid.CreateVersion7(DateTimeOffset.UtcNow.AddDays(1))));
        Assert.Equal(11, tally.State);
    }

    /// <summary>Applies each first attempt and then loses its answer.</summary>
    private sealed class LossyHost(IReplicaHost inner) : ForwardingHost(inner)
    {
        public Func<Task> BeforeRetry { get; set; } = static () => Task.CompletedTask;

        public override async ValueTask<object?> ProposeAsync(CommandBuffer command, CancellationToken cancellationToken = default)
        {
            await base.ProposeAsync(command, cancellationToken);
            throw new OutcomeUnknownException("the answer was lost");
        }

        public override async ValueTask<ProposalOutcome> ProposeAsync(CommandBuffer command, ProposalTerms terms, CancellationToken cancellationToken = default)
        {
            await BeforeRetry();
            return await base.ProposeAsync(command, terms, cancellationToken);
        }
    }
}
