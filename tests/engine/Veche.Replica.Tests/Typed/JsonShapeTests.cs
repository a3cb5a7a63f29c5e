using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Veche.Replica.Tests.Typed;

/// <summary>Paths, types and meanings are a stored format, so they are spelled out here.</summary>
public sealed partial class JsonShapeTests
{
    private enum Size
    {
        Small = 1,
        Large = 2,
        Huge = 3,
    }

    [Flags]
    private enum Care
    {
        Dry = 1,
        Cool = 2,
        Both = 3,
    }

    [Fact]
    public void Each_property_enum_value_and_derived_type_has_a_path_and_a_type()
    {
        JsonShape shape = ShapeOf<Parcel>();
        string[] expected =
        [
            ".Size an enum", ".Size=1 Small", ".Size=2 Large", ".Size=3 Huge", ".Care an enum", ".Care=1 Dry", ".Care=2 Cool", ".Care=3 Both",
            ".Fees Int32[an enum]", ".Next an object", ".From an object", ".From.Inner String", ".To an object", ".To.Inner String",
            ".Pay an object", ".Pay.Tip Int32", ".Pay:any a derived type", ".Pay:cash a derived type", ".Pay:cash.Tip Int32",
            ".Sender computed", ".Sender.Inner computed",
        ];
        Assert.Equal(expected, shape.Paths.Select(path => $"{path} {shape.Types[path]}"));
        Assert.Equal([".Fees[Small]", ".Fees[Large]", ".Fees[Huge]"], shape.KeyPaths);
        Assert.Equal("an object", ShapeOf<Reading>().Types[".Pair"]);
    }

    [Fact]
    public void Only_stored_sets_and_dictionaries_of_the_framework_have_comparers()
    {
        Assert.Equal(["", ".Fees"], ShapeOf<Parcel>().Shapes.Where(static shape => shape.HasKeys).Select(static shape => shape.Path).ToArray());
        Assert.True(ShapeOf<HashSet<int>>().HasKeys);
        Assert.False(ShapeOf<Reading>().HasKeys);
    }

    [Fact]
    public void Paths_and_names_end_ten_levels_down()
    {
        Assert.Equal(10, ShapeOf<Box<Box<Box<Box<Box<Box<Box<Box<Box<Box<Box<Tree>>>>>>>>>>>>().Paths.Count);
        Assert.Equal("an object[][][][][][][][][][]", ShapeOf<Box<Tree>>().Types[".Inner"]);
    }

    [Theory]
    [InlineData("""{"Size":3}""", ".Size=1", true, false)]
    [InlineData("""{"Size":9}""", ".Size=1", true, false)]
    [InlineData("""{"Care":3}""", ".Care=2", false, true)]
    [InlineData("""{"Care":1}""", ".Care=2", true, false)]
    [InlineData("""{"Care":1}""", ".Care=3", true, false)]
    [InlineData("""{"Care":1}""", ".Size", true, false)]
    [InlineData("""{"Fees":{"Huge":1}}""", ".Fees[Huge]", false, true)]
    [InlineData("""{"Pay":{"$type":"cash"}}""", ".Pay:cash", false, true)]
    [InlineData("""{"Pay":{"$type":"any","Tip":0}}""", ".Pay.Tip", true, true)]
    public void A_value_is_held_back_only_by_the_paths_that_it_uses(string json, string inactive, bool canBePruned, bool usesIt)
    {
        JsonShape shape = ShapeOf<Parcel>();
        HashSet<string> active = [.. shape.Paths.Concat(shape.KeyPaths).Except([inactive])];
        List<string> used = [];
        Assert.Equal(canBePruned, shape.Prune(JsonNode.Parse(json), active.Contains, used));
        Assert.Equal(usesIt ? inactive : null, used.SingleOrDefault());
    }

    [Fact]
    public void Meanings_tell_forms_names_defaults_and_units()
    {
        (string Subject, string? Value)[] expected =
        [
            (".Bag", "a set"), (".List", "a list"), (".List[]", "a nullable value"), (".Map", "a dictionary"), (".Distinct", null), (".Distinct[]", null),
            ("'s member Bag", "stored as Bag"), (".Pair's element Left", "in place 1"), (".Pair's element Right", "in place 3"),
            (".Pay's type Pay", "stored as any"), (".Pay's type Cash", "stored as cash"),
            (".Count's default", "5"), (".Note's default", "empty"), (".Bag's default", null),
            (".Whole", "a value whose converter reads 12 as 0"), (".Money", "a value whose converter reads 12 as 0"),
            (".Span", "a value with a converter"), (".Large", "a value with a converter"),
        ];
        Dictionary<string, string> meanings = ShapeOf<Reading>().Meanings.ToDictionary(static meaning => meaning.Subject, static meaning => meaning.Value);
        Assert.All(expected, each => Assert.Equal(each.Value, meanings.GetValueOrDefault(each.Subject)));
    }

    private static JsonShape ShapeOf<T>() => JsonShape.Of(JsonCommandSerializer.For(ParcelFormats.Default).InfoOf<T>());

    private sealed record Box<T>(T Inner);

    private sealed class Tree : List<Tree>;

    [JsonDerivedType(typeof(Pay), "any"), JsonDerivedType(typeof(Cash), "cash")]
    private record Pay(int Tip);

    private sealed record Cash(int Tip) : Pay(Tip);

    private sealed record Parcel(Size? Size, Care Care, Dictionary<Size, int> Fees, Parcel? Next, Box<string> From, Box<string> To, Pay Pay)
    {
        public Box<string> Sender => From;
    }

    private sealed record Reading(
        ConcurrentBag<int> Bag,
        List<int?> List,
        ConcurrentDictionary<string, int> Map,
        (int Left, int, int Right) Pair,
        Pay Pay,
        [property: JsonConverter(typeof(ZeroFromText<long>))] long Whole,
        [property: JsonConverter(typeof(ZeroFromText<decimal>))] decimal Money,
        [property: JsonConverter(typeof(ZeroFromText<TimeSpan>))] TimeSpan Span,
        [property: JsonConverter(typeof(Zero<System.Numerics.BigInteger>))] System.Numerics.BigInteger Large,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count = 5)
    {
        public HashSet<int> Distinct => [.. Bag];
    }

    private class Zero<T> : JsonConverter<T>
        where T : struct
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => default;

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => throw new NotSupportedException();
    }

    private sealed class ZeroFromText<T> : Zero<T>
        where T : struct
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.String ? default : throw new JsonException();
    }

    [JsonSerializable(typeof(Parcel)), JsonSerializable(typeof(Reading)), JsonSerializable(typeof(Box<Box<Box<Box<Box<Box<Box<Box<Box<Box<Box<Tree>>>>>>>>>>>))]
    private sealed partial class ParcelFormats : JsonSerializerContext;
}
