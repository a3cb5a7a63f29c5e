using Google.Protobuf;
using Veche.Api;
using static Veche.Api.RangeRequest.Types;

namespace Veche.Store.Mvcc;

/// <summary>
/// The first results of a sorted range, in a heap: no more than the limit asks for and the budget allows. Records come in the order of keys, which also
/// decides between equal ones.
/// </summary>
/// <remarks>Invariant: what is kept is a prefix of the sorted records so far. So whether the answer fits does not depend on the order in which they come.</remarks>
internal sealed class SortedRange : IComparer<SortedRange.Candidate>
{
    /// <summary>Values that are kept to compare them. Beyond that, only their first bytes are, and a tie reads them again.</summary>
    private const int MaxValueBytes = 8 << 20;
    private const int ValuePrefixBytes = 64;

    private readonly RangeRequest _request;
    private readonly IKeyValues _source;
    private readonly AnswerBudget _budget;
    private readonly long _limit;
    private readonly int _direction;

    /// <summary>The last in the answer is on top.</summary>
    private readonly PriorityQueue<CurrentRecord, Candidate> _kept;

    /// <summary>The first in the answer's order that was dropped.</summary>
    private Candidate? _cutoff;
    private long _bytes;
    private long _valueBytes;

    public SortedRange(RangeRequest request, IKeyValues source, AnswerBudget budget)
    {
        _request = request;
        _source = source;
        _budget = budget;
        _limit = RangeQuery.LimitOf(request);
        _direction = request.SortOrder == SortOrder.Descend ? -1 : 1;
        _kept = new PriorityQueue<CurrentRecord, Candidate>(this);
    }

    /// <summary>Records that were added.</summary>
    public long Added { get; private set; }

    /// <summary>What does not fit is left for the next page. A page keeps its first record whatever its size.</summary>
    public bool IsPage { get; init; }

    /// <summary>The last record of the previous page.</summary>
    public Candidate? After { get; init; }

    /// <summary>The last record that is kept; null when none follows it. A long value is cut, because this is held while the client reads the page.</summary>
    public Candidate? LastBeforeMore => _cutoff is not null && _kept.TryPeek(out _, out Candidate last) ? Cut(last) : null;

    public bool IsTooLarge => _kept.Count < Math.Min(Added, _limit);

    /// <returns>False when the answer is too large whatever follows.</returns>
    public bool Add(ReadOnlySpan<byte> record, in KeyValueFields fields)
    {
        Added++;
        long number = NumberOf(fields);
        ReadOnlySpan<byte> value = _request.SortTarget == SortTarget.Value ? new KeyValueFields(_source.Resolve(record)).Value : default;
        if (_cutoff is { IsWhole: true } first && Order(number, value, first.Number, first.Value) >= 0)
        {
            return true;
        }

        CurrentRecord result = RangeQuery.ResultOf(_request, record);
        bool isWhole = value.Length <= ValuePrefixBytes || _valueBytes + value.Length <= Math.Min(MaxValueBytes, _budget.MaxBytes);
        var candidate = new Candidate(result.Kv!.Key, Added, number, (isWhole ? value : value[..ValuePrefixBytes]).ToArray(), isWhole);
        if ((_cutoff is { } cutoff && Order(candidate, cutoff) > 0) || (After is { } after && Order(candidate, after) <= 0))
        {
            return true;
        }

        _kept.Enqueue(result, candidate);
        _bytes += result.FullLength;
        _valueBytes += candidate.Value.Length;
        while ((_kept.Count > _limit || !(_budget.Fits(_kept.Count, _bytes) || (IsPage && _kept.Count == 1)))
            && _kept.TryDequeue(out CurrentRecord last, out Candidate dropped))
        {
            _bytes -= last.FullLength;
            _valueBytes -= dropped.Value.Length;
            _cutoff = dropped;
        }

        // With a limit, smaller records may still take the places of these, unless even the smallest would not fit.
        long needed = Math.Min(Added, _limit);
        return IsPage || _cutoff is null || (_request.Limit > 0 && _budget.Fits(needed, needed));
    }

    /// <summary>The results in order. To be called once.</summary>
    public CurrentRecord[] Take()
    {
        var results = new CurrentRecord[_kept.Count];
        for (int i = results.Length - 1; i >= 0; i--)
        {
            results[i] = _kept.Dequeue();
        }

        return results;
    }

    int IComparer<Candidate>.Compare(Candidate x, Candidate y) => Order(y, x);

    private static Candidate Cut(Candidate candidate) =>
        candidate.Value.Length > ValuePrefixBytes ? candidate with { Value = candidate.Value[..ValuePrefixBytes], IsWhole = false } : candidate;

    private long NumberOf(in KeyValueFields fields) => _request.SortTarget switch
    {
        SortTarget.Version => fields.Version,
        SortTarget.Create => fields.CreateRevision,
        SortTarget.Mod => fields.ModRevision,
        SortTarget.Value => 0,
        _ => Added,
    };

    private int Order(in Candidate left, in Candidate right)
    {
        bool isDecided = (left.IsWhole && right.IsWhole) || left.Value.AsSpan().CommonPrefixLength(right.Value) < ValuePrefixBytes;
        int order = isDecided ? Order(left.Number, left.Value, right.Number, right.Value) : Order(0, WholeValue(left), 0, WholeValue(right));
        return order != 0 ? order : left.Position.CompareTo(right.Position);
    }

    private int Order(long left, ReadOnlySpan<byte> leftValue, long right, ReadOnlySpan<byte> rightValue) =>
        _direction * (left != right ? left.CompareTo(right) : leftValue.SequenceCompareTo(rightValue));

    private byte[] WholeValue(in Candidate candidate)
    {
        byte[] value = candidate.Value;
        if (!candidate.IsWhole)
        {
            _source.ForEach(new KeyRange(candidate.Key, ByteString.Empty), RangeQuery.RevisionOf(_request, _source), record =>
            {
                value = new KeyValueFields(_source.Resolve(record)).Value.ToArray();
                return false;
            });
        }

        return value;
    }

    /// <summary>What a record is sorted by: a number or a value, and then its position among the keys.</summary>
    internal readonly record struct Candidate(ByteString Key, long Position, long Number, byte[] Value, bool IsWhole);
}
