using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Veche.Log;
using Veche.Replica.Forks;
using Veche.Replica.Storage;

namespace Veche.Store;

/// <summary>
/// The revision before the first entry of each term. Two histories fork at such an entry, so this gives the fork's revision after the keys' history is
/// compacted. It is no part of the replicated state: a member lacks the terms that it got as a snapshot. One thread writes, and any reads.
/// </summary>
/// <remarks>As bytes, 8 for each number and little-endian: a CRC-32C of the rest, then index and revision for each term.</remarks>
internal sealed class TermRevisions
{
    private volatile ImmutableSortedDictionary<long, long> _byIndex = ImmutableSortedDictionary<long, long>.Empty;

    public Action? Changed { get; set; }

    public long? Before(long? index) => index is { } known && _byIndex.TryGetValue(known, out long revision) ? revision : null;

    public void Note(long index, long revision)
    {
        Add(index, revision);
        Changed?.Invoke();
    }

    /// <summary>Adds what <see cref="Write"/> gave, and nothing if that is damaged.</summary>
    public TermRevisions Read(ReadOnlySpan<byte> bytes)
    {
        if (MemoryMarshal.Cast<byte, long>(bytes) is [var checksum, .. var numbers] && checksum == Checksum.Crc32C(bytes[sizeof(long)..]))
        {
            for (int i = 1; i < numbers.Length; i += 2)
            {
                Add(numbers[i - 1], numbers[i]);
            }
        }

        return this;
    }

    /// <summary>The same from a data directory's file, if that can be read.</summary>
    public TermRevisions Read(DataFiles data)
    {
        try
        {
            return Read(data.Files.Read(data.TermRevisions));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return this;
        }
    }

    public byte[] Write()
    {
        byte[] pairs = [.. _byIndex.SelectMany(static pair => BitConverter.GetBytes(pair.Key).Concat(BitConverter.GetBytes(pair.Value)))];
        return [.. BitConverter.GetBytes((long)Checksum.Crc32C(pairs)), .. pairs];
    }

    private void Add(long index, long revision)
    {
        ImmutableSortedDictionary<long, long> added = _byIndex.SetItem(index, revision);
        _byIndex = added.Count > Lineage.MaxTerms ? added.Remove(added.Keys.First()) : added;
    }
}
