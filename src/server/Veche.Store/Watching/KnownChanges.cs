using Google.Protobuf;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>Where a change is in the history.</summary>
internal readonly record struct ChangePlace(Revision At, bool IsDeletion);

/// <summary>All changes of a range from one place in the history up to another, in order.</summary>
internal sealed record FoundChanges(Revision From, Revision Until, List<ChangePlace> Places);

/// <summary>The last expensive search of each range, so that watches that resume together share it. Bounded. Safe to use from several threads.</summary>
internal sealed class KnownChanges
{
    private const int MaxRanges = 64;
    private const int MaxKeyBytes = 4 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<(ByteString Key, ByteString? End), FoundChanges> _found = [];

    public FoundChanges? Find(KeyRange range, Revision from)
    {
        lock (_lock)
        {
            return _found.TryGetValue((range.Key, range.End), out FoundChanges? found) && found.From.CompareTo(from) <= 0 && from.CompareTo(found.Until) < 0
                ? found
                : null;
        }
    }

    public void Remember(KeyRange range, FoundChanges found)
    {
        if (range.Key.Length > MaxKeyBytes || range.End?.Length > MaxKeyBytes)
        {
            return;
        }

        lock (_lock)
        {
            if (_found.Count == MaxRanges)
            {
                _found.Clear();
            }

            _found[(range.Key, range.End)] = found;
        }
    }
}
