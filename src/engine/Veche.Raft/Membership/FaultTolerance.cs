namespace Veche.Raft;

/// <summary>How many voters may fail, whichever they are, so that the others still elect a leader and commit.</summary>
internal static class FaultTolerance
{
    /// <summary>Negative when too many have failed already.</summary>
    /// <param name="healthy">The voters that work, witnesses included.</param>
    /// <param name="electable">Those of them that have data and a priority above 0, and are not <see cref="RaftCore.BehindWitnesses"/>.</param>
    /// <param name="commitQuorum">How many voters commit an entry.</param>
    /// <param name="electionQuorum">How many elect a leader.</param>
    public static int Of(int healthy, int electable, int commitQuorum, int electionQuorum) =>
        Math.Min(healthy - Math.Max(commitQuorum, electionQuorum), electable - 1);
}
