namespace Veche.Simulation.Clients;

/// <summary>What a client asks for.</summary>
internal enum OperationKind : byte
{
    /// <summary>Put a key.</summary>
    Put,

    /// <summary>Delete a key.</summary>
    Delete,

    /// <summary>Put a key if it has the value that this client believes it has.</summary>
    CompareAndSet,

    /// <summary>Put two keys in one transaction.</summary>
    PutTwo,

    /// <summary>Read a key, linearizably.</summary>
    Get,

    /// <summary>Read a key from the member's own state.</summary>
    GetSerializable,

    /// <summary>Read all keys, linearizably.</summary>
    GetAll,

    /// <summary>Grant a lease.</summary>
    LeaseGrant,

    /// <summary>Put a key that is to go with a lease.</summary>
    PutWithLease,

    /// <summary>Keep a lease alive.</summary>
    LeaseKeepAlive,

    /// <summary>End a lease.</summary>
    LeaseRevoke,

    /// <summary>Forget history.</summary>
    Compact,

    /// <summary>A transaction of any shape, nested ones in it.</summary>
    Transact,

    /// <summary>Delete a range of keys.</summary>
    DeleteMany,

    /// <summary>Put a key and keep its value or its lease, or ask for what was there before.</summary>
    PutOver,

    /// <summary>Read a range, in any order, of any revision, linearizably or not.</summary>
    Range,

    /// <summary>A transaction that only reads, linearizably.</summary>
    ReadTransact,

    /// <summary>Open the client's session. Never drawn: a client that keeps one asks first.</summary>
    OpenSession,
}

/// <summary>What a client knows of an operation's end.</summary>
internal enum Outcome : byte
{
    /// <summary>No answer: it may take effect at any time, or never.</summary>
    Unknown,

    /// <summary>Done, as the answer says.</summary>
    Done,

    /// <summary>Refused: it did not happen and never will.</summary>
    Refused,
}
