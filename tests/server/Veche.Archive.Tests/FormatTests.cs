using System.Buffers.Binary;
using System.Security.Cryptography;
using Veche.Raft;

namespace Veche.Archive.Tests;

public sealed class FormatTests
{
    private static readonly byte[] Nonce = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
    private static readonly ArchiveKey Key = new(Enumerable.Range(0, 32).Select(static i => (byte)i).ToArray());
    private static readonly ArchiveKey OtherKey = new(new byte[32]);

    [Fact]
    public void Entries_and_their_times_are_read_back()
    {
        Entry[] entries =
        [
            new(4, 2, EntryKind.NoOp, default),
            new(5, 2, EntryKind.Command, "five"u8.ToArray()),
            new(6, 3, EntryKind.Configuration, "six"u8.ToArray())
        ];
        TimeMark[] marks = [new(4, 1000), new(6, 1100)];
        byte[] bytes = SegmentFormat.Encode(entries, marks);
        (IReadOnlyList<Entry> found, IReadOnlyList<TimeMark> times) = SegmentFormat.Decode(Names.Segment(4, 6, term: 3), bytes);
        Assert.Equal(
            entries.Select(static entry => (entry.Position, entry.Kind, Convert.ToHexString(entry.Data.Span))),
            found.Select(static entry => (entry.Position, entry.Kind, Convert.ToHexString(entry.Data.Span))));
        Assert.Equal(marks, times);
        Assert.Throws<InvalidDataException>(() => SegmentFormat.Decode(Names.Segment(4, 7, term: 3), bytes));
        Assert.Throws<InvalidDataException>(() => SegmentFormat.Decode(Names.Segment(3, 6, term: 3), bytes));
        for (int length = 0; length < bytes.Length; length++)
        {
            Assert.Throws<InvalidDataException>(() => SegmentFormat.Decode(Names.Segment(4, 6, term: 3), bytes.AsMemory(0, length)));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_object_is_read_back_and_any_changed_byte_is_noticed(bool isEncrypted)
    {
        ArchiveKey? key = isEncrypted ? Key : null;
        ArchiveKey[] keys = [OtherKey, Key];
        byte[] content = [.. Enumerable.Repeat("all of a sudden "u8.ToArray(), 20).SelectMany(static bytes => bytes)];
        ArchiveName name = Names.Segment(1, 2);
        byte[] bytes = ObjectFormat.Encode(name, content, key, Nonce);
        Assert.Equal(content, ObjectFormat.Decode(name, bytes, keys));
        Assert.True(bytes.Length < content.Length);
        Assert.Contains(
            "another object",
            Assert.Throws<InvalidDataException>(() => ObjectFormat.Decode(Names.Segment(1, 3), bytes, keys)).Message,
            StringComparison.Ordinal);
        for (int at = 0; at < bytes.Length; at++)
        {
            byte[] changed = [.. bytes];
            changed[at] ^= 0x10;
            Assert.Throws<InvalidDataException>(() => ObjectFormat.Decode(name, changed, keys));
            Assert.Throws<InvalidDataException>(() => ObjectFormat.Decode(name, bytes.AsSpan(0, at), keys));
        }
    }

    [Fact]
    public void A_missing_or_wrong_key_is_named()
    {
        ArchiveName name = Names.Segment(1, 2);
        byte[] bytes = ObjectFormat.Encode(name, "secret"u8, Key, Nonce);
        Assert.Contains(
            $"is encrypted with the key {Key.Id:x16}, and no key was given",
            Assert.Throws<ArchiveKeyException>(() => ObjectFormat.Decode(name, bytes, [])).Message,
            StringComparison.Ordinal);
        Assert.Contains(
            $"and what was given is {OtherKey.Id:x16}",
            Assert.Throws<ArchiveKeyException>(() => ObjectFormat.Decode(name, bytes, [OtherKey])).Message,
            StringComparison.Ordinal);

        // What was not encrypted needs none.
        Assert.Equal("plain"u8.ToArray(), ObjectFormat.Decode(name, ObjectFormat.Encode(name, "plain"u8, null, Nonce), [Key]));
    }

    [Fact]
    public void A_key_has_32_bytes_and_an_id_that_older_objects_know_it_by()
    {
        Assert.Throws<ArgumentException>(static () => new ArchiveKey(new byte[31]));
        Assert.Throws<ArgumentException>(static () => new ArchiveKey(new byte[33]));
        Assert.Equal(0xA4EF04CF618EFD0CUL, OtherKey.Id);
        byte[] bytes = ObjectFormat.Encode(Names.Segment(1, 2), "secret"u8, OtherKey, Nonce);
        Assert.Equal([.. "vechearc"u8, 1, 0, 0, 0, .. BitConverter.GetBytes(OtherKey.Id), .. Nonce], bytes[..32]);
        Assert.Equal("secret"u8.ToArray(), ObjectFormat.Decode(Names.Segment(1, 2), bytes, [new ArchiveKey(new byte[32])]));
    }

    /// <summary>The name's length is at 32. With this name, the content's length is at 167 and the body's at 171.</summary>
    [Theory]
    [InlineData(0, 0, false, "no object of an archive")]
    [InlineData(8, 2, false, "has format version 2")]
    [InlineData(32, -1, false, "another object")]
    [InlineData(32, 1024, false, "another object")]
    [InlineData(32, int.MaxValue, false, "another object")]
    [InlineData(167, -1, false, "lengths make no sense")]
    [InlineData(167, ObjectFormat.MaxContentBytes + 1, false, "lengths make no sense")]
    [InlineData(171, 1, false, "lengths make no sense")]
    [InlineData(167, 5, false, "cannot be decompressed")]
    [InlineData(167, 7, false, "cannot be decompressed")]
    [InlineData(167, 5, true, "changed after it had been encrypted")]
    [InlineData(175, 0, true, "changed after it had been encrypted")]
    public void A_wrong_field_is_named_although_the_checksum_is_right(int offset, int value, bool isEncrypted, string reason)
    {
        byte[] bytes = ObjectFormat.Encode(Names.Segment(1, 2), "secret"u8, isEncrypted ? Key : null, Nonce);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(offset), value);
        Assert.Contains(reason, RefusalWithChecksum(bytes[..^32]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(43, "no object of an archive")]
    [InlineData(44, "another object")]
    [InlineData(174, "another object")]
    [InlineData(175, "lengths make no sense")]
    public void An_object_that_ends_before_its_body_is_refused_although_the_checksum_is_right(int length, string reason) =>
        Assert.Contains(reason, RefusalWithChecksum(ObjectFormat.Encode(Names.Segment(1, 2), "plain"u8, null, Nonce)[..length]), StringComparison.Ordinal);

    [Theory]
    [InlineData(new long[0], "does not end where")]
    [InlineData(new long[] { 4, 4, 6 }, "entry 5 should be where 4 is")]
    public void A_segment_has_each_entry_of_its_name(long[] indexes, string reason)
    {
        byte[] bytes = SegmentFormat.Encode([.. indexes.Select(static index => new Entry(index, 1, EntryKind.NoOp, default))], []);
        Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => SegmentFormat.Decode(Names.Segment(4, 6), bytes)).Message, StringComparison.Ordinal);
    }

    private static string RefusalWithChecksum(byte[] bytes) =>
        Assert.Throws<InvalidDataException>(() => ObjectFormat.Decode(Names.Segment(1, 2), [.. bytes, .. SHA256.HashData(bytes)], [Key])).Message;
}
