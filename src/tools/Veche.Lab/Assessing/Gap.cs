namespace Veche.Lab.Assessing;

/// <summary>The findings that a gap puts in doubt.</summary>
[Flags]
internal enum Doubt
{
    None = 0,

    /// <summary>The real system may lose writes that the model keeps.</summary>
    Kept = 1,

    /// <summary>It may keep writes that the model loses.</summary>
    Lost = 2,

    /// <summary>How long writes stop.</summary>
    Duration = 4,

    /// <summary>Whether they resume without an operator.</summary>
    Recovery = 8,
    Reads = 16,
    All = Kept | Lost | Duration | Recovery | Reads,
}

/// <summary>The failures under which a gap matters.</summary>
internal enum During
{
    Always,
    Faults,
    PowerLoss,
}

/// <summary>Something that bears on the answer, and is not in the runs.</summary>
internal sealed record Gap(string Text, Doubt Doubt = Doubt.All, During During = During.Always)
{
    /// <summary>Whatever it hides, a machine that dies takes acknowledged writes with it.</summary>
    public bool LeavesDeathCertain { get; init; }

    public Doubt DoubtUnder(Failure failure) =>
        !Touches(failure) ? Doubt.None : LeavesDeathCertain && failure.Name == Failure.Dies ? Doubt & ~Doubt.Lost : Doubt;

    private bool Touches(Failure failure) => During switch
    {
        During.Faults => failure.Data != Failure.Disposable,
        During.PowerLoss => failure.CutsPower,
        _ => true,
    };
}
