using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Watching;

namespace Veche.Store.Tests.Watching;

/// <summary>The groups of a key are found without a look at the others, in whichever order watchers come and go.</summary>
public sealed class RangeGroupsBalanceTests
{
    /// <summary>The fewest nodes that an AVL tree of each height has.</summary>
    private static readonly int[] MinNodes = [0, 1, 2, 4, 7, 12, 20, 33];

    private readonly RangeGroups _groups = new();
    private int _looks;

    [Theory]
    [InlineData(5)]
    [InlineData(12)]
    [InlineData(22)]
    public void The_tree_stays_balanced_and_complete(int ranges)
    {
        var random = new Random(ranges);
        int[] ends = [.. Enumerable.Range(1, ranges).Select(after => after + random.Next(6))];
        Dictionary<int, Watcher> there = [];
        for (int i = 0; i < 600; i++)
        {
            int key = random.Next(ranges);
            if (there.Remove(key, out Watcher? gone))
            {
                _groups.Remove(gone);
            }
            else
            {
                _groups.Add(there[key] = WatcherOf(key, ends[key]));
            }

            Assert.True(there.Keys.Where(start => start <= key && key < ends[start]).Order().SequenceEqual(Find(key)));
            Assert.True(there.Keys.All(start => MinNodes[DepthOf(start, ends[start])] <= there.Count));
        }
    }

    [Fact]
    public void A_key_is_compared_only_with_the_ranges_on_its_way()
    {
        for (int key = 0; key < 127; key++)
        {
            _groups.Add(WatcherOf(key, key + 1));
        }

        for (int key = 0; key <= 127; key++)
        {
            _looks = 0;
            Assert.Equal(key < 127 ? 1 : 0, Find(key).Count);
            Assert.InRange(_looks, 0, key < 127 ? 20 : 0);
        }
    }

    [Theory]
    [InlineData("a")]
    [InlineData("\0a")]
    public void An_open_end_is_not_taken_for_another_one(string end)
    {
        _groups.Add(new Watcher(null!, 1, B("\0"), B(end), new WatchCreateRequest(), 1));
        _groups.Add(new Watcher(null!, 2, B("\0"), B("\0"), new WatchCreateRequest(), 1));
        _groups.Remove(WatcherOf(5, 6));
        Assert.Equal([2], Find('z'));
    }

    [Fact]
    public void A_range_between_two_others_becomes_their_parent()
    {
        foreach (int first in (int[])[1, 3])
        {
            List<Watcher> watchers = [WatcherOf(first, 9), WatcherOf(4 - first, 9), WatcherOf(2, 9)];
            watchers.ForEach(_groups.Add);
            Assert.Equal((2, 1, 2), (DepthOf(1, 9), DepthOf(2, 9), DepthOf(3, 9)));
            watchers.ForEach(_groups.Remove);
        }
    }

    private List<int> Find(int key)
    {
        List<int> found = [];
        _groups.ForEach([(byte)key], found, static (watchers, into) => into.AddRange(watchers.Select(static watcher => (int)watcher.Id)));
        return found;
    }

    /// <summary>A second watcher of a range is compared with each node on the way to it, and each comparison looks at two keys.</summary>
    private int DepthOf(int key, int end)
    {
        Watcher twin = WatcherOf(key, end);
        _groups.Add(twin);
        _looks = 0;
        _groups.Remove(twin);
        return _looks / 2;
    }

    private Watcher WatcherOf(int key, int end) =>
        new(null!, key, UnsafeByteOperations.UnsafeWrap(new CountedKey(this, [(byte)key]).Memory), ByteString.CopyFrom((byte)end), new WatchCreateRequest(), 1);

    private sealed class CountedKey(RangeGroupsBalanceTests test, byte[] bytes) : MemoryManager<byte>
    {
        public override Span<byte> GetSpan()
        {
            test._looks++;
            return bytes;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
        }
    }
}
