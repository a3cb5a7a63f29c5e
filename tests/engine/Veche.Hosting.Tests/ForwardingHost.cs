using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>A real host, of which a test overrides some calls.</summary>
internal abstract class ForwardingHost(IReplicaHost inner) : IReplicaHost
{
    public MemberId Id => inner.Id;

    public MemberStatus Status => inner.Status;

    public virtual ValueTask<object?> ProposeAsync(CommandBuffer command, CancellationToken cancellationToken = default) =>
        inner.ProposeAsync(command, cancellationToken);

    public virtual ValueTask<ProposalOutcome> ProposeAsync(CommandBuffer command, ProposalTerms terms, CancellationToken cancellationToken = default) =>
        inner.ProposeAsync(command, terms, cancellationToken);

    public ValueTask<long> ReadBarrierAsync(CancellationToken cancellationToken = default) => inner.ReadBarrierAsync(cancellationToken);

    public ValueTask<long> ReadBarrierAsync(ReadBarrier barrier, CancellationToken cancellationToken = default) =>
        inner.ReadBarrierAsync(barrier, cancellationToken);

    public Task TransferLeadershipAsync(MemberId to, CancellationToken cancellationToken = default) => inner.TransferLeadershipAsync(to, cancellationToken);

    public Task ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellationToken = default) =>
        inner.ChangeConfigurationAsync(change, cancellationToken);

    public virtual ValueTask<ReadOnlyMemory<byte>> CallAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken = default) =>
        inner.CallAsync(to, request, cancellationToken);
}
