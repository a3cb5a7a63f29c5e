namespace Veche.Store.Engine.Rocks;

/// <summary>Reads single keys.</summary>
internal static unsafe class RocksRead
{
    /// <summary>Whether runs of writes, the oldest first, say what a key is; null when it was deleted.</summary>
    public static bool TryGet(ReadOnlySpan<SortedWrites> runs, ReadOnlySpan<byte> key, out byte[]? value)
    {
        ulong hash = SortedWrites.HashOf(key);
        for (int run = runs.Length - 1; run >= 0; run--)
        {
            if (runs[run].IndexOf(key, hash) is var place and >= 0)
            {
                value = runs[run].IsDeleted(place) ? null : runs[run].Value(place).ToArray();
                return true;
            }
        }

        value = null;
        return false;
    }

    /// <summary>The value of a key, or null.</summary>
    public static byte[]? Get(nint database, nint options, RocksHealth health, ReadOnlySpan<byte> key)
    {
        nint pinned = Pin(database, options, health, key);
        if (pinned == 0)
        {
            return null;
        }

        byte[] value = ValueOf(pinned).ToArray();
        RocksNative.DestroyPinned(pinned);
        return value;
    }

    /// <summary>The value of a key in a buffer, which is replaced when it is too small; empty when there is none.</summary>
    public static ReadOnlySpan<byte> Get(nint database, nint options, RocksHealth health, scoped ReadOnlySpan<byte> key, scoped ref byte[] buffer)
    {
        nint pinned = Pin(database, options, health, key);
        if (pinned == 0)
        {
            return default;
        }

        ReadOnlySpan<byte> value = ValueOf(pinned);
        if (buffer.Length < value.Length)
        {
            buffer = GC.AllocateUninitializedArray<byte>(Math.Max(value.Length, 2 * buffer.Length));
        }

        value.CopyTo(buffer);
        RocksNative.DestroyPinned(pinned);
        return buffer.AsSpan(0, value.Length);
    }

    /// <summary>Looks up those keys of <see cref="IEngineView.GetMany"/> that have the given numbers. Keys of one file share its index and filter.</summary>
    public static void GetMany(nint database, nint options, RocksHealth health, ReadOnlySpan<byte> keys, int keyBytes, ReadOnlySpan<int> numbers, ValueVisitor visit)
    {
        int count = numbers.Length;
        if (count == 0)
        {
            return;
        }

        byte** starts = stackalloc byte*[count];
        nuint* lengths = stackalloc nuint[count];
        nint* values = stackalloc nint[count];
        byte** errors = stackalloc byte*[count];
        fixed (byte* first = keys)
        {
            for (int i = 0; i < count; i++)
            {
                starts[i] = first + (numbers[i] * keyBytes);
                lengths[i] = (nuint)keyBytes;
                errors[i] = null;
            }

            nint family = RocksNative.GetDefaultFamily(database);
            RocksNative.GetManyPinned(database, options, family, (nuint)count, starts, lengths, values, errors, areSorted: 1);
            RocksNative.DestroyFamily(family);
        }

        try
        {
            for (int i = 0; i < count; i++)
            {
                byte* error = errors[i];
                errors[i] = null;
                health.ThrowIfAny("reading the store", error);
                visit(numbers[i], values[i] == 0 ? default : ValueOf(values[i]));
            }
        }
        finally
        {
            for (int i = 0; i < count; i++)
            {
                _ = RocksError.Take(errors[i]);
                RocksNative.DestroyPinned(values[i]);
            }
        }
    }

    private static nint Pin(nint database, nint options, RocksHealth health, ReadOnlySpan<byte> key)
    {
        nint pinned;
        byte* error = null;
        fixed (byte* keyStart = key)
        {
            pinned = RocksNative.GetPinned(database, options, keyStart, (nuint)key.Length, &error);
        }

        health.ThrowIfAny("reading the store", error);
        return pinned;
    }

    private static ReadOnlySpan<byte> ValueOf(nint pinned)
    {
        nuint bytes;
        byte* start = RocksNative.PinnedValue(pinned, &bytes);
        return new ReadOnlySpan<byte>(start, checked((int)bytes));
    }
}
