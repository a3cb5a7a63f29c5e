namespace Veche.Replica.Peers;

/// <summary>A member's answer to a peer that connects. The numbers are on the wire.</summary>
internal enum HandshakeStatus : byte
{
    /// <summary>The peer may send.</summary>
    Welcome = 0,

    /// <summary>The peer belongs to another cluster.</summary>
    WrongCluster = 1,

    /// <summary>The peer wants another member than the one that listens here.</summary>
    WrongMember = 2,

    /// <summary>The peer speaks a version of the protocol that this member does not know.</summary>
    UnknownVersion = 3,

    /// <summary>The handshake cannot be read.</summary>
    Malformed = 4,

    /// <summary>The peer was removed from the cluster, for good.</summary>
    Removed = 5,

    /// <summary>The peer has run before with another log, so it has forgotten its votes and acknowledgements.</summary>
    LostItsDisk = 6,
}
