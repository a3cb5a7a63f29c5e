namespace Veche.Store.Engine;

/// <summary>Writes for a <see cref="KeyTree"/>: gathered in one buffer, that is used again for the next, so that only what the tree keeps is allocated.</summary>
internal sealed class MemoryBatch : EngineBatch
{
    /// <summary>A buffer that a large batch has left is not kept.</summary>
    private const int MaxKeptBytes = 64 << 10;

    /// <summary>Longest value that is looked for among those that were written last.</summary>
    private const int MaxSharedBytes = 8;

    private readonly byte[]?[] _shared = new byte[]?[32];
    private readonly List<Write> _writes = [];
    private byte[] _bytes = new byte[1024];
    private int _length;

    /// <summary>Does everything, and empties the batch.</summary>
    public void MoveTo(KeyTree tree)
    {
        byte[] value = [];
        foreach (Write write in _writes)
        {
            ReadOnlySpan<byte> key = _bytes.AsSpan(write.Start, write.KeyLength);
            if (write.ValueLength < 0)
            {
                tree.Remove(key);
                continue;
            }

            if (!write.IsSameValue)
            {
                value = Keep(_bytes.AsSpan(write.Start + write.KeyLength, write.ValueLength));
            }

            tree.Set(key, value);
        }

        _writes.Clear();
        _length = 0;
        if (_bytes.Length > MaxKeptBytes)
        {
            _bytes = new byte[1024];
        }
    }

    protected override void DoPut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        // A version is put twice in a row, as the current one and into the history: both share its bytes, which nobody changes.
        bool isSame = _writes is [.., { ValueLength: >= 0, IsSameValue: false } last] && value.SequenceEqual(_bytes.AsSpan(last.Start + last.KeyLength, last.ValueLength));
        int start = Add(key);
        if (!isSame)
        {
            Add(value);
        }

        _writes.Add(new Write(start, key.Length, value.Length, isSame));
    }

    protected override void DoDelete(ReadOnlySpan<byte> key) => _writes.Add(new Write(Add(key), key.Length, -1, false));

    /// <summary>Values of a few bytes, as the index has them, are most often one of a few: those share their bytes.</summary>
    private byte[] Keep(ReadOnlySpan<byte> value)
    {
        if (value.Length is 0 or > MaxSharedBytes)
        {
            return value.ToArray();
        }

        ref byte[]? shared = ref _shared[(value[0] + value[1 % value.Length]) % _shared.Length];
        return shared is not null && value.SequenceEqual(shared) ? shared : shared = value.ToArray();
    }

    private int Add(ReadOnlySpan<byte> bytes)
    {
        int start = _length;
        if (_bytes.Length - start < bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, start + bytes.Length));
        }

        bytes.CopyTo(_bytes.AsSpan(start));
        _length += bytes.Length;
        return start;
    }

    /// <summary>A key, and its value right behind it in the buffer, unless that is the value of the write before; no value has a length of -1.</summary>
    private readonly record struct Write(int Start, int KeyLength, int ValueLength, bool IsSameValue);
}
