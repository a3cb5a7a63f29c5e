namespace Veche.Replica.Health;

/// <summary>Whether a member can serve the calls that need the cluster. An ordinary election changes nothing here.</summary>
internal enum Availability
{
    Serving = 0,

    /// <summary>It takes half an election timeout to answer, and other members are much faster.</summary>
    Slow,

    /// <summary>It reaches no leader, and may be cut off.</summary>
    Searching,

    /// <summary>It has reached no leader for longer than an election takes.</summary>
    CutOff,

    /// <summary>It has not applied what a quorum applied long ago.</summary>
    Behind,
}
