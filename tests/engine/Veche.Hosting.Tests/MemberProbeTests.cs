using Microsoft.Extensions.Time.Testing;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

public sealed class MemberProbeTests
{
    /// <summary>An older version refuses the call, and is judged by its log.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_learner_that_does_not_answer_in_time_is_still_loading_and_one_that_refuses_is_not(bool isSilent)
    {
        await using var cluster = new HostCluster(3);
        ReplicaHostOptions options = cluster.OptionsOf(1);
        Task<MembershipChecks> checks = new MemberProbes(new Unanswered(cluster.Start(1), isSilent), options, roster: null!, dialer: null!)
            .ChecksForAsync(ConfigurationChange.Of(ConfigurationOperation.Promote, new MemberId(4)), default);
        ((FakeTimeProvider)options.TimeProvider).Advance(TimeSpan.FromMilliseconds(options.ElectionTimeoutMs));

        Assert.Equal(isSilent ? [new MemberId(4)] : [], (await checks).Loading);
    }

    private sealed class Unanswered(IReplicaHost inner, bool isSilent) : ForwardingHost(inner)
    {
        public override ValueTask<ReadOnlyMemory<byte>> CallAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken = default) =>
            isSilent
                ? new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task.WaitAsync(cancellationToken))
                : throw new RefusedException(RefusalReason.Unreachable, "no handler");
    }
}
