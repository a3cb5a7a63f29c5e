using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Hosts;

namespace Veche.Simulation.Members;

/// <summary>What happens to a running member.</summary>
internal sealed partial class Member
{
    public void Happen(in ScheduledEvent next)
    {
        switch (next.Kind)
        {
            case EventKind.Deliver:
                Step((ReplicaInput.Received)next.Payload!);
                break;
            case EventKind.LogDone:
                OnLogDone(next.Number);
                break;
            case EventKind.SnapshotArrives:
                Receive((SnapshotInTransit<byte[]>)next.Payload!);
                break;
            case EventKind.Request:
                OnRequest((Operation)next.Payload!);
                break;
            case EventKind.Call:
                OnCall((CallMessage)next.Payload!);
                break;
            case EventKind.CallReply:
                OnCallReply((CallAnswer)next.Payload!);
                break;
            case EventKind.Sweep:
                OnSweep();
                break;
            case EventKind.Own:
                ((Action)next.Payload!)();
                break;
            case EventKind.Unreachable:
                Step(new ReplicaInput.Unreachable(new MemberId((ulong)next.Number)));
                break;
        }
    }
}
