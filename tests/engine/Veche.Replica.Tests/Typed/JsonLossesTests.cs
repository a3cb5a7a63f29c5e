using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

public sealed partial class JsonLossesTests
{
    [Fact]
    public void What_is_ignored_derived_populated_or_constructed_is_no_loss() =>
        Assert.All(new JsonTypeInfo[] { LossFormats.Default.Node, LossFormats.Default.Populated, LossFormats.Default.Accessed }, static type =>
            Assert.Null(JsonLosses.Find(type)));

    [Fact]
    public void Accessors_excuse_only_private_fields_and_a_constructor_only_what_cannot_be_set()
    {
        AssertBegins("WithProperty.Lost would be dropped", JsonLosses.Find(LossFormats.Default.WithProperty));
        AssertBegins("WithField.Lost would be dropped", JsonLosses.Find(LossFormats.Default.WithField));
        AssertBegins("WithoutGetter.Lost would be dropped", JsonLosses.Find(LossFormats.Default.WithoutGetter));
    }

    [Fact]
    public void A_missing_property_loses_the_initial_value_of_init_and_may_be_left_null()
    {
        static string Those(JsonTypeInfo type, Func<JsonPropertyInfo, JsonTypeInfo, bool> are) =>
            string.Join(' ', type.Properties.Where(property => are(property, type)).Select(static property => property.Name));

        Assert.Equal("Five Zero Text", Those(LossFormats.Default.Added, JsonLosses.LosesInitializer));
        Assert.Equal("Name Text", Those(LossFormats.Default.Added, JsonLosses.IsLeftNull));
        Assert.Equal("Length", Those(LossFormats.Default.Demanding, JsonLosses.LosesInitializer));
        Assert.Equal("", Those(LossFormats.Default.Demanding, JsonLosses.IsLeftNull));
    }

    [JsonDerivedType(typeof(Branch), "branch")]
    internal abstract class Node;

    internal sealed class Branch(Node? next) : Node
    {
        [JsonIgnore]
        private int _visits;

        public Node? Next { get; } = next;

        public string Label { get; } = $"before {next}";

        public bool IsLast { get; } = next is null;

        [JsonIgnore]
        public int Cached { get; set; }

        public int Visit() => ++_visits;
    }

    internal sealed class Populated
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<int> Items { get; } = [];
    }

    internal class Accessed
    {
        private int _negated;

        public int Amount { get => -_negated; set => _negated = -value; }
    }

    internal sealed class WithProperty : Accessed
    {
        internal int Lost { get; init; }
    }

    internal sealed class WithField : Accessed
    {
        public readonly List<int> Lost = [];
    }

    internal sealed class WithoutGetter
    {
        public int Lost { internal get; set; }
    }

    private sealed record Added(string Name)
    {
        public int Five { get; init; } = 5;

        public int? Zero { get; init; } = 0;

        public string Text { get; init; } = "";

        public int Number { get; init; }

        public int? NoNumber { get; init; }

        public string? NoText { get; init; }

        public string Settable { get; set; } = "";

        public string Computed => Name;
    }

    private sealed record Demanding(string Name)
    {
        public int Length { get; init; } = Name.Length;
    }

    [JsonSerializable(typeof(Node)), JsonSerializable(typeof(Populated)), JsonSerializable(typeof(Accessed)), JsonSerializable(typeof(WithProperty))]
    [JsonSerializable(typeof(WithField)), JsonSerializable(typeof(WithoutGetter)), JsonSerializable(typeof(Added)), JsonSerializable(typeof(Demanding))]
    private sealed partial class LossFormats : JsonSerializerContext;
}
