using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Veche.Replica.Tests.Typed;

public sealed partial class KeyComparersTests
{
    private static readonly StringComparer AnyCase = StringComparer.OrdinalIgnoreCase;

    [Fact]
    public void A_comparer_is_named_only_when_the_initial_state_does_not_tell_it()
    {
        Tagged initial = new(new(AnyCase));
        Assert.Equal("""{"$comparers":{".Tags":"OrdinalIgnoreCase"},"Tags":[]}""", Write(initial));
        Assert.Equal("""{"$comparers":{".Tags":"Ordinal"},"Tags":[]}""", Write(new Tagged(new(StringComparer.Ordinal))));
        Assert.Equal("""{"$comparers":{".Tags":"Default"},"Tags":["a"]}""", Write(new Tagged(["a"]), initial));
        Assert.Equal("""{"Tags":[]}""", Write(initial, initial));
        Assert.Equal("""{"Tags":[]}""", Write(new Tagged([]), initial));
        Assert.Null(KeyedCollection.ComparerOf(new HashSet<string>(StringComparer.Ordinal)));
    }

    [Fact]
    public void No_comparer_is_named_where_an_earlier_version_could_not_ignore_it()
    {
        Assert.Equal("[]", Write(new SortedSet<string>(AnyCase)));
        Assert.Equal("""{"Tags":[]}""", Write(new Strict(new(AnyCase))));
    }

    [Fact]
    public void Each_type_is_read_with_the_comparer_that_its_own_snapshot_names()
    {
        KeyComparers tagged = For<Tagged>();
        foreach (StringComparer comparer in new[] { StringComparer.Ordinal, AnyCase, AnyCase })
        {
            Tagged saved = new(new(["a", new string('b', 40_000)], comparer));
            var read = (Tagged)Read(tagged, Write(saved));
            Assert.Same(comparer, read.Tags.Comparer);
            Assert.Equal(saved.Tags.ToArray(), read.Tags.ToArray());
        }

        Assert.Same(AnyCase, Copy(new Constructed(new(AnyCase))).Tags.Comparer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Elements_share_a_comparer_that_keeps_all_their_keys_and_properties_keep_their_own(bool areAlike)
    {
        Grouped read = Copy(new Grouped
        {
            Groups = [new(AnyCase), new(areAlike ? AnyCase : StringComparer.InvariantCulture)],
            Plain = ["a"],
            Counts = ImmutableDictionary.Create<string, int>(AnyCase).Add("a", 1).Add("b", 2),
        });
        Assert.Same(areAlike ? AnyCase : StringComparer.Ordinal, read.Groups[0].Comparer);
        Assert.Same(Comparer<string>.Default, read.Plain.Comparer);
        Assert.Equal((1, 2), (read.Counts["A"], read.Counts["B"]));
    }

    [Fact]
    public void A_state_with_preserved_references_is_left_to_the_serializer()
    {
        var formats = new TaggedFormats(new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve });
        var state = new Grouped { Plain = new(["a"], AnyCase) };
        var comparers = new KeyComparers(JsonShape.Of(formats.Grouped), state);
        Assert.Equal("a", Assert.Single(((Grouped)Read(comparers, JsonSerializer.Serialize(state, formats.Grouped))).Plain));
    }

    [Fact]
    public void An_interface_is_read_without_the_comparer_of_a_sorted_collection()
    {
        var state = new Grouped { Ranks = ImmutableSortedSet.Create(Comparer<int>.Create(static (one, other) => other - one), 1, 2) };
        Assert.True(((Grouped)Read(For(state), Write(state, state))).Ranks.SetEquals([1, 2]));
    }

    [Fact]
    public void A_list_of_comparers_must_end_within_a_mebibyte_and_a_set_must_be_an_array()
    {
        static string Padded(int bytes) => "{\"$comparers\":" + """{".Tags":"Ordinal"},""".PadLeft(bytes) + "\"Tags\":[]}";
        KeyComparers tagged = For<Tagged>();
        Assert.Empty(((Tagged)Read(tagged, Padded(1 << 20))).Tags);
        Assert.Throws<InvalidDataException>(() => Read(tagged, Padded((1 << 20) + 1)));
        Assert.Throws<InvalidDataException>(() => Read(tagged, Padded(0)[..20]));
        JsonNode json = JsonNode.Parse(Padded(0))!;
        json["Tags"] = new JsonObject();
        Assert.Throws<JsonException>(() => Read(tagged, json.ToJsonString()));
    }

    private static KeyComparers For<T>(T? initial = default) => new(JsonShape.Of(JsonCommandSerializer.For(TaggedFormats.Default).InfoOf<T>()), initial);

    private static T Copy<T>(T state) => (T)Read(For<T>(), Write(state));

    private static object Read(KeyComparers comparers, string json) => comparers.Read(new MemoryStream(Encoding.UTF8.GetBytes(json)), copy: null)!;

    private static string Write<T>(T state, T? initial = default)
    {
        using var bytes = new MemoryStream();
        For(initial).Write(bytes, state);
        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private sealed record Tagged(SortedSet<string> Tags);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    private sealed record Strict(SortedSet<string> Tags);

    private sealed class Constructed(SortedSet<string> tags)
    {
        public SortedSet<string> Tags { get; } = tags;
    }

    private sealed class Grouped
    {
        public List<SortedSet<string>> Groups { get; set; } = [];

        public SortedSet<string> Plain { get; set; } = [];

        public ImmutableDictionary<string, int> Counts { get; set; } = ImmutableDictionary<string, int>.Empty;

        public IImmutableSet<int> Ranks { get; set; } = [];
    }

    [JsonSerializable(typeof(Tagged)), JsonSerializable(typeof(Strict)), JsonSerializable(typeof(Constructed)), JsonSerializable(typeof(Grouped))]
    private sealed partial class TaggedFormats : JsonSerializerContext;
}
