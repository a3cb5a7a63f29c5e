using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;

namespace Veche.Simulation.Network;

/// <summary>Takes what members send each other, and lets it arrive when the network says, if at all.</summary>
internal sealed class Delivery(SimulatedWorld world)
{
    /// <summary>Messages from member to member.</summary>
    public long Messages { get; private set; }

    public void Send(MemberHost from, PeerMessage message)
    {
        if (from.Cluster.Route(from, message.To) is not { } to)
        {
            return;
        }

        Messages++;
        if (Arrival(from, to) is not { } arrivalNs)
        {
            world.Trace?.Message(from.Number, to.Number, world.NowNs, null, message.Body);
            if (Forwarder.RefusalOfUnsent(message) is { } refusal && world.Random.Chance(0.5))
            {
                world.Count("forwards that never left");
                from.Post(refusal);
            }

            if (world.Random.Chance(0.05))
            {
                Break(from, message.To);
            }

            if (world.Network.Between(from.Number, to.Number).Blocks > 0 && world.Random.Chance(0.2))
            {
                Reject(from, to);
            }

            return;
        }

        message = world.Network.Carry(message);
        var received = new ReplicaInput.Received(message);
        world.Trace?.Message(from.Number, to.Number, world.NowNs, arrivalNs, message.Body);
        world.Network.Between(from.Number, to.Number).InFlight++;
        world.Queue.Add(arrivalNs, EventKind.Deliver, to.Number, ProcessOf(to), from.Number, received);
        if (world.Network.Repeat(arrivalNs) is { } again)
        {
            world.Count("messages repeated");
            world.Trace?.Message(from.Number, to.Number, world.NowNs, again, message.Body, again: true);
            world.Network.Between(from.Number, to.Number).InFlight++;
            world.Queue.Add(again, EventKind.Deliver, to.Number, ProcessOf(to), from.Number, received);
        }
    }

    /// <summary>A process has ended. The peer sees its connections close, dials it, and is refused.</summary>
    public void Disconnect(MemberHost ended, MemberHost peer)
    {
        if (peer != ended && world.Network.Arrival(ended.Number, peer.Number, world.NowNs) is { } closedNs)
        {
            var hint = new ReplicaInput.Disconnected(ended.Id);
            peer.After(3 * (closedNs - world.NowNs), () => peer.Step(hint));
        }
    }

    /// <summary>A firewall makes it look the same, although the process runs.</summary>
    public void Reject(MemberHost running, MemberHost peer)
    {
        world.Count("false hints of a member's end");
        peer.After(0, () => peer.Step(new ReplicaInput.Disconnected(running.Id)));
    }

    public void SendSnapshot(MemberHost from, MemberHost to, SnapshotSend send, SnapshotPoint point, byte[] content)
    {
        var received = new ReplicaInput.SnapshotReceived(from.Id, send.Term, point);
        bool isDelivered = false;
        void Arrive() => isDelivered = to.TryReceive(received, content);

        long bytesNs = content.Length * 10L;
        long? arrivalNs = Arrival(from, to);
        world.Trace?.Message(from.Number, to.Number, world.NowNs, arrivalNs + bytesNs, point);
        if (arrivalNs is { } arrival)
        {
            world.Queue.Add(arrival + bytesNs, EventKind.SnapshotArrives, to.Number, ProcessOf(to), 0, (Action)Arrive);
        }

        // The sender hears back either way: of the end, or of a broken connection.
        long endNs = (arrivalNs ?? world.NowNs) + bytesNs + 1_000_000 + world.Random.Exponential(5_000_000);
        from.After(endNs - world.NowNs, () => from.Step(new ReplicaInput.SnapshotSent(send.To, isDelivered, point.Position.Index)));
    }

    /// <summary>Sends a call or its reply, which is no message of the replica. It arrives once, twice or never, whether a process runs there or not.</summary>
    public void Call(MemberHost from, MemberHost to, Action arrives)
    {
        if (world.Network.Arrival(from.Number, to.Number, world.NowNs) is not { } arrivalNs)
        {
            return;
        }

        world.Later(arrivalNs - world.NowNs, arrives);
        if (world.Network.Repeat(arrivalNs) is { } againNs)
        {
            world.Later(againNs - world.NowNs, arrives);
        }
    }

    /// <summary>When a message to a peer arrives; null when it is lost, or there is no connection.</summary>
    public long? Arrival(MemberHost from, MemberHost to) => from.Application.Connect(to) ? world.Network.Arrival(from.Number, to.Number, world.NowNs) : null;

    private static int ProcessOf(MemberHost to) => to.Cluster.HasConnections ? to.Incarnation : -1;

    /// <summary>A connection that loses messages breaks, and its sender hears of it.</summary>
    private void Break(MemberHost from, MemberId to) =>
        from.After(world.Random.Exponential(50_000_000), () => from.Step(new ReplicaInput.Unreachable(to)), EventKind.Unreachable, (long)to.Value);
}
