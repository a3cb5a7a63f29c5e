using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Backups;

/// <summary>Makes a working store of salvaged keys, so that log entries have the outcomes that they had in the cluster.</summary>
internal static class SalvageReplay
{
    /// <summary>What decides an outcome beside the keys.</summary>
    private static readonly byte[] Kinds =
    [
        KeyLayout.Lease, KeyLayout.Auth, KeyLayout.Alarm, KeyLayout.Session, KeyLayout.Outcome, KeyLayout.Standby, KeyLayout.Member, KeyLayout.Removed,
        KeyLayout.Downgrade,
    ];

    /// <summary>Those records at the first store's position. Null if a kind is unreadable: a replay could then apply writes that were refused.</summary>
    public static List<(byte[] Key, byte[] Value)>? TryReadRecords(DamagedStore[] stores)
    {
        if (stores is not [{ Meta: { } meta }, ..])
        {
            return null;
        }

        // The compact revision stays, although the history is gone: it decides whether a transaction that reads the past fails.
        StoreMeta uncounted = meta with { DataBytes = StoreMeta.Uncounted, Format = StoreMeta.ReferenceFormat };
        List<(byte[] Key, byte[] Value)> records = [([KeyLayout.Meta], uncounted.ToArray())];
        DamagedStore[] equal = Array.FindAll(stores, store => store.Meta?.Applied == meta.Applied);
        foreach (byte kind in Kinds)
        {
            if (equal.Select(store => store.TryReadAll(kind)).FirstOrDefault(static read => read is not null) is not { } pairs)
            {
                return null;
            }

            records.AddRange(pairs);
        }

        return records;
    }

    /// <summary>Adds the records, and derives the current keys from an engine's history of one version each.</summary>
    public static void Complete(IKeyValueEngine engine, List<(byte[] Key, byte[] Value)> records)
    {
        var into = new BulkLoader(engine);
        using IEngineView view = engine.OpenView();
        using IEngineIterator history = view.OpenIterator();
        for (history.Seek([KeyLayout.History]); history.IsValid && history.Key[0] == KeyLayout.History; history.Next())
        {
            Revision version = Revision.Read(history.Key[1..], out _);
            byte[] value = history.Value.ToArray();
            KeyValue kv = KeyValue.Parser.ParseFrom(value);
            byte[] buffer = new byte[KeyLayout.MaxIndexLength(kv.Key.Length)];
            into.Put(KeyLayout.WriteIndex(buffer, kv.Key.Span, version), KeyLayout.WriteIndexValue(new byte[KeyLayout.IndexValueLength], false, value.Length));
            into.Put(KeyLayout.WriteCurrent(buffer, kv.Key.Span), ValueReference.To(value, version, ValueReference.MinValueBytes) ?? value);
            if (kv.Lease != 0)
            {
                into.Put(KeyLayout.WriteAttachment(buffer, kv.Lease, kv.Key.Span), default);
            }
        }

        records.ForEach(record => into.Put(record.Key, record.Value));
        into.Commit();
        engine.Flush();
    }

    /// <returns>The index that the snapshot reaches.</returns>
    public static long Run(IStoreHome home, SalvageLogs logs, SalvageReport report, Action<StoreBackup> write)
    {
        using var store = KeyValueStore.Open(home);
        long firstIndex = store.Applied.Index;
        long firstRevision = store.CurrentRevision;
        logs.Replay(store);
        report.Replayed = store.Applied.Index - firstIndex;
        report.Revision = Math.Max(report.Revision, store.CurrentRevision);
        report.Saved = store.Keys;
        if (store.Standby.Role == ClusterRole.Copying)
        {
            report.Problems.Add("the cluster was still copying its source, and has only a part of the keys");
        }

        // The alarms are about the damaged members.
        foreach (AlarmMember alarm in store.Alarms)
        {
            store.Engine.Batch.Delete(KeyValueStore.AlarmKey(alarm.Alarm, alarm.MemberID));
        }

        store.Engine.Commit();
        using var backup = new StoreBackup(store.Engine.OpenView(), new BackupState(1, report.Revision, report.Revision, firstRevision), "3.5.0");
        write(backup);
        return store.Applied.Index;
    }
}
