using System.Text;
using Veche.Raft;
using Veche.Store.Backups;
using Veche.Store.Bolt;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Tests.Formats;

namespace Veche.Store.Tests.Backups;

/// <summary>Makes backup files and damaged stores out of plain pairs.</summary>
internal static class BackupHarness
{
    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static byte[] Four(params int[] numbers) => [.. numbers.SelectMany(static number => BitConverter.GetBytes(number))];

    public static byte[] Eight(params long[] numbers) => [.. numbers.SelectMany(static number => BitConverter.GetBytes(number))];

    public static byte[] With(byte[] bytes, int offset, params byte[] other) => [.. bytes[..offset], .. other, .. bytes[(offset + other.Length)..]];

    /// <summary>A number as etcd stores it.</summary>
    public static byte[] BigEndian(byte number) => [0, 0, 0, 0, 0, 0, 0, number];

    public static byte[] RevisionKey(byte main) => [.. BigEndian(main), (byte)'_', .. BigEndian(0)];

    public static BoltFileWriter WriterOf(IReadOnlyList<(string Bucket, byte[] Key, byte[] Value)> pairs) => new(new Content(pairs));

    public static byte[] FileOf(params (string Bucket, byte[] Key, byte[] Value)[] pairs) => Written(WriterOf(pairs).WriteTo);

    public static byte[] Written(Action<Stream> write)
    {
        using var file = new MemoryStream();
        write(file);
        return file.ToArray();
    }

    public static BackupFile OpenFile(byte[] bytes) => BackupFile.Open(new MemoryStream(bytes), checkHash: false);

    public static StoreHarness Restore(BackupFile backup)
    {
        var home = new ObservedHome();
        KeyValueStore.Import(home, directory: null, backup, new LogPosition(1, 1), bumpRevision: 0);
        return home.Open();
    }

    public static List<(byte[] Key, byte[] Value)> PairsOf(IKeyValueEngine engine)
    {
        List<(byte[] Key, byte[] Value)> pairs = [];
        using IEngineView view = engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([0]); iterator.IsValid; iterator.Next())
        {
            pairs.Add((iterator.Key.ToArray(), iterator.Value.ToArray()));
        }

        return pairs;
    }

    public static void Fill(IKeyValueEngine engine, IEnumerable<(byte[] Key, byte[] Value)> pairs)
    {
        foreach ((byte[] key, byte[] value) in pairs)
        {
            engine.Batch.Put(key, value);
        }

        engine.Commit();
    }

    public static string[] Hex(IEnumerable<(byte[] Key, byte[] Value)> pairs) =>
        [.. pairs.Select(static pair => $"{Convert.ToHexString(pair.Key)}={Convert.ToHexString(pair.Value)}").Order(StringComparer.Ordinal)];

    /// <summary>A database in which exactly the chosen pairs cannot be read: each run of them gets a table of its own, whose one block is changed.</summary>
    public static void WriteDamaged(string directory, IEnumerable<(byte[] Key, byte[] Value)> pairs, Func<byte[], bool> isDamaged)
    {
        (byte[] Key, byte[] Value)[] left = [.. pairs.OrderBy(static pair => Convert.ToHexString(pair.Key), StringComparer.Ordinal)];
        List<string> tables = [];
        using (var engine = new RocksEngine(directory))
        {
            while (left.Length > 0)
            {
                bool damages = isDamaged(left[0].Key);
                int count = left.TakeWhile(pair => isDamaged(pair.Key) == damages).Count();
                string[] before = Directory.GetFiles(directory, "*.sst");
                Fill(engine, left[..count]);
                engine.Flush();
                tables.AddRange(damages ? Directory.GetFiles(directory, "*.sst").Except(before) : []);
                left = left[count..];
            }
        }

        foreach (string table in tables)
        {
            byte[] bytes = File.ReadAllBytes(table);
            bytes[0] ^= 1;
            File.WriteAllBytes(table, bytes);
        }
    }

    private sealed class Content(IReadOnlyList<(string Bucket, byte[] Key, byte[] Value)> pairs) : IBoltContent
    {
        public IReadOnlyList<string> Buckets => [.. pairs.Select(static pair => pair.Bucket).Distinct()];

        public void Read(string bucket, IPairSink into)
        {
            foreach ((_, byte[] key, byte[] value) in pairs.Where(pair => pair.Bucket == bucket))
            {
                into.Add(key, value);
            }
        }
    }
}
