using System.Text;
using System.Text.Json.Serialization;
using Veche.Replica.Integrity;

namespace Veche.Replica.Tests.Integrity;

/// <summary>What a digest records for later builds and other members.</summary>
public sealed partial class StateDigestPartsTests
{
    [Fact]
    public void The_hash_functions_are_the_published_ones() =>
        Assert.Equal((0xE220A8397B1DCDAF, 0x85944171F73967E8), (StateDigest.Mix(0x9E3779B97F4A7C15), StateDigest.InOrder("foobar"u8)));

    [Theory]
    [InlineData("1F8B08")]
    [InlineData("789C")]
    [InlineData("78DA")]
    [InlineData("504B0304")]
    [InlineData("28B52FFD")]
    [InlineData("04224D18")]
    [InlineData("53514C69746520666F726D6174")]
    public void Nothing_is_recorded_of_a_container_or_of_an_exact_hash(string magic)
    {
        byte[] bytes = Convert.FromHexString(magic);
        Assert.Null(Recorded(bytes));
        Assert.NotNull(Recorded(bytes[..^1]));
        Assert.Null(Recorded(bytes[..^1], isExact: true));
    }

    [Theory]
    [InlineData("""{"b":2,"a":1,"c":null,"d":false,"e":0}""", true)]
    [InlineData("""{"a":1,"b":2,"c":true}""", false)]
    [InlineData("""{"a":2,"b":1}""", false)]
    [InlineData("""{"a":1,"c":{"b":2}}""", false)]
    public void Without_a_shape_each_value_that_is_not_empty_counts_under_its_keys(string json, bool isEqual) =>
        Assert.Equal(isEqual, Recorded("""{"a":1,"b":2}"""u8)![StateDigest.Whole] == Recorded(Encoding.UTF8.GetBytes(json))![StateDigest.Whole]);

    [Theory]
    [InlineData("""{"Stock":{"a":0}}""", """{"Stock":{"b":0}}""", false, "$state.Stock")]
    [InlineData("""{"Hidden":{"Items":[1]}}""", """{"Hidden":{"Items":[2]}}""", true, null)]
    [InlineData("""{"HiddenToo":1}""", """{"HiddenToo":2}""", false, null)]
    [InlineData("""{"Load":{"$type":"box","Items":[1,2]}}""", """{"Load":{"$type":"box","Items":[2,1]}}""", true, null)]
    [InlineData("""{"Load":{"$type":"box","Bag":{"Items":[1,2]}}}""", """{"Load":{"$type":"box","Bag":{"Items":[2,1]}}}""", true, null)]
    [InlineData("""{"Load":{"$type":"box","Items":[1]}}""", """{"Load":{"$type":"box","Items":[2]}}""", false, "$state.Load:box.Items")]
    public void Keys_count_but_neither_unshared_properties_nor_the_order_within_a_derived_type(string one, string other, bool isEqual, string? path)
    {
        Assert.Equal(isEqual, Shaped(one).Hash == Shaped(other).Hash);
        Assert.Equal(path, StateDigest.FirstDifference(Shaped(one).Parts, Shaped(other).Parts));
    }

    [Fact]
    public void At_the_limit_no_part_is_added_and_the_known_ones_still_count()
    {
        string many = string.Concat(Enumerable.Range(0, StateDigest.MaxParts + 1).Select(static i => $"\"p{i}\":1,"));
        Dictionary<string, ulong> parts = Shaped("{" + many + "\"p0\":1}").Parts;
        Assert.Equal(StateDigest.MaxParts, parts.Count);
        Assert.NotEqual(parts[".p1"], parts[".p0"]);
    }

    [Fact]
    public void The_first_difference_is_the_first_path_that_counts_and_the_root_always_does()
    {
        Dictionary<string, ulong> none = [];
        Dictionary<string, ulong> parts = new() { [".C"] = 1, [".B"] = 1, [".A"] = 1 };
        Assert.Equal("$state.B", StateDigest.FirstDifference(parts, none, static path => path != ".A"));
        parts[""] = 1;
        Assert.Equal("$state", StateDigest.FirstDifference(parts, none, static _ => false));
    }

    [Fact]
    public void A_large_state_is_hashed_while_it_is_written_and_can_be_cancelled()
    {
        using var stop = new CancellationTokenSource();
        using var digest = new StateDigest(isExact: false, JsonShape.Of(DepotFormats.Default.Depot), stop.Token);
        digest.Write(Encoding.UTF8.GetBytes("""{"Stock":{"a":1}}""".PadRight(100_000)));
        Assert.NotEmpty(digest.Parts);
        stop.Cancel();
        Assert.Throws<OperationCanceledException>(() => digest.Complete());
    }

    private static Dictionary<string, ulong>? Recorded(ReadOnlySpan<byte> saved, bool isExact = false)
    {
        using var digest = new StateDigest(isExact, shape: null, CancellationToken.None);
        digest.Write(saved);
        digest.Complete();
        return digest.Recorded;
    }

    private static (ulong Hash, Dictionary<string, ulong> Parts) Shaped(string json)
    {
        static bool IsShared(string path) => path is not (".Hidden" or ".HiddenToo");
        using var digest = new StateDigest(isExact: false, JsonShape.Of(DepotFormats.Default.Depot), CancellationToken.None, IsShared);
        digest.Write(Encoding.UTF8.GetBytes(json));
        return (digest.Complete(), digest.Parts);
    }

    private sealed record Depot(Dictionary<string, int> Stock, Bag Hidden, Load Load);

    private sealed record Bag(int[] Items);

    [JsonDerivedType(typeof(Box), "box")]
    private abstract record Load;

    private sealed record Box(int[] Items, Bag Bag) : Load;

    [JsonSerializable(typeof(Depot))]
    private sealed partial class DepotFormats : JsonSerializerContext;
}
