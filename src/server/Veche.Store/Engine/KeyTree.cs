namespace Veche.Store.Engine;

/// <summary>
/// A B+ tree of bytes to bytes whose copies cost nothing: a copy shares all nodes, and whichever of the two changes a shared node first makes its
/// own. Nodes that nobody shares are changed in place. Not safe for concurrent changes; a copy that is not changed may be read by anybody.
/// </summary>
internal sealed partial class KeyTree
{
    private const int Fanout = 32;

    /// <summary>More than there can be levels: each but the last has been full.</summary>
    private const int MaxLevels = 16;

    private Node _root;

    /// <summary>Who may change a node in place: the tree whose mark it bears. A node is a tree's own only together with all above it.</summary>
    private object _mark = new();

    /// <summary>The way to the leaf that is being changed.</summary>
    private Step[]? _path;
    private int _depth;

    public KeyTree() => _root = new Node(_mark, isLeaf: true);

    private KeyTree(Node root, long bytes)
    {
        _root = root;
        Bytes = bytes;
    }

    /// <summary>Bytes of all keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>The same keys and values, to be changed or kept without regard to this one.</summary>
    public KeyTree Copy()
    {
        // From now on no node is this tree's alone.
        _mark = new object();
        return new KeyTree(_root, Bytes);
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        Node node = _root;
        while (!node.IsLeaf)
        {
            node = node.Children![node.ChildFor(key)];
        }

        int place = node.Find(key);
        return place >= 0 ? node.Values![place] : null;
    }

    /// <summary>Sets a key. The value belongs to the tree from now on; the key is copied when it is new.</summary>
    public void Set(ReadOnlySpan<byte> key, byte[] value)
    {
        if (SetNearby(key, value))
        {
            return;
        }

        Node leaf = Own(Descend(key, out byte[]? end));
        int place = leaf.Find(key);
        if (place >= 0)
        {
            Replace(leaf, place, value);
            Remember(key, leaf, place, end);
            return;
        }

        bool isSplit = leaf.Count == Fanout;
        Insert(leaf, ~place, key, value);
        if (!isSplit)
        {
            Remember(key, leaf, ~place, end);
        }
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (RemoveNearby(key))
        {
            return;
        }

        Node leaf = Descend(key, out byte[]? end);
        int place = leaf.Find(key);
        if (place < 0)
        {
            return;
        }

        leaf = Own(leaf);
        RemoveAt(leaf, place);
        Remember(key, leaf, Math.Max(0, place - 1), end);
        Node node = leaf;
        int level = _depth - 1;
        for (; level >= 0 && node.Count == 0; level--)
        {
            (node, place) = (_path![level].Node, _path[level].Place);
            node.RemoveAt(place);
        }

        if (place == 0 && node.Count > 0)
        {
            FirstKeyChanged(level, node.Keys[0]);
        }

        while (!_root.IsLeaf && _root.Count <= 1)
        {
            _root = _root.Count == 1 ? _root.Children![0] : new Node(_mark, isLeaf: true);
        }
    }

    private void Replace(Node leaf, int place, byte[] value)
    {
        Bytes += value.Length - leaf.Values![place].Length;
        leaf.Values[place] = value;
    }

    private void RemoveAt(Node leaf, int place)
    {
        Bytes -= leaf.Keys[place].Length + leaf.Values![place].Length;
        leaf.RemoveAt(place);
    }

    private void Insert(Node leaf, int place, ReadOnlySpan<byte> key, byte[] value)
    {
        Bytes += key.Length + value.Length;
        Node? sibling = Insert(leaf, place, key.ToArray(), value, null);
        if (place == 0)
        {
            FirstKeyChanged(_depth - 1, leaf.Keys[0]);
        }

        for (int level = _depth - 1; sibling is not null && level >= 0; level--)
        {
            sibling = Insert(_path![level].Node, _path[level].Place + 1, sibling.Keys[0], null, sibling);
        }

        if (sibling is not null)
        {
            var root = new Node(_mark, isLeaf: false);
            root.Insert(0, _root.Keys[0], null, _root);
            root.Insert(1, sibling.Keys[0], null, sibling);
            _root = root;
        }
    }

    private Node? Insert(Node node, int place, byte[] key, byte[]? value, Node? child)
    {
        if (node.Count < Fanout)
        {
            node.Insert(place, key, value, child);
            return null;
        }

        // Keys that come in order, as revisions do, leave full nodes behind.
        Node sibling = node.Split(_mark, place == Fanout ? Fanout - 1 : Fanout / 2);
        ForgetPlaces();
        if (place <= node.Count)
        {
            node.Insert(place, key, value, child);
        }
        else
        {
            sibling.Insert(place - node.Count, key, value, child);
        }

        return sibling;
    }

    /// <summary>The leaf where a key is, or would be. Leaves the way there behind, and the first key that lies behind the leaf, if one does.</summary>
    private Node Descend(ReadOnlySpan<byte> key, out byte[]? end)
    {
        Step[] path = _path ??= new Step[MaxLevels];
        int depth = 0;
        end = null;
        Node node = _root;
        while (!node.IsLeaf)
        {
            int at = node.ChildFor(key);
            if (at + 1 < node.Count)
            {
                end = node.Keys[at + 1];
            }

            path[depth++] = new Step(node, at);
            node = node.Children![at];
        }

        _depth = depth;
        return node;
    }

    /// <summary>Makes the leaf at the end of the way, and all on the way, this tree's own.</summary>
    private Node Own(Node leaf)
    {
        if (IsOwn(leaf))
        {
            return leaf;
        }

        for (int level = 0; level < _depth; level++)
        {
            Step step = _path![level];
            if (!IsOwn(step.Node))
            {
                _path[level] = step with { Node = PutOwn(level, step.Node) };
            }
        }

        return PutOwn(_depth, leaf);
    }

    /// <summary>Puts a clone in the place of a node at a level of the way; those above are this tree's own.</summary>
    private Node PutOwn(int level, Node node)
    {
        Node own = node.Clone(_mark);
        if (level == 0)
        {
            _root = own;
        }
        else
        {
            _path![level - 1].Node.Children![_path[level - 1].Place] = own;
        }

        return own;
    }

    /// <summary>The first key below the way's step at a level is another one.</summary>
    private void FirstKeyChanged(int level, byte[] key)
    {
        for (; level >= 0; level--)
        {
            (Node node, int place) = _path![level];
            node.Keys[place] = key;
            if (place > 0)
            {
                return;
            }
        }
    }

    private bool IsOwn(Node node) => ReferenceEquals(node.Mark, _mark);

    /// <summary>A node on the way to a leaf, and which of its children is next.</summary>
    private readonly record struct Step(Node Node, int Place);
}
