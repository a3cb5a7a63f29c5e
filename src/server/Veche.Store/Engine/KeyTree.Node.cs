namespace Veche.Store.Engine;

/// <summary>What a tree is made of.</summary>
internal sealed partial class KeyTree
{
    /// <summary>A leaf has values, any other node children; each child with its first key.</summary>
    internal sealed class Node(object mark, bool isLeaf)
    {
        public object Mark => mark;

        public bool IsLeaf => Values is not null;

        public byte[][] Keys { get; } = new byte[Fanout][];

        public byte[][]? Values { get; } = isLeaf ? new byte[Fanout][] : null;

        public Node[]? Children { get; } = isLeaf ? null : new Node[Fanout];

        public int Count { get; private set; }

        /// <summary>The place of a key, or the complement of where it would be.</summary>
        public int Find(ReadOnlySpan<byte> key)
        {
            int low = 0;
            int high = Count - 1;
            while (low <= high)
            {
                int middle = (low + high) >>> 1;
                int order = Keys[middle].AsSpan().SequenceCompareTo(key);
                if (order == 0)
                {
                    return middle;
                }

                if (order < 0)
                {
                    low = middle + 1;
                }
                else
                {
                    high = middle - 1;
                }
            }

            return ~low;
        }

        public int ChildFor(ReadOnlySpan<byte> key)
        {
            int place = Find(key);
            return place >= 0 ? place : Math.Max(0, ~place - 1);
        }

        public void Insert(int place, byte[] key, byte[]? value, Node? child)
        {
            Open(Keys, place);
            Keys[place] = key;
            if (Values is not null)
            {
                Open(Values, place);
                Values[place] = value!;
            }
            else
            {
                Open(Children!, place);
                Children![place] = child!;
            }

            Count++;
        }

        public void RemoveAt(int place)
        {
            Count--;
            Close(Keys, place);
            if (Values is not null)
            {
                Close(Values, place);
            }
            else
            {
                Close(Children!, place);
            }
        }

        /// <summary>Moves what is from a place on into a new node.</summary>
        public Node Split(object owner, int from)
        {
            var sibling = new Node(owner, IsLeaf) { Count = Count - from };
            Move(Keys, sibling.Keys, from);
            if (Values is not null)
            {
                Move(Values, sibling.Values!, from);
            }
            else
            {
                Move(Children!, sibling.Children!, from);
            }

            Count = from;
            return sibling;
        }

        public Node Clone(object owner)
        {
            var clone = new Node(owner, IsLeaf) { Count = Count };
            Keys.AsSpan(0, Count).CopyTo(clone.Keys);
            if (Values is not null)
            {
                Values.AsSpan(0, Count).CopyTo(clone.Values);
            }
            else
            {
                Children.AsSpan(0, Count).CopyTo(clone.Children);
            }

            return clone;
        }

        private void Open<T>(T[] array, int place) => Array.Copy(array, place, array, place + 1, Count - place);

        private void Close<T>(T[] array, int place)
        {
            Array.Copy(array, place + 1, array, place, Count - place);
            array[Count] = default!;
        }

        private void Move<T>(T[] from, T[] to, int place)
        {
            Array.Copy(from, place, to, 0, Count - place);
            Array.Clear(from, place, Count - place);
        }
    }
}
