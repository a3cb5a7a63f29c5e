namespace Veche.Store.Engine.Rocks;

/// <summary>Where in the keyspace the bytes of the database's files are.</summary>
internal static unsafe class FileRanges
{
    /// <summary>A smaller range is joined to the next: sizes are only known to a block.</summary>
    private const long MinBytes = 2 << 20;

    /// <summary>All keys of a kind, cut at some of the given keys, which are in order.</summary>
    /// <exception cref="IOException">The files cannot be read.</exception>
    public static List<StoredRange> Of(RocksDatabase database, byte kind, IReadOnlyList<byte[]> starts, RocksHealth health)
    {
        List<StoredRange> ranges = [];
        byte[] start = [kind];
        foreach (byte[] end in starts.Append([(byte)(kind + 1)]))
        {
            long bytes = BytesBetween(database, start, end, health);
            if (bytes >= MinBytes || end[0] != kind)
            {
                ranges.Add(new StoredRange(start, end, bytes));
                start = end;
            }
        }

        return ranges;
    }

    /// <summary>The keys of a kind with which files begin, in order.</summary>
    public static List<byte[]> FirstKeys(RocksDatabase database, byte kind)
    {
        List<byte[]> keys = [];
        nint files = RocksNative.ListFiles(database.Handle);
        for (int i = RocksNative.CountFiles(files) - 1; i >= 0; i--)
        {
            nuint bytes;
            byte* key = RocksNative.FirstKeyOfFile(files, i, &bytes);
            if (bytes > 0 && key[0] == kind)
            {
                keys.Add(new ReadOnlySpan<byte>(key, checked((int)bytes)).ToArray());
            }
        }

        RocksNative.DestroyFileList(files);
        keys.Sort(static (left, right) => left.AsSpan().SequenceCompareTo(right));
        return keys;
    }

    private static long BytesBetween(RocksDatabase database, byte[] start, byte[] end, RocksHealth health)
    {
        byte* error = null;
        ulong bytes = 0;
        (nuint startBytes, nuint endBytes) = ((nuint)start.Length, (nuint)end.Length);
        fixed (byte* first = start, last = end)
        {
            byte* from = first;
            byte* to = last;
            RocksNative.ApproximateSizes(database.Handle, 1, &from, &startBytes, &to, &endBytes, &bytes, &error);
        }

        health.ThrowIfAny("reading the store", error);
        return (long)bytes;
    }
}
