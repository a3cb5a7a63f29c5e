using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Hosts;
using Veche.Simulation.Members;

namespace Veche.Simulation.Network;

/// <summary>Takes what members and clients send each other, and lets it arrive when the network says, if at all.</summary>
internal sealed class Delivery(World world, EventQueue queue, SimulationRandom random)
{
    /// <summary>Messages from member to member.</summary>
    public long Messages { get; private set; }

    public void Send(Member from, PeerMessage message)
    {
        if (world.Find(message.To) is not { } to)
        {
            return;
        }

        Messages++;
        if (Arrival(from, to) is not { } arrivalNs)
        {
            world.Trace?.Message(from.Number, to.Number, world.NowNs, null, message.Body);
            if (random.Chance(0.05))
            {
                // A connection that loses messages breaks, and its sender hears of it.
                world.At(from, EventKind.Unreachable, world.NowNs + random.Exponential(50_000_000), (long)to.Id.Value, null);
            }

            return;
        }

        message = world.Network.Carry(message);
        var received = new ReplicaInput.Received(message);
        world.Trace?.Message(from.Number, to.Number, world.NowNs, arrivalNs, message.Body);
        world.Network.Between(from.Number, to.Number).InFlight++;
        queue.Add(arrivalNs, EventKind.Deliver, to.Number, ProcessOf(to), from.Number, received);
        if (world.Network.Repeat(arrivalNs) is { } again)
        {
            world.Count("messages repeated");
            world.Trace?.Message(from.Number, to.Number, world.NowNs, again, message.Body, again: true);
            world.Network.Between(from.Number, to.Number).InFlight++;
            queue.Add(again, EventKind.Deliver, to.Number, ProcessOf(to), from.Number, received);
        }
    }

    public void SendSnapshot(Member from, Member to, SnapshotInTransit<byte[]> transit)
    {
        long bytesNs = transit.Content.Length * 10L;
        long? arrivalNs = Arrival(from, to);
        world.Trace?.Snapshot(from.Number, to.Number, world.NowNs, arrivalNs + bytesNs, transit.Point.Position.Index);
        if (arrivalNs is { } arrival)
        {
            queue.Add(arrival + bytesNs, EventKind.SnapshotArrives, to.Number, ProcessOf(to), 0, transit);
        }

        // The sender hears back either way: of the end, or of a broken connection.
        long endNs = (arrivalNs ?? world.NowNs) + bytesNs + 1_000_000 + random.Exponential(5_000_000);
        world.At(from, EventKind.Own, endNs, 0, (Action)(() => from.EndSend(transit)));
    }

    public void Call(Member from, Member to, CallMessage call)
    {
        long? arrivalNs = Arrival(from, to);
        world.Trace?.Lease(from.Number, to.Number, world.NowNs, arrivalNs, $"asks to keep lease {call.Lease} alive");
        if (arrivalNs is { } arrival)
        {
            queue.Add(arrival, EventKind.Call, to.Number, -1, 0, call);
        }
    }

    public void Answer(Member from, int to, CallAnswer answer)
    {
        long? arrivalNs = world.Network.Arrival(from.Number, to, world.NowNs);
        world.Trace?.Lease(from.Number, to, world.NowNs, arrivalNs, answer.Ttl is { } ttl ? $"the lease has {ttl} s" : "does not lead");
        if (arrivalNs is { } arrival)
        {
            world.At(world.Members[to], EventKind.CallReply, arrival, 0, answer);
        }
    }

    public void Request(Operation operation)
    {
        long? arrivalNs = world.Network.Arrival(World.MaxMembers + operation.Client, operation.Member, world.NowNs);
        world.Trace?.Client(isReply: false, operation, operation.Member, world.NowNs, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            queue.Add(arrival, EventKind.Request, operation.Member, -1, 0, operation);
        }
    }

    public void Reply(Member from, Operation operation, Outcome outcome)
    {
        long? arrivalNs = world.Network.Arrival(from.Number, World.MaxMembers + operation.Client, world.NowNs);
        world.Trace?.Client(isReply: true, operation, from.Number, world.NowNs, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            queue.Add(arrival, EventKind.Reply, operation.Client, 0, (long)outcome, operation);
        }
    }

    /// <summary>A connection ends with the process that accepted it. Without addresses there are none, and a message reaches any later process.</summary>
    private static int ProcessOf(Member to) => to.Peers is null ? -1 : to.Incarnation;

    private long? Arrival(Member from, Member to) => from.Peers?.Connect(to) == false ? null : world.Network.Arrival(from.Number, to.Number, world.NowNs);
}
