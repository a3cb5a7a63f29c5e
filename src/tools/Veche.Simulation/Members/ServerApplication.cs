using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Recovery;
using Veche.Replica.Start;
using Veche.Replica.Storage;
using Veche.Simulation.Disks;
using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Directories;

namespace Veche.Simulation.Members;

/// <summary>A store in a server's directory, opened and repaired by the server's <see cref="StoreStart"/>.</summary>
internal abstract class ServerApplication(MemberHost host) : Application(host)
{
    private SimulationRandom? _engineLuck;
    private KeyValueStore? _store;

    public KeyValueStore Store => _store!;

    public override bool IsServer => true;

    public override bool IsFlushed => Engine.IsFlushed;

    public StoreVolume Volume => new(Host.Disk.Files, (path, isOnlyRead) => VirtualEngine.Open(Host.Disk, path, isOnlyRead, _engineLuck ??= Host.Random.Fork()));

    /// <summary>Two of three processes take the shortcuts of a large store. Their answers and hashes must equal those of the third.</summary>
    protected bool TakesShortcuts => (Number + Host.Incarnation) % 3 != 0;

    /// <summary>Of a durable store.</summary>
    protected VirtualEngine Engine => (VirtualEngine)Store.Engine;

    private StoreStart Start => new(Volume, Host.Data, Host.LogOptions, Host.Forces && !ForcedCluster.IsUsedUp(Host.LogDisk, null, Id));

    public static byte[] SnapshotOf(KeyValueStore store)
    {
        using var content = new MemoryStream();
        using StoreBackup backup = store.OpenBackup("3.5.0");
        backup.WriteTo(content);
        return content.ToArray();
    }

    /// <summary>Runs <c>veche restore</c> on a new disk, and then cuts the power.</summary>
    public void Restore(byte[] snapshot, Configuration founders)
    {
        var identity = new StoredIdentity(Host.ClusterId, Id.Value, [.. founders.Voters.Select(static id => new StoredIdentity.Known(id.Value, string.Empty, []))]);
        Host.ReplaceDisk(new VirtualDisk());
        Host.Data.Restore(unfinished => Fill(unfinished, snapshot, identity));
        Host.Disk.Crash(Host.Plan.Crash, Host.Random);
    }

    public long Fill(DataFiles unfinished, byte[] snapshot, StoredIdentity identity, long bump = 0) =>
        new StoreRestore(Volume, identity, Host.Plan.SegmentBytes, salt: 1).Fill(unfinished, BackupFile.Open(new MemoryStream(snapshot), checkHash: false), bump);

    public override IStateMachine OpenState()
    {
        _store = Start.Open(new StoreOptions { DataDirectory = Host.Plan.DurableState && !IsWitness ? Host.Data.Store : null }, (why, _) => PutAside(why));
        LowerThresholds();
        return _store;
    }

    /// <summary>The new state has new caches.</summary>
    public override void Restored() => LowerThresholds();

    public override MemberSettings Adjust(MemberSettings settings) => settings with { StateIsLost = Store.AwaitsState };

    public override bool MayRepair() => Start.MayRepair();

    public override void Repair() => Start.Repair();

    public override void CloseState()
    {
        // Before the store is closed, which would flush it.
        (_store?.Engine as VirtualEngine)?.ProcessEnded();
        _store?.Dispose();
        _store = null;
    }

    protected virtual void PutAside(string why) => throw new ViolationException("an intact store is put aside", $"{Id}: {why}");

    private void LowerThresholds()
    {
        if (TakesShortcuts)
        {
            Store.MaxHeldBytes = (Number + Host.Incarnation) % 3 == 1 ? 900 : 3000;
            Store.MaxPlainEvents = 2;
            Store.Caches.Keys.KeysPerSpan = 3;
            Store.Caches.Keys.MinDeletedKeys = 2;
            Store.Caches.Keys.MaxBytes = 1500;
            Store.Caches.Versions.MaxBytes = 20_000;
            Store.Caches.Versions.MinCost = 1;
        }
    }
}
