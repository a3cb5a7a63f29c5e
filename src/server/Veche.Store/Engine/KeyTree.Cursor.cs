namespace Veche.Store.Engine;

/// <summary>Walking over a tree.</summary>
internal sealed partial class KeyTree
{
    /// <summary>A place in a tree that is not changed meanwhile.</summary>
    internal struct Cursor(KeyTree tree)
    {
        private readonly KeyTree _tree = tree;
        private Node? _leaf;
        private int _place;

        public readonly bool IsValid => _leaf is not null;

        public readonly ReadOnlySpan<byte> Key => _leaf!.Keys[_place];

        public readonly ReadOnlySpan<byte> Value => _leaf!.Values![_place];

        public void Seek(ReadOnlySpan<byte> key)
        {
            int found = Descend(key);
            _place = found >= 0 ? found : ~found;
            if (_place >= _leaf!.Count)
            {
                Climb();
            }
        }

        public void SeekForPrevious(ReadOnlySpan<byte> key)
        {
            // A leaf is chosen by its first key, so what is not after the key is in the leaf itself, unless nothing is.
            int found = Descend(key);
            _place = found >= 0 ? found : ~found - 1;
            if (_place < 0)
            {
                _leaf = null;
            }
        }

        public void Next()
        {
            if (++_place >= _leaf!.Count)
            {
                Climb();
            }
        }

        private int Descend(ReadOnlySpan<byte> key)
        {
            Node node = _tree._root;
            while (!node.IsLeaf)
            {
                node = node.Children![node.ChildFor(key)];
            }

            _leaf = node;
            return node.Find(key);
        }

        /// <summary>To the first key of the next leaf, if there is one. The way there is looked for once more, which costs less than to remember it for every walk.</summary>
        private void Climb()
        {
            Node? fork = null;
            int way = 0;
            if (_leaf!.Count > 0)
            {
                ReadOnlySpan<byte> last = _leaf.Keys[_leaf.Count - 1];
                Node node = _tree._root;
                while (!node.IsLeaf)
                {
                    int at = node.ChildFor(last);
                    if (at + 1 < node.Count)
                    {
                        fork = node;
                        way = at + 1;
                    }

                    node = node.Children![at];
                }
            }

            _leaf = fork?.Children![way];
            while (_leaf is { IsLeaf: false })
            {
                _leaf = _leaf.Children![0];
            }

            _place = 0;
        }
    }
}
