using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Replica.Forks;

/// <summary>How two logs compare through one index.</summary>
internal enum HistoryMatch
{
    /// <summary>One of them does not know which process wrote that entry.</summary>
    Unknown,
    Same,
    Forked,
}

/// <summary>
/// Which leader wrote which part of a log, the compacted part included. Raft takes two entries with one index and term for the same. That does not hold after
/// an older copy, a repeated restore or a forced start, which use terms again. So each term also has the run id of its leader: a random number of that process.
/// </summary>
/// <remarks>Immutable. For each term, little-endian: first index (8 bytes), term (8), run id (8; 0 when it is not known).</remarks>
internal sealed class Lineage
{
    /// <summary>Older terms are forgotten.</summary>
    public const int MaxTerms = 1024;

    public const int MaxLength = MaxTerms * TermLength;

    public const int TermLength = 24;

    /// <summary>Invariant: indexes and terms rise. Each term lasts until the next, and the last one to the end of the log.</summary>
    private readonly TermStart[] _terms;

    private Lineage(TermStart[] terms) => _terms = terms;

    public static Lineage Empty { get; } = new([]);

    /// <summary>A server's restored state stands for this entry. No leader writes in term 1.</summary>
    public static LogPosition Restored => new(1, 1);

    public bool BeginsWithRestore => Has(Restored);

    public long LastTerm => _terms is [.., var last] ? last.Term : 0;

    public IEnumerable<long> FirstIndexes => _terms.Select(static start => start.Index);

    /// <summary>Null when the bytes are no lineage.</summary>
    public static Lineage? TryRead(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxLength || bytes.Length % TermLength != 0)
        {
            return null;
        }

        var terms = new TermStart[bytes.Length / TermLength];
        TermStart previous = default;
        for (int i = 0; i < terms.Length; i++, bytes = bytes[TermLength..])
        {
            terms[i] = new TermStart(
                BinaryPrimitives.ReadInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));
            if (terms[i].Index <= previous.Index || terms[i].Term <= previous.Term)
            {
                return null;
            }

            previous = terms[i];
        }

        return new Lineage(terms);
    }

    public byte[] Write()
    {
        byte[] bytes = new byte[_terms.Length * TermLength];
        Span<byte> rest = bytes;
        foreach (TermStart start in _terms)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, start.Index);
            BinaryPrimitives.WriteInt64LittleEndian(rest[8..], start.Term);
            BinaryPrimitives.WriteUInt64LittleEndian(rest[16..], start.RunId);
            rest = rest[TermLength..];
        }

        return bytes;
    }

    /// <summary>Compares two logs through an index that both have reached.</summary>
    public HistoryMatch Compare(Lineage other, long index)
    {
        if (index == 0)
        {
            return HistoryMatch.Same;
        }

        TermStart own = At(index);
        TermStart theirs = other.At(index);
        if (own.Term == 0 || theirs.Term == 0)
        {
            return HistoryMatch.Unknown;
        }

        if (own.Term != theirs.Term)
        {
            return HistoryMatch.Forked;
        }

        if (own.RunId == 0 || theirs.RunId == 0)
        {
            return HistoryMatch.Unknown;
        }

        return own.RunId == theirs.RunId ? HistoryMatch.Same : HistoryMatch.Forked;
    }

    /// <summary>True when the two name different leaders for one term, which no single history has (Raft §5.2).</summary>
    public bool Contradicts(Lineage other)
    {
        ReadOnlySpan<TermStart> theirs = other._terms;
        foreach (TermStart own in _terms)
        {
            while (theirs is [var earlier, ..] && earlier.Term < own.Term)
            {
                theirs = theirs[1..];
            }

            if (theirs is [{ RunId: not 0 } next, ..] && next.Term == own.Term && own.RunId != 0 && next.RunId != own.RunId)
            {
                return true;
            }
        }

        return false;
    }

    public long TermAt(long index) => At(index).Term;

    public bool Has(LogPosition position) => At(position.Index).Term == position.Term;

    public bool KnowsWriterOf(long index) => At(index).RunId != 0;

    public bool IsSameAs(Lineage other) => _terms.AsSpan().SequenceEqual(other._terms);

    public Lineage Through(long index) => new([.. _terms.Where(start => start.Index <= index)]);

    public Lineage Last(int terms) => new([.. _terms.TakeLast(terms)]);

    /// <summary>Of a log that ends with this entry. Nothing before it is known unless this lineage has it.</summary>
    public Lineage EndingAt(LogPosition position) => Has(position) ? Through(position.Index) : Empty.Append(position, runId: 0);

    public Lineage Append(LogPosition entry, ulong runId) =>
        entry.Term == LastTerm ? this : new([.. _terms.TakeLast(MaxTerms - 1), new TermStart(entry.Index, entry.Term, runId)]);

    /// <summary>Of a log as it was opened. A saved lineage is ahead of it after a crash, and behind it after an earlier release has run.</summary>
    public Lineage FitTo(RaftStart log)
    {
        Lineage fitted = EndingAt(log.Base.Position);
        foreach (EntrySummary entry in log.Entries)
        {
            if (entry.Term != fitted.LastTerm)
            {
                var first = new LogPosition(entry.Index, entry.Term);
                fitted = fitted.Append(first, Has(first) ? At(first.Index).RunId : 0);
            }
        }

        return fitted;
    }

    private TermStart At(long index)
    {
        for (int i = _terms.Length - 1; i >= 0; i--)
        {
            if (_terms[i].Index <= index)
            {
                return _terms[i];
            }
        }

        return default;
    }

    private readonly record struct TermStart(long Index, long Term, ulong RunId);
}
