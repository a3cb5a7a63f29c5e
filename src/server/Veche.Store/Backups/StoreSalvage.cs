using Google.Protobuf;
using Veche.Api;
using Veche.Raft;
using Veche.Store.Directories;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Backups;

/// <summary>What a salvage has saved, and what not.</summary>
internal sealed class SalvageReport
{
    /// <summary>The revision of the snapshot.</summary>
    public long Revision { get; internal set; }

    /// <summary>How many keys are in the snapshot.</summary>
    public long Saved { get; internal set; }

    /// <summary>How many log entries were applied after the state of the stores.</summary>
    public long Replayed { get; internal set; }

    /// <summary>Keys that exist, and whose value no store can read.</summary>
    public IList<ByteString> Missing { get; } = [];

    /// <summary>Keys that only a store at an older revision could tell about. Its value, or its lack of one, is what was saved.</summary>
    public IList<ByteString> MaybeStale { get; } = [];

    /// <summary>Whatever else is missing or uncertain, a clause each.</summary>
    public IList<string> Problems { get; } = [];
}

/// <summary>Makes one snapshot of the current keys, leases and users out of stores of one cluster that are damaged in different places.</summary>
internal static class StoreSalvage
{
    /// <summary>Changes none of the stores. The snapshot has no history: it is compacted at its revision.</summary>
    /// <param name="stores">Directories of RocksDB.</param>
    /// <param name="scratch">An empty directory with space for the current values, for the caller to delete.</param>
    /// <param name="write">Is given the snapshot.</param>
    /// <param name="progress">Told how many keys are saved so far.</param>
    /// <exception cref="IOException">No store can be opened, or the scratch directory cannot be written.</exception>
    public static SalvageReport Run(IEnumerable<string> stores, string scratch, Action<StoreBackup> write, Action<long> progress) =>
        Run(stores, logs: null, scratch, write, progress);

    /// <summary>The same, and applies the later entries of the members' logs.</summary>
    internal static SalvageReport Run(
        IEnumerable<string> stores, SalvageLogs? logs, string scratch, Action<StoreBackup> write, Action<long> progress, StoreVolume? volume = null)
    {
        var report = new SalvageReport();
        List<DamagedStore> opened = [];
        List<string> unopened = [];
        try
        {
            foreach (string directory in stores)
            {
                try
                {
                    opened.Add(new DamagedStore(directory, volume));
                }
                catch (IOException exception)
                {
                    unopened.Add(exception.Message);
                }
            }

            DamagedStore[] newestFirst =
                [.. opened.Where(static store => !store.IsEmpty).OrderByDescending(static store => (store.Revision, store.Meta?.Applied.Index))];
            if (newestFirst.Length == 0 && logs?.Continuing(LogPosition.Zero) is null)
            {
                throw new IOException(string.Join("; ", unopened.Prepend("there is no store with data that can be opened")));
            }

            long? applied = Save(newestFirst, logs, new StoreHome(scratch, volume), report, write, progress);
            List<string> doubts = [.. logs?.ProblemsAfter(applied) ?? []];

            // No store is ahead of a quorum's logs.
            if (logs is null || doubts.Count > 0)
            {
                unopened.AddRange(newestFirst.Where(static store => store.Meta is null).Select(static _ => "the revision of a store cannot be read"));
                doubts.AddRange(unopened.Distinct().Select(static reason => $"{reason}. It may have had later writes"));
            }

            doubts.ForEach(report.Problems.Add);
            return report;
        }
        finally
        {
            opened.ForEach(static store => store.Dispose());
        }
    }

    /// <returns>The log index that the snapshot reaches; null when that cannot be read.</returns>
    private static long? Save(DamagedStore[] stores, SalvageLogs? logs, StoreHome home, SalvageReport report, Action<StoreBackup> write, Action<long> progress)
    {
        LogPosition? applied = stores.FirstOrDefault()?.Meta?.Applied;
        List<(byte[] Key, byte[] Value)>? records = SalvageReplay.TryReadRecords(stores);
        if (records is null && logs?.Continuing(LogPosition.Zero) is { } whole && logs.EndOf(whole) >= (applied?.Index ?? 0))
        {
            return SalvageReplay.Run(home, logs, report, write);
        }

        using (IKeyValueEngine engine = home.OpenEngine())
        {
            Copy(stores, new BulkLoader(engine), report, progress);
            if (records is null || logs?.Continuing(applied!.Value) is null)
            {
                using var backup = new StoreBackup(engine.OpenView(), new BackupState(1, report.Revision, report.Revision, report.Revision), "3.5.0");
                write(backup);
                return applied?.Index;
            }

            SalvageReplay.Complete(engine, records);
        }

        if (report.Missing.Count + report.MaybeStale.Count + report.Problems.Count > 0)
        {
            report.Problems.Add("the logs were replayed without those keys: a later write may have set them, or had another outcome than in the cluster");
        }

        return SalvageReplay.Run(home, logs, report, write);
    }

