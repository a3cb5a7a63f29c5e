namespace Veche.Hosting;

/// <summary>What a member knows from comparing its state with the others'.</summary>
public sealed record AgreementStatus
{
    /// <summary>Why this member serves nothing: its state differs from that of a majority, and is being replaced. Null while it serves.</summary>
    public string? Differs { get; init; }

    /// <summary>The members' states differ, and none is a majority's. They go on serving, and an operator must decide. Null otherwise.</summary>
    public string? NoMajority { get; init; }

    /// <summary>The last index at which this member's state was found equal to a majority's; 0 for none since its start, or if only results are compared.</summary>
    public long AgreedIndex { get; init; }

    /// <summary>Its first check since its start is still to come. That ends without a verdict when the others give no hashes for 5 seconds.</summary>
    public bool IsPending { get; init; }

    /// <summary>How often its state was replaced and then found equal, since its start.</summary>
    public long Repairs { get; init; }
}
