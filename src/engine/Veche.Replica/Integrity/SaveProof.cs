namespace Veche.Replica.Integrity;

/// <summary>Tells whether a new build with a <c>Save</c> of its own has the state that the build before had: it must save the same values.</summary>
/// <param name="code">Typed, in memory, and without a shape.</param>
/// <param name="spillTo">Takes a large state.</param>
/// <param name="awaitTick">Returns when a timestamp in seconds has changed.</param>
internal sealed class SaveProof(TypedStateMachine code, Func<Stream>? spillTo, Action awaitTick)
{
    public const string Advice = "For another format or rule, raise CodeVersion and branch on ActiveVersion, also in Save and Load. "
        + "If Save writes more than the state, such as a date, set StateComparison to ResultsOnly";

    /// <summary>False too when nothing can be told: the format has no comparable bytes, or one state is saved in two ways.</summary>
    /// <param name="expected">A <see cref="StateDigest.Recorded"/> of the build before.</param>
    public bool Differs(IReadOnlyDictionary<string, ulong>? expected)
    {
        if (ValuesIn(expected) is not { } before || code.IsChangeAllowed(Capabilities.State, code.ActiveVersion) || Save() is not { } now || now == before)
        {
            return false;
        }

        awaitTick();
        return Save() == now;
    }

    private static ulong? ValuesIn(IReadOnlyDictionary<string, ulong>? parts) => parts?.TryGetValue(StateDigest.Whole, out ulong values) == true ? values : null;

    private ulong? Save() => ValuesIn(StateHasher.PinParts(code, spillTo, CancellationToken.None)());
}
