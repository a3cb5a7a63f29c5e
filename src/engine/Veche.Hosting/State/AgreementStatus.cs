namespace Veche.Hosting;

/// <summary>The result of comparing a member's state with the other members'.</summary>
public sealed record AgreementStatus
{
    /// <summary>Why this member serves nothing: its state differs from that of a majority, and is being replaced. Null while it serves.</summary>
    public string? Differs { get; init; }

    /// <summary>Describes a divergence in which no state has a majority; otherwise null. The members keep serving, and an operator must decide.</summary>
    public string? NoMajority { get; init; }

    /// <summary>The last index at which this member's state was found equal to a majority's; 0 for none since its start, or if only results are compared.</summary>
    public long AgreedIndex { get; init; }

    /// <summary>True until the first check after a start ends. It ends without a verdict when the other members send no hashes for 5 seconds.</summary>
    public bool IsPending { get; init; }

    /// <summary>How often its state was replaced and then found equal, since its start.</summary>
    public long Repairs { get; init; }
}
