using System.Text;
using Veche.Store.Backups;
using Veche.Store.Bolt;

namespace Veche.Store.Tests.Standby;

/// <summary>Snapshots as a source sends them.</summary>
internal static class StandbySnapshots
{
    public static BackupFile Of(KeyValueStore store)
    {
        var file = new MemoryStream();
        using StoreBackup backup = store.OpenBackup("3.5.0");
        backup.WriteTo(file);
        return BackupFile.Open(file, checkHash: false);
    }

    /// <summary>With exactly these pairs, which are sorted by bucket and key.</summary>
    public static BackupFile Of(params (string Bucket, string Key, byte[] Value)[] pairs)
    {
        var file = new MemoryStream();
        new BoltFileWriter(new Content(pairs)).WriteTo(file);
        return BackupFile.Open(file, checkHash: false);
    }

    private sealed class Content((string Bucket, string Key, byte[] Value)[] pairs) : IBoltContent
    {
        public IReadOnlyList<string> Buckets { get; } = [.. pairs.Select(static pair => pair.Bucket).Distinct()];

        public void Read(string bucket, IPairSink into)
        {
            foreach ((_, string key, byte[] value) in pairs.Where(pair => pair.Bucket == bucket))
            {
                into.Add(Encoding.UTF8.GetBytes(key), value);
            }
        }
    }
}
