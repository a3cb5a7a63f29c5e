using Veche.Raft;
using Veche.Replica;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>Member 1 as the leader of three, with the status and the answers that a test gives it. Its indexes all differ.</summary>
internal sealed class ScriptedHost : IReplicaHost
{
    public MemberId Id => One;

    public MemberStatus Status { get; set; } = new()
    {
        Role = Role.Leader,
        Term = 2,
        Leader = One,
        FirstIndex = 1,
        AppliedIndex = 10,
        CommitIndex = 20,
        LastIndex = 30,
        Configuration = Voters(3),
        IsConfigurationCommitted = true,
    };

    public Func<MemberId, ReadOnlyMemory<byte>, byte[]> Answer { get; set; } = static (_, _) => throw new RefusedException(RefusalReason.Unreachable, "away");

    public Exception? BarrierFailure { get; set; }

    public Exception? ChangeFailure { get; set; }

    public ValueTask<long> ReadBarrierAsync(CancellationToken cancellationToken = default) =>
        BarrierFailure is null ? new(Status.AppliedIndex) : throw BarrierFailure;

    public Task TransferLeadershipAsync(MemberId to, CancellationToken cancellationToken = default)
    {
        Status = Status with { Role = Role.Follower, Leader = to.IsNone ? Two : to };
        return Task.CompletedTask;
    }

    public Task ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellationToken = default)
    {
        Assert.True(change.TryApply(Status.Configuration, out Configuration? next, out string? reason), reason);
        Status = ChangeFailure is null ? Status with { Configuration = next.LeaveJoint() } : throw ChangeFailure;
        return Task.CompletedTask;
    }

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken = default) =>
        new(Answer(to, request));

    public ValueTask<long> ReadBarrierAsync(ReadBarrier barrier, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<object?> ProposeAsync(CommandBuffer command, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<ProposalOutcome> ProposeAsync(CommandBuffer command, ProposalTerms terms, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
