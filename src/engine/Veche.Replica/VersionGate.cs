namespace Veche.Replica;

/// <summary>A member that keeps something new from being used. Its version is null when it does not answer.</summary>
internal sealed record VersionObstacle<TMember, TVersion>(TMember Member, TVersion? Version)
    where TVersion : class;

/// <summary>Something new is used only when every member has said that it knows it. A silent member may run any version.</summary>
internal static class VersionGate
{
    /// <summary>Empty when the gate is open.</summary>
    public static List<VersionObstacle<TMember, TVersion>> Obstacles<TMember, TVersion>(
        IEnumerable<(TMember Member, TVersion? Version)> answers, Func<TVersion, bool> knows)
        where TVersion : class =>
        [.. answers
            .Where(answer => answer.Version is null || !knows(answer.Version))
            .Select(static answer => new VersionObstacle<TMember, TVersion>(answer.Member, answer.Version))];
}
