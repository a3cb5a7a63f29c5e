namespace Veche.Drills;

/// <summary>What a call does. Reports and histories have these names in lower case.</summary>
internal enum Function
{
    Read,
    List,

    /// <summary>The closing test's read of all keys.</summary>
    Copy,
    Write,

    /// <summary>A put with a lease.</summary>
    Attach,
    Cas,
    Delete,

    /// <summary>Any range, put, deletion or transaction. Its keys are not in the history of registers.</summary>
    Probe,
    Grant,
    Renew,
    Ttl,
    Revoke,
    Lock,
    Unlock,

    /// <summary>A stream that failed.</summary>
    Watch,

    /// <summary>The time in which a client held a lock. The history of locks has its two ends.</summary>
    Hold,
    Acquire,
    Release,
}
