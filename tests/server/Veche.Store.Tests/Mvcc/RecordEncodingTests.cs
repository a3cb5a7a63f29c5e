using Google.Protobuf;
using Veche.Api;
using Veche.Replica;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Mvcc;

/// <summary>The bytes of stored keys and records. Other releases read them, and members hash them.</summary>
public sealed class RecordEncodingTests
{
    private static readonly KeyValue Whole = new() { Key = B("key"), CreateRevision = 128, ModRevision = 1L << 40, Version = 3, Value = B("abc"), Lease = -5 };

    [Fact]
    public void Keys_have_their_documented_layout()
    {
        const string Two = "0000000000000002", Three = "0000000000000003";
        static byte[] Used() => [.. Enumerable.Repeat((byte)0xEE, 40)];
        static void Is(char kind, string hex, ReadOnlySpan<byte> key) => Assert.Equal($"{(int)kind:X2}{hex}", Convert.ToHexString(key));
        Is('c', "0100", KeyLayout.WriteCurrent(Used(), [1, 0]));
        Is('h', $"{Two}5F{Three}", KeyLayout.WriteHistory(Used(), new Revision(2, 3), tombstone: false));
        Is('h', $"{Two}5F{Three}74", KeyLayout.WriteHistory(Used(), new Revision(2, 3), tombstone: true));
        Is('i', $"0100FF040000{Two}{Three}", KeyLayout.WriteIndex(Used(), [1, 0, 4], new Revision(2, 3)));
        Is('i', $"010000{Two}{Three}", KeyLayout.WithRevision(KeyLayout.WriteIndex(Used(), [1], default).ToArray(), new Revision(2, 3)));
        Is('a', $"{Two}01", KeyLayout.WriteAttachment(Used(), 2, [1]));
        Is('l', Two, KeyLayout.WriteLease(Used(), 2));
        Is('p', Two, KeyLayout.MemberKey(2));
        Is('x', Two, KeyLayout.RemovedKey(2));
        Is('y', Two, KeyLayout.FragmentKey(2));
        Is('s', Two, KeyLayout.SessionKey(2));
        Is('o', Two + Three, KeyLayout.OutcomeKey(2, 3));
        Assert.Equal("0102010000", Convert.ToHexString(KeyLayout.WriteIndexValue(Used(), tombstone: true, 258)));
        Assert.Equal(258, KeyLayout.ReadIndexedLength([1, 2, 1, 0, 0]));
        Assert.Equal(KeyLayout.WriteIndex(Used(), [0, 0], default).Length, KeyLayout.MaxIndexLength(2));
    }

    [Fact]
    public void Every_field_is_read_in_place_even_behind_one_of_a_later_etcd()
    {
        Assert.Equal(Whole, Read(Whole.ToByteArray()));
        Assert.Equal(Whole, Read([9 << 3, 1, .. Whole.ToByteArray()]));
    }

    [Fact]
    public void A_record_that_is_cut_within_a_field_is_damage()
    {
        byte[] bytes = Whole.ToByteArray();
        int[] fieldEnds = [0, 5, 8, 15, 17, 22];
        for (int length = 0; length < bytes.Length; length++)
        {
            byte[] cut = bytes[..length];
            Assert.Equal(length >= fieldEnds[^1], ValueReference.To(cut, default, 1) is not null);
            if (fieldEnds.Contains(length))
            {
                Assert.Equal(KeyValue.Parser.ParseFrom(cut), Read(cut));
            }
            else
            {
                Assert.Throws<StateDamagedException>(() => Read(cut));
            }
        }

        Assert.Throws<StateDamagedException>(() => ValueReference.VersionOf(new byte[20]));
        Assert.Equal(default, ValueReference.VersionOf(new byte[21]));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(16_382)]
    [InlineData(16_383)]
    [InlineData(16_384)]
    public void A_reference_knows_everything_but_the_bytes_of_the_value(int valueBytes)
    {
        byte[] kv = new KeyValue(Whole) { Value = ByteString.CopyFrom(new byte[valueBytes]) }.ToByteArray();
        Assert.Null(ValueReference.To(kv, default, valueBytes + 1));
        byte[] reference = ValueReference.To(kv, new Revision(7, 9), valueBytes)!;
        CurrentRecord record = CurrentRecord.Read(reference);
        Assert.Equal(new KeyValue(Whole) { Value = ByteString.Empty }, record.Kv);
        Assert.Equal((kv.Length, valueBytes), (record.FullLength, record.ValueLength));
        Assert.Equal((new Revision(7, 9), Whole.ModRevision), (ValueReference.VersionOf(reference), ValueReference.ModRevisionOf(reference)));

        Assert.True(ValueReference.Matches(kv, ValueReference.Inline(reference), kv.Length));
        Assert.False(ValueReference.Matches(Whole.ToByteArray(), ValueReference.Inline(reference), kv.Length));
        kv[^1] ^= 1;
        Assert.False(ValueReference.Matches(kv, ValueReference.Inline(reference), kv.Length));
    }

    [Fact]
    public void A_value_behind_a_field_of_fixed_width_stays_in_its_record() =>
        Assert.Null(ValueReference.To([(9 << 3) | 5, 0, (5 << 3) | 2, 1, 0, .. Whole.ToByteArray()], default, 1));

    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("a", "b", false)]
    [InlineData("a", null, false)]
    [InlineData(null, "a", false)]
    [InlineData(null, null, true)]
    public void Keys_are_equal_by_their_bytes(string? left, string? right, bool areEqual) =>
        Assert.Equal(areEqual, KeyComparer.Instance.Equals(left is null ? null : B(left), right is null ? null : B(right)));

    private static KeyValue Read(byte[] record)
    {
        var fields = new KeyValueFields(record);
        return new KeyValue(fields.WithoutValue()) { Value = ByteString.CopyFrom(fields.Value) };
    }
}
