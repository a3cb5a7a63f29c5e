using Veche.Store.Bolt;
using static Veche.Store.Tests.Backups.BackupHarness;

namespace Veche.Store.Tests.Backups;

/// <summary>The writer and the reader against pages that are spelled out as bbolt lays them out. etcd reads fields that Veche's reader skips.</summary>
public sealed class BoltFileTests
{
    private const int PageBytes = 4096;
    private const int BranchKind = 1;
    private const int LeafKind = 2;

    private static readonly byte[] Pair = Leaf(3, 0, "k", [9]);

    [Fact]
    public void A_file_has_two_meta_pages_an_empty_freelist_the_buckets_and_their_list() => Assert.Equal(
        Pages(PageBytes, Meta(0, PageBytes, 4, 5, 2), Meta(1, PageBytes, 4, 5, 1), Head(2, 0x10, 0), Pair, Leaf(4, 1, "b", Eight(3, 0))),
        FileOf(("b", Bytes("k"), [9])));

    [Fact]
    public void A_meta_page_needs_every_byte_its_magic_its_version_and_a_possible_page_size()
    {
        var meta = new BoltMeta(1 << 20, 4, 2, 5, 6);
        byte[] bytes = [.. Enumerable.Repeat((byte)0xFF, 64)];
        BoltFormat.WriteMeta(bytes, meta);
        Assert.Equal(Meta(0, 1 << 20, 4, 5, 6)[16..], bytes);
        Assert.Equal(meta, BoltFormat.TryReadMeta(bytes));
        for (int at = 0; at < bytes.Length; at++)
        {
            Assert.Null(BoltFormat.TryReadMeta(bytes.AsSpan(0, at)));
            Assert.Null(BoltFormat.TryReadMeta(With(bytes, at, (byte)~bytes[at])));
        }

        foreach ((int offset, int value) in new[] { (0, 1), (4, 1), (4, 3), (8, 511), (8, (1 << 20) + 1) })
        {
            Assert.Null(BoltFormat.TryReadMeta(WithChecksum(With(bytes[..56], offset, Four(value)))));
        }
    }

    /// <summary>A number is a leaf with so many pairs, brackets are a branch, and each plus is a page that it goes on for.</summary>
    [Theory]
    [InlineData(1, 1, 4063, "1")]
    [InlineData(1, 1, 4064, "1+")]
    [InlineData(3, 1, 2023, "(2 1)")]
    [InlineData(3, 1, 2024, "3+")]
    [InlineData(5, 800, 3200, "(1 1 1 1 1)")]
    [InlineData(5, 801, 3200, "((1 1 1) (1 1))")]
    [InlineData(9, 800, 3200, "((1 1 1 1) (1 1 1 1 1))")]
    [InlineData(8, 801, 3200, "((1 1 1) (1 1 1) (1 1))")]
    [InlineData(3, 2100, 1900, "(1 1 1)+")]
    [InlineData(8, 2100, 1900, "(((1 1)+ (1 1)+)+ ((1 1)+ (1 1)+)+)+")]
    public void Pages_are_filled_and_a_branch_has_at_least_two_children_under_their_first_keys(int count, int keyBytes, int valueBytes, string shape)
    {
        (byte[] Key, byte[] Value)[] pairs = [.. Enumerable.Range(1, count).Select(i => (Bytes(new string((char)i, keyBytes)), new byte[valueBytes]))];
        byte[] file = FileOf([.. pairs.Select(static pair => ("b", pair.Key, pair.Value))]);
        Assert.Equal(shape, Walk(file, (file.Length / PageBytes) - 2 - (shape.EndsWith('+') ? 1 : 0)).Shape);
        Assert.Equal(Hex(pairs), Read(file));
    }

    [Fact]
    public void Content_that_changes_between_the_two_passes_is_refused()
    {
        List<(string, byte[], byte[])> pairs = [("b", [1], [])];
        BoltFileWriter writer = WriterOf(pairs);
        pairs.Add(("c", [1], []));
        Assert.Throws<InvalidOperationException>(() => writer.WriteTo(Stream.Null));
    }

    [Theory]
    [InlineData(512, 1, "first")]
    [InlineData(512, 2, "first")]
    [InlineData(512, 3, "second")]
    [InlineData(1024, 3, "second")]
    [InlineData(2048, 3, "second")]
    [InlineData(4096, 3, "second")]
    [InlineData(8192, 3, "second")]
    [InlineData(16384, 3, "second")]
    [InlineData(32768, 3, "second")]
    [InlineData(65536, 3, "second")]
    public void The_newer_intact_one_of_the_first_two_pages_counts(int pageBytes, long secondTransaction, string bucket)
    {
        byte[] file = Pages(
            pageBytes, Meta(0, pageBytes, 2, 5, 2), Meta(1, pageBytes, 3, 5, secondTransaction), Leaf(2, 1, "first", []), Leaf(3, 1, "second", []),
            Meta(4, pageBytes, 0, 5, 9));
        Assert.Equal([bucket], OpenFile(file).Database.Buckets);
        Assert.Equal(["second"], OpenFile(With(file, 16, 0)).Database.Buckets);
    }

