using System.Runtime.CompilerServices;
using Veche.Store.Engine;

namespace Veche.Store.Tests.Engine;

/// <summary>A tree that grows to three levels and shrinks to nothing, and the memory that its engine takes.</summary>
public sealed class KeyTreeShapeTests
{
    private const int Keys = 1200;

    /// <summary>Keys come and go in steps of so many, around the keyspace: upwards, downwards or scattered.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(Keys - 1, 1)]
    [InlineData(1, Keys - 1)]
    [InlineData(37, 491)]
    public void Each_key_has_its_neighbours_and_a_copy_keeps_what_it_had(int addStep, int removeStep)
    {
        var tree = new KeyTree();
        bool[] has = new bool[Keys];
        (KeyTree Tree, bool[] Has) copy = (tree.Copy(), [.. has]);
        for (int i = 1; i <= 2 * Keys; i++)
        {
            int number = i * (i <= Keys ? addStep : removeStep) % Keys;
            has[number] = i <= Keys;
            if (has[number])
            {
                tree.Set(Key(number), [1, 2, 3]);
                tree.Set(Key(number), [1]);
            }
            else
            {
                tree.Remove(Key(number));
            }

            var cursor = new KeyTree.Cursor(tree);
            cursor.SeekForPrevious(Key(number));
            Assert.True(Array.LastIndexOf(has, true, number) == NumberAt(cursor), $"before {number}");
            cursor.Seek(Key(number));
            Assert.True(Array.IndexOf(has, true, number) == NumberAt(cursor), $"after {number}");
            if (i % 150 == 0)
            {
                AssertHas(copy.Tree, copy.Has);
                copy = (tree.Copy(), [.. has]);
            }
        }

        AssertHas(tree, has);
    }

    [Fact]
    public void A_tree_holds_no_value_that_was_removed()
    {
        var tree = new KeyTree();
        WeakReference[] values = SetAndRemove(tree);
        GC.Collect();
        Assert.DoesNotContain(values, static value => value.IsAlive);
        GC.KeepAlive(tree);
    }

    [Fact]
    public void A_commit_copies_nodes_only_for_an_open_view_of_the_newest_state()
    {
        using var engine = new MemoryEngine();
        long Commit(byte value) => ThreadCosts.Allocated(() =>
        {
            engine.Batch.Put("k"u8, [value]);
            engine.Commit();
        });

        Commit(1);
        using IEngineView old = engine.OpenView();
        IEngineView other = engine.OpenView();
        other.Dispose();
        other.Dispose();
        long copying = Commit(2);

        // A background collection can add some kilobytes to a single count.
        long inPlace = Enumerable.Range(0, 4).Min(_ =>
        {
            engine.OpenView().Dispose();
            return Commit(3);
        });
        Assert.InRange(inPlace, 0, copying / 4);
        Assert.Equal([1], old.Get("k"u8));
    }

    [Theory]
    [InlineData(64 << 10, true)]
    [InlineData((64 << 10) + 1, false)]
    public void A_batch_keeps_its_buffer_unless_it_is_large(int bytes, bool isKept)
    {
        using var engine = new MemoryEngine();
        byte[] key = new byte[bytes];
        long allocated = ThreadCosts.AllocatedWhenWarm(() =>
        {
            engine.Batch.Delete(key);
            engine.Commit();
        });
        Assert.Equal(isKept, allocated < bytes);
    }

    [Fact]
    public void Short_values_and_a_value_that_is_put_twice_in_a_row_share_their_bytes()
    {
        using IKeyValueEngine engine = new MemoryEngine();
        engine.Batch.Put("a"u8, "12345678"u8);
        engine.Batch.Put("b"u8, "a longer value"u8);
        engine.Batch.Put("c"u8, "a longer value"u8);
        engine.Batch.Put("d"u8, "12345678"u8);
        engine.Commit();
        Assert.Same(engine.Get("a"u8), engine.Get("d"u8));
        Assert.Same(engine.Get("b"u8), engine.Get("c"u8));
    }

    [Fact]
    public void A_walk_crosses_the_root_of_a_tree_of_four_levels()
    {
        // Keys that come downwards leave half-full nodes.
        bool[] has = new bool[12_000];
        var tree = new KeyTree();
        for (int number = has.Length - 1; number >= 0; number--)
        {
            tree.Set(Key(number), [1]);
            has[number] = true;
        }

        AssertHas(tree, has);
    }

    /// <summary>Leaves the first key of each half of a node that was split.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference[] SetAndRemove(KeyTree tree)
    {
        for (int number = 32; number >= 0; number--)
        {
            tree.Set(Key(number), [1]);
        }

        int[] removed = [.. Enumerable.Range(1, 32).Where(static number => number != 17)];
        WeakReference[] values = [.. removed.Select(number => new WeakReference(tree.Get(Key(number))))];
        Array.ForEach(removed, number => tree.Remove(Key(number)));
        return values;
    }

    private static void AssertHas(KeyTree tree, bool[] has)
    {
        List<int> found = [];
        var cursor = new KeyTree.Cursor(tree);
        for (cursor.Seek([]); cursor.IsValid; cursor.Next())
        {
            found.Add(NumberAt(cursor));
        }

        Sequences.AssertEqual([.. Enumerable.Range(0, has.Length).Where(number => has[number])], found);
        Assert.Equal(found.Sum(static number => Key(number).Length + 1), tree.Bytes);
    }

    private static byte[] Key(int number) => number == 0 ? [] : [(byte)(number >> 8), (byte)number];

    private static int NumberAt(KeyTree.Cursor cursor) => !cursor.IsValid ? -1 : cursor.Key.IsEmpty ? 0 : (cursor.Key[0] << 8) + cursor.Key[1];
}
