using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Paxos;

/// <summary>What an acceptor has voted for in a slot, or knows to be chosen there.</summary>
internal sealed record SlotVote(int Slot, long Ballot, LogRecord Value, bool IsChosen);

/// <summary>1a: a server wants to lead, for all slots from its first unchosen one.</summary>
internal sealed record Prepare(long Ballot, int FromSlot) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"1a, ballot {Ballot}, from slot {FromSlot}";
}

/// <summary>1b: promised, with the votes given so far.</summary>
internal sealed record Promise(long Ballot, IReadOnlyList<SlotVote> Votes) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"1b, ballot {Ballot}, {Votes.Count} votes";
}

/// <summary>2a: vote for this value in this slot.</summary>
internal sealed record Accept(long Ballot, int Slot, LogRecord Value) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"2a, ballot {Ballot}, slot {Slot}: {Value.Key}";
}

/// <summary>2b: voted.</summary>
internal sealed record Accepted(long Ballot, int Slot) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"2b, ballot {Ballot}, slot {Slot}";
}

/// <summary>A higher ballot was promised.</summary>
internal sealed record Refuse(long Ballot) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"promised to ballot {Ballot}";
}

/// <summary>The leader lives, and all slots before this one are chosen.</summary>
internal sealed record Lives(long Ballot, int ChosenThrough) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"ballot {Ballot}, chosen before slot {ChosenThrough}";
}

/// <summary>A learner lacks what was chosen from a slot on.</summary>
internal sealed record Learn(int FromSlot) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"what was chosen from slot {FromSlot} on?";
}

/// <summary>It was this.</summary>
internal sealed record Chosen(IReadOnlyList<SlotVote> Slots) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"{Slots.Count} chosen slots";
}