    [Fact]
    public void A_bucket_may_be_inline_empty_or_missing_and_nested_ones_are_skipped()
    {
        Assert.Equal(["6B=09"], Read(WithBucket([.. Eight(0, 0), .. Pair])));
        Assert.Empty(Read(WithBucket([.. Eight(0, 0), .. Head(0, LeafKind, 0)])));
        Assert.Empty(Read(WithBucket(Eight(3, 0), Leaf(3, 1, "nested", []))));
        Assert.Empty(Read(FileOf(("other", [1], []))));
    }

    [Fact]
    public void Nothing_is_read_beyond_the_bounds_of_a_page_or_the_file()
    {
        AssertDamaged("the bucket b has no head", WithBucket(new byte[15]));
        AssertDamaged("a page has no head", WithBucket(new byte[31]));
        AssertDamaged("a page of a tree is none", WithBucket([.. Eight(0, 0), .. Pair[..31]]));
        AssertDamaged("a page of a tree is none", WithBucket(Eight(3, 0), Head(3, 0x10, 0)));
        AssertDamaged("an element points beyond its page", WithBucket([.. Eight(0, 0), .. Pair[..^1]]));
        AssertDamaged("a tree leads to page 1", WithBucket(Eight(1, 0)));
        AssertDamaged("a tree leads to page 3", [.. WithBucket(Eight(3, 0)), .. Pages(512, Pair)]);
        AssertDamaged("page 3 is too long", WithBucket(Eight(3, 0), With(Pair, 12, Four(-1))));
        AssertDamaged("page 3 is too long", WithBucket(Eight(3, 0), With(Pair, 12, Four(1))));
        AssertDamaged("but ends before", WithBucket([])[..^1]);
        AssertDamaged("but ends before", WithBucket([])[..80]);
        AssertDamaged("does not begin like a bbolt database", WithBucket([])[..79]);
    }

    [Fact]
    public void A_page_of_gigabytes_is_refused_also_in_a_file_that_could_hold_it()
    {
        using var file = new MemoryStream([.. WithBucket(Eight(3, 0), With(Pair, 12, Four(1 << 22))), .. new byte[64 << 10]]);
        Assert.Throws<InvalidDataException>(() => new BoltFileReader(file, length: 1L << 32).Read("b"));
    }

    [Fact]
    public void A_tree_has_at_most_64_levels_of_branches()
    {
        static byte[] Chain(int branches) => WithBucket(
            Eight(3, 0), [.. Enumerable.Range(3, branches).Select(static id => (byte[])[.. Head(id, BranchKind, 1), .. Eight(0, id + 1)]), Pair]);

        Assert.Equal(["6B=09"], Read(Chain(64)));
        AssertDamaged("a tree leads to page 68", Chain(65));
    }

    private static void AssertDamaged(string reason, byte[] file) =>
        Assert.EndsWith(reason, Assert.Throws<InvalidDataException>(() => Read(file)).Message, StringComparison.Ordinal);

    private static string[] Read(byte[] file) => Hex(OpenFile(file).Database.Read("b").Select(static pair => (pair.Key.ToArray(), pair.Value.ToArray())));

    private static byte[] Head(long id, int kind, int count) => [.. Eight(id), .. Four(kind | (count << 16), 0)];

    private static byte[] Leaf(long id, int flags, string key, byte[] value) =>
        [.. Head(id, LeafKind, 1), .. Four(flags, 16, key.Length, value.Length), .. Bytes(key), .. value];

    private static byte[] Meta(long id, int pageBytes, long root, long pages, long transaction) =>
        [.. Head(id, 4, 0), .. WithChecksum([0xED, 0xDA, 0x0C, 0xED, .. Four(2, pageBytes, 0), .. Eight(root, 0, 2, pages, transaction)])];

    /// <summary>FNV-1a.</summary>
    private static byte[] WithChecksum(byte[] bytes) =>
        [.. bytes, .. BitConverter.GetBytes(bytes.Aggregate(0xCBF29CE484222325, static (hash, next) => unchecked((hash ^ next) * 0x100000001B3)))];

    private static byte[] Pages(int pageBytes, params byte[][] pages) => [.. pages.SelectMany(page => With(new byte[pageBytes], 0, page))];

    /// <summary>A file with the one bucket "b". The given pages begin at 3.</summary>
    private static byte[] WithBucket(byte[] bucket, params byte[][] pages) =>
        Pages(512, [Meta(0, 512, 2, 3 + pages.Length, 1), [], Leaf(2, 1, "b", bucket), .. pages]);

    private static (string Shape, byte[] FirstKey) Walk(byte[] file, long id)
    {
        byte[] KeyOf(int element, int field) =>
            file.AsSpan(element + BitConverter.ToInt32(file, element + field), BitConverter.ToInt32(file, element + field + 4)).ToArray();

        int page = (int)id * PageBytes;
        Assert.Equal(id, BitConverter.ToInt64(file, page));
        int count = BitConverter.ToUInt16(file, page + 10);
        string overflow = new('+', BitConverter.ToInt32(file, page + 12));
        if (file[page + 8] == LeafKind)
        {
            return ($"{count}{overflow}", KeyOf(page + 16, 4));
        }

        List<string> children = [];
        for (int element = page + 16; children.Count < count; element += 16)
        {
            (string shape, byte[] firstKey) = Walk(file, BitConverter.ToInt64(file, element + 8));
            Assert.Equal(firstKey, KeyOf(element, 0));
            children.Add(shape);
        }

        return ($"({string.Join(' ', children)}){overflow}", KeyOf(page + 16, 0));
    }
}
