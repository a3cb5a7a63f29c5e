using Veche.Raft;
using Veche.Replica;

namespace Veche.Simulation.Hosts;

/// <summary>A snapshot on its way.</summary>
internal sealed record SnapshotInTransit<TImage>(MemberId From, SnapshotSend Send, SnapshotPoint Point, TImage Content)
{
    public bool IsDelivered { get; set; }
}
