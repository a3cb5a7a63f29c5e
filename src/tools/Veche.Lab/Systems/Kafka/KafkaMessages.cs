using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Kafka;

/// <summary>Who leads a partition and who is in sync, as the controller decided it.</summary>
/// <param name="Leader">A broker's address; -1 for nobody.</param>
/// <param name="LeaderEpoch">Grows with each leader.</param>
/// <param name="PartitionEpoch">Grows with each change.</param>
/// <param name="Isr">Replicas in sync.</param>
/// <param name="Elr">Replicas that are out of sync and still have everything committed.</param>
/// <param name="LastKnownLeader">Who led last.</param>
internal sealed record PartitionState(int Leader, long LeaderEpoch, long PartitionEpoch, IReadOnlyList<int> Isr, IReadOnlyList<int> Elr, int LastKnownLeader)
{
    public override string ToString() =>
        $"{(Leader < 0 ? "no leader" : $"broker {Leader + 1} leads")}, epoch {LeaderEpoch}, in sync {string.Join(' ', Isr.Select(static broker => broker + 1))}{(Elr.Count == 0 ? string.Empty : $", eligible {string.Join(' ', Elr.Select(static broker => broker + 1))}")}";
}

/// <summary>A follower asks for what comes after its own end, and so says that it holds everything before.</summary>
internal sealed record Fetch(int Offset, long LastEpoch, long LeaderEpoch, long BrokerEpoch, bool Acknowledges) : Message
{
    public override TraceMessage Kind => Acknowledges ? TraceMessage.Append : TraceMessage.Heartbeat;

    public override string Text => $"fetch from {Offset}, last epoch {LastEpoch}, leader epoch {LeaderEpoch}";
}

/// <summary>Records for a follower, with the high watermark.</summary>
internal sealed record FetchAnswer(int From, IReadOnlyList<LogRecord> Records, int HighWatermark, long LeaderEpoch) : Message
{
    public override TraceMessage Kind => Records.Count > 0 ? TraceMessage.Append : TraceMessage.Heartbeat;

    public override string Text => $"records {From}..{From + Records.Count}, high watermark {HighWatermark}";
}

/// <summary>The logs part: the follower's last epoch ended there at the leader.</summary>
internal sealed record Diverges(long Epoch, int EndOffset, long LeaderEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"epoch {Epoch} ends at {EndOffset} here";
}

/// <summary>A leader proposes another set of replicas in sync.</summary>
internal sealed record AlterPartition(IReadOnlyList<int> Isr, long LeaderEpoch, long PartitionEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"AlterPartition: in sync {string.Join(' ', Isr.Select(static broker => broker + 1))}";
}

/// <summary>The controller tells a broker how things are; also as a refusal of what the broker proposed.</summary>
internal sealed record Metadata(PartitionState Partition) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => Partition.ToString();
}

/// <summary>A broker has started. The time stands for its incarnation id, and is 0 at the first start.</summary>
internal sealed record Register(long StartedNs) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => "registration";
}

/// <summary>It is known from now on by this epoch.</summary>
internal sealed record Registered(long StartedNs, long BrokerEpoch, PartitionState Partition) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"broker epoch {BrokerEpoch}";
}

/// <summary>A broker lives, and knows the metadata through this epoch.</summary>
internal sealed record BrokerHeartbeat(long BrokerEpoch, long PartitionEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => "broker heartbeat";
}
