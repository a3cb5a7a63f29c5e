namespace Veche.Store.Directories;

/// <summary>What etcd, or its restore tool, has left in a server's directory.</summary>
internal interface IEtcdData
{
    bool Exists { get; }

    /// <summary>The directory has a record or the mark of taking this database over.</summary>
    bool WasTakenOver { get; }

    /// <summary>Throws unless the server's own data continues it.</summary>
    void CheckBesideOwnData();

    void TakeOver();

    /// <summary>After the takeover. It may be repeated.</summary>
    void PutAside();
}