    private static void Copy(DamagedStore[] stores, BulkLoader into, SalvageReport report, Action<long> progress)
    {
        report.Revision = stores[0].Revision;
        byte[] room = new byte[KeyLayout.MaxHistoryLength];
        foreach (ByteString key in Union(stores.SelectMany(static store => new[] { store.KeysOf(KeyLayout.Current), store.KeysOf(KeyLayout.Index) })))
        {
            if (Find(stores, key, report) is { } found)
            {
                // Only the order within a revision is lost, which a compaction drops anyway.
                long revision = KeyValue.Parser.ParseFrom(found).ModRevision;
                into.Put(KeyLayout.WriteHistory(room, new Revision(revision, report.Saved), tombstone: false), found);
                report.Revision = Math.Max(report.Revision, revision);
                progress(++report.Saved);
            }
        }

        if (stores[0].Meta?.Keys - report.Saved - report.Missing.Count is > 0 and long unnamed)
        {
            report.Problems.Add($"{unnamed} more keys are missing, whose names cannot be read");
        }

        foreach ((byte kind, string what) in new[] { (KeyLayout.Lease, "the leases"), (KeyLayout.Auth, "the users and roles") })
        {
            (DamagedStore? source, List<(byte[] Key, byte[] Value)>? pairs) =
                stores.Select(store => (store, store.TryReadAll(kind))).FirstOrDefault(static read => read.Item2 is not null);
            pairs?.ForEach(pair => into.Put(pair.Key, pair.Value));
            if (source?.Meta?.Applied != stores[0].Meta?.Applied || pairs is null)
            {
                report.Problems.Add(pairs is null ? $"{what} cannot be read, and are left out" : $"{what} are those of an older store");
            }
        }

        into.Commit();
    }

    /// <summary>The newest store that can tell says whether the key exists, and in which version. Any store may have that version's value.</summary>
    private static byte[]? Find(DamagedStore[] stores, ByteString key, SalvageReport report)
    {
        byte[] current = [KeyLayout.Current, .. key.Span];
        foreach (DamagedStore store in stores)
        {
            Revision? version = null;
            if (!store.TryGet(current, out byte[]? record) && !store.TryFindVersion(key, out version))
            {
                continue;
            }

            version = record is not null && ValueReference.Is(record) ? ValueReference.VersionOf(record) : version;
            byte[]? found = version is { } wanted ? stores.Select(other => Read(other, current, wanted)).FirstOrDefault(static kv => kv is not null) : record;
            if (found is null && version is not null)
            {
                break;
            }

            if (store.Revision < stores[0].Revision)
            {
                report.MaybeStale.Add(key);
            }

            return found;
        }

        report.Missing.Add(key);
        return null;
    }

    private static byte[]? Read(DamagedStore store, byte[] current, Revision version) =>
        store.TryGet(KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], version, tombstone: false).ToArray(), out byte[]? kv) && kv is not null ? kv
        : store.TryGet(current, out kv) && kv is not null && !ValueReference.Is(kv) && ValueReference.ModRevisionOf(kv) == version.Main ? kv
        : null;

    /// <summary>Each key of some ordered lists once, in order. The empty key only marks skipped revisions.</summary>
    private static IEnumerable<ByteString> Union(IEnumerable<IEnumerable<ByteString>> lists)
    {
        var heads = new PriorityQueue<IEnumerator<ByteString>, ByteString>(KeyComparer.Instance);
        List<IEnumerator<ByteString>> walks = [.. lists.Select(static list => list.GetEnumerator())];
        try
        {
            heads.EnqueueRange(walks.Where(static walk => walk.MoveNext()).Select(static walk => (walk, walk.Current)));
            for (ByteString last = ByteString.Empty; heads.TryDequeue(out IEnumerator<ByteString>? walk, out ByteString? key); last = key)
            {
                if (key != last)
                {
                    yield return key;
                }

                if (walk.MoveNext())
                {
                    heads.Enqueue(walk, walk.Current);
                }
            }
        }
        finally
        {
            walks.ForEach(static walk => walk.Dispose());
        }
    }
}
