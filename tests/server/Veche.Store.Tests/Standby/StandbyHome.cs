using Google.Protobuf;
using Veche.Api.Replication;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Standby;

/// <summary>A home in memory whose records a test can read, and whose store can start in any role.</summary>
internal sealed class StandbyHome : IStoreHome
{
    public IKeyValueEngine Engine { get; private set; } = new MemoryEngine();

    public bool AwaitsState { get; init; }

    public bool IsMarkedDamaged { get; private set; }

    public StoreHarness Open() => new(KeyValueStore.Open(this));

    /// <summary>Applies writes as a primary, and restarts in a state. The store then claims to hold so many bytes.</summary>
    public StoreHarness Open(StandbyState state, Action<StoreHarness>? writes = null, long? usedBytes = null)
    {
        StoreHarness primary = Open();
        primary.Compact(0);
        writes?.Invoke(primary);
        StoreMeta meta = StoreMeta.Decode(Engine.Get([KeyLayout.Meta]));
        Engine.Batch.Put([KeyLayout.Meta], (meta with { HistoryBytes = usedBytes ?? meta.HistoryBytes }).ToArray());
        Engine.Batch.Put([KeyLayout.Standby], state.ToByteArray());
        Engine.Commit();
        return Open();
    }

    public IKeyValueEngine OpenEngine() => Engine;

    public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor()
    {
        var next = new MemoryEngine();
        return (next, () => Engine = next);
    }

    public void MarkDamaged() => IsMarkedDamaged = true;
}
