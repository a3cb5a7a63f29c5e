using System.Buffers;
using Veche.Replica;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// Reads many versions together, in the order of the history, so that each block is read once. Not for several threads at once.
/// </summary>
internal sealed class PendingValues(IEngineView view)
{
    /// <summary>A look-up costs about as much as iterating over this many bytes, or over <see cref="VersionsPerLookUp"/> versions.</summary>
    private const int BytesPerLookUp = 24 << 10;
    private const int VersionsPerLookUp = 8;

    /// <summary>A seek visits every level and reads ahead. It pays only for this many values that lie close together.</summary>
    private const int MinValuesPerSeek = 16;

    /// <summary>RocksDB's batch for look-ups.</summary>
    private const int KeysPerLookUp = 32;
    private const int KeyBytes = 1 + Revision.Length;

    private Pending[] _pending = [];
    private int _count;

    /// <param name="reference">What to resolve.</param>
    /// <param name="target">Gets the key-value in <see cref="Resolve"/>, and has its length. Until then it holds the reference's inline part.</param>
    /// <exception cref="StateDamagedException">The reference contradicts itself.</exception>
    public void Add(ReadOnlySpan<byte> reference, Memory<byte> target)
    {
        ReadOnlySpan<byte> inline = ValueReference.Inline(reference);
        if (!inline.TryCopyTo(target.Span))
        {
            throw ValueReference.Missing(ValueReference.VersionOf(reference), view.ReportDamage);
        }

        Add(ValueReference.VersionOf(reference), target, inline.Length);
    }

    /// <summary>The same for a version that the index names.</summary>
    public void Add(Revision version, Memory<byte> target, int inlineBytes = 0)
    {
        if (_count == _pending.Length)
        {
            Pending[] larger = ArrayPool<Pending>.Shared.Rent(Math.Max(64, 4 * _count));
            _pending.CopyTo(larger, 0);
            Replace(larger);
        }

        _pending[_count++] = new Pending(version, target, inlineBytes);
    }

    /// <summary>Fills the targets that were added since the last call.</summary>
    /// <exception cref="StateDamagedException">History does not have one of them.</exception>
    public void Resolve()
    {
        Span<Pending> pending = _pending.AsSpan(0, _count);
        pending.Sort();
        int scattered = ResolveDense(pending);
        Span<byte> keys = stackalloc byte[KeysPerLookUp * KeyBytes];
        for (int first = 0; first < scattered; first += KeysPerLookUp)
        {
            int count = Math.Min(KeysPerLookUp, scattered - first);
            for (int i = 0; i < count; i++)
            {
                KeyLayout.WriteHistory(keys[(i * KeyBytes)..], pending[first + i].Version, tombstone: false);
            }

            view.GetMany(keys[..(count * KeyBytes)], KeyBytes, (number, found) => Fill(_pending[first + number], found));
        }

        Replace([]);
        _count = 0;
    }

    /// <summary>Iterates over the values that lie close together. Moves the others to the front, and returns their number.</summary>
    private int ResolveDense(Span<Pending> pending)
    {
        Span<byte> room = stackalloc byte[KeyLayout.MaxHistoryLength];
        IEngineIterator? history = null;
        bool isIterating = false;
        int scattered = 0;
        try
        {
            for (int i = 0; i < pending.Length; i++)
            {
                (Revision version, Memory<byte> target, _) = pending[i];
                ReadOnlySpan<byte> key = KeyLayout.WriteHistory(room, version, tombstone: false);
                int reach = Math.Clamp(BytesPerLookUp / (target.Length + 1), 1, VersionsPerLookUp);
                int maxSteps = MinValuesPerSeek * reach;
                long gap = isIterating ? Distance(pending[i - 1].Version, version) : long.MaxValue;
                bool isDense = gap > reach && i + MinValuesPerSeek < pending.Length && Distance(pending.Slice(i, MinValuesPerSeek + 1)) <= maxSteps;
                isIterating = gap <= (isDense ? maxSteps : reach) && StepTo(history!, key, maxSteps);
                if (!isIterating && isDense)
                {
                    history ??= MvccReader.OpenHistory(view);
                    history.Seek(key);
                    isIterating = StepTo(history, key, maxSteps: 0);
                }

                if (isIterating)
                {
                    Fill(pending[i], history!.Value);
                }
                else
                {
                    pending[scattered++] = pending[i];
                }
            }
        }
        finally
        {
            history?.Dispose();
        }

        return scattered;
    }

    private void Fill(in Pending pending, ReadOnlySpan<byte> found)
    {
        (Revision version, Memory<byte> target, int inlineBytes) = pending;
        if (!ValueReference.Matches(found, target.Span[..inlineBytes], target.Length))
        {
            throw ValueReference.Missing(version, view.ReportDamage);
        }

        found.CopyTo(target.Span);
    }

    /// <summary>How many versions were written from one to the other, at least.</summary>
    private static long Distance(Revision from, Revision to) => from.Main == to.Main ? to.Sub - from.Sub : to.Main - from.Main + to.Sub;

    /// <summary>The same from the first to the last. Step by step, so that the other versions of each transaction on the way count too.</summary>
    private static long Distance(ReadOnlySpan<Pending> values)
    {
        long distance = 0;
        for (int i = 1; i < values.Length; i++)
        {
            distance += Distance(values[i - 1].Version, values[i].Version);
        }

        return distance;
    }

    private static bool StepTo(IEngineIterator history, ReadOnlySpan<byte> key, int maxSteps)
    {
        for (int steps = 0; history.IsValid; steps++)
        {
            int order = history.Key.SequenceCompareTo(key);
            if (order >= 0 || steps == maxSteps)
            {
                return order == 0;
            }

            history.Next();
        }

        return false;
    }

    private void Replace(Pending[] next)
    {
        _pending.AsSpan(0, _count).Clear();
        ArrayPool<Pending>.Shared.Return(_pending);
        _pending = next;
    }

    private readonly record struct Pending(Revision Version, Memory<byte> Target, int InlineBytes) : IComparable<Pending>
    {
        public int CompareTo(Pending other) => Version.CompareTo(other.Version);
    }
}
