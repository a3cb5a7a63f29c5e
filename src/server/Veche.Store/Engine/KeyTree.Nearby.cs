namespace Veche.Store.Engine;

/// <summary>
/// Keys of one kind, which their first byte says, often come in order, as revisions do, or are the same again: where the last one went is looked at first, and when
/// the next belongs there too, it is not looked for from the root.
/// </summary>
internal sealed partial class KeyTree
{
    /// <summary>Kinds that are told apart; two that are not only lose what this saves.</summary>
    private const int MaxPlaces = 8;

    private Last[]? _lastPlaces;

    /// <summary>Sets a key that is where the last one of its kind went, or is the next behind it.</summary>
    private bool SetNearby(ReadOnlySpan<byte> key, byte[] value)
    {
        if (_lastPlaces is null || key.IsEmpty)
        {
            return false;
        }

        ref Last last = ref _lastPlaces[key[0] % MaxPlaces];
        if (last.Leaf is not { } leaf || !IsOwn(leaf) || last.Place >= leaf.Count)
        {
            return false;
        }

        int order = key.SequenceCompareTo(leaf.Keys[last.Place]);
        if (order == 0)
        {
            Replace(leaf, last.Place, value);
            return true;
        }

        int next = last.Place + 1;
        byte[]? end = next < leaf.Count ? leaf.Keys[next] : last.End;
        if (order < 0 || leaf.Count == Fanout || (end is not null && key.SequenceCompareTo(end) >= 0))
        {
            return false;
        }

        Bytes += key.Length + value.Length;
        leaf.Insert(next, key.ToArray(), value, null);
        last.Place = next;
        return true;
    }

    /// <summary>Removes a key that is in the leaf where the last one of its kind was, and not the first there: nothing above the leaf changes.</summary>
    private bool RemoveNearby(ReadOnlySpan<byte> key)
    {
        if (_lastPlaces is null || key.IsEmpty)
        {
            return false;
        }

        ref Last last = ref _lastPlaces[key[0] % MaxPlaces];
        if (last.Leaf is not { Count: > 0 } leaf || !IsOwn(leaf) || key.SequenceCompareTo(leaf.Keys[0]) <= 0 || (last.End is not null && key.SequenceCompareTo(last.End) >= 0))
        {
            return false;
        }

        int place = leaf.Find(key);
        if (place > 0)
        {
            RemoveAt(leaf, place);
            last.Place = place - 1;
        }

        return true;
    }

    /// <summary>Remembers where a key went.</summary>
    private void Remember(ReadOnlySpan<byte> key, Node leaf, int place, byte[]? end)
    {
        if (!key.IsEmpty)
        {
            (_lastPlaces ??= new Last[MaxPlaces])[key[0] % MaxPlaces] = new Last(leaf, place, end);
        }
    }

    /// <summary>A leaf no longer goes as far as it did.</summary>
    private void ForgetPlaces() => _lastPlaces?.AsSpan().Clear();

    /// <summary>Where a key went; counts while the leaf is this tree's own. What lies behind the leaf may since begin further on, but no nearer.</summary>
    private record struct Last(Node? Leaf, int Place, byte[]? End);
}
