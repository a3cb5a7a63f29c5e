namespace Veche.Hosting;

/// <summary>Whether a connecting peer is accepted.</summary>
public enum PeerVerdict
{
    /// <summary>The peer is accepted.</summary>
    Welcome,

    /// <summary>The peer was permanently removed from the cluster.</summary>
    Removed,

    /// <summary>The peer ran before with another log. It has lost its votes and acknowledged entries, so it cannot safely rejoin under this id.</summary>
    LostItsDisk,
}

/// <summary>The other members do not accept this one any more, and it has stopped itself.</summary>
/// <param name="verdict">The reason why the other members reject this one.</param>
/// <param name="message">The error message, with the remedy.</param>
public sealed class MemberExpelledException(PeerVerdict verdict, string message) : Exception(message)
{
    /// <summary>The reason why the other members reject this one.</summary>
    public PeerVerdict Verdict { get; } = verdict;
}
