using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Paxos;

internal sealed record Phase1A(string Key, long Ballot) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"1a, {Key}, ballot {Ballot}";
}

/// <summary>Promised, with the last vote; or refused, with the ballot that was promised.</summary>
internal sealed record Phase1B(string Key, long Ballot, bool IsPromised, long Promised, long VotedBallot, string? Value) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text =>
        IsPromised ? $"1b, {Key}, ballot {Ballot}{(Value is null ? string.Empty : $", voted for {Value} in {VotedBallot}")}" : $"promised to ballot {Promised}";
}

internal sealed record Phase2A(string Key, long Ballot, string Value) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"2a, {Key}, ballot {Ballot}: {Value}";
}

internal sealed record Phase2B(string Key, long Ballot, bool IsAccepted, long Promised) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => IsAccepted ? $"2b, {Key}, ballot {Ballot}" : $"promised to ballot {Promised}";
}

/// <summary>Which keys has a server voted for?</summary>
internal sealed record ListKeys(long Id) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => "which keys?";
}

internal sealed record Keys(long Id, IReadOnlyList<string> Names) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => $"{Names.Count} keys";
}
