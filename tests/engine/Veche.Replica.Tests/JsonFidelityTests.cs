using System.Collections.Immutable;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Veche.Replica.Tests;

/// <summary>A value reaches the handler, the caller and a snapshot whole, or its type is refused at registration.</summary>
public sealed partial class JsonFidelityTests
{
    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.PositiveInfinity)]
    [InlineData(double.NegativeInfinity)]
    [InlineData(double.Epsilon)]
    [InlineData(-0.0)]
    public void Every_double_is_carried(double value) => Assert.Equal(BitConverter.DoubleToInt64Bits(value), BitConverter.DoubleToInt64Bits(Carried(value)));

    [Fact]
    public void Tuples_and_fields_are_carried()
    {
        Assert.Equal((true, 95), Carried((Ok: true, Left: 95L)));
        Assert.Equal([(1, (float.NaN, "a"))], Carried(ImmutableList.Create((1, (float.NaN, "a")))));
        Assert.Equal(7, Carried(new WithField { Amount = 7 }).Amount);
        Assert.Equal((1, 2, 3, 4, 5, 6, 7, 8), Carried((1, 2, 3, 4, 5, 6, 7, 8)));
    }

    [Fact]
    public void What_is_computed_or_kept_behind_accessors_is_no_loss()
    {
        Harmless copy = Carried(new Harmless(2) { Name = "n", Items = { 1 }, Pair = new("k", 3), Shape = new Circle(4), Large = BigInteger.Pow(10, 30) });
        Assert.Equal((2, 4, 6, "n", 1, 3), (copy.Amount, copy.Twice, copy.Thrice, copy.Name, copy.Items.Single(), copy.Pair!.Value.Value));
        Assert.Equal((new Circle(4), BigInteger.Pow(10, 30)), (copy.Shape, copy.Large));
        Assert.Equal(5, Carried(new Included { Amount = 5 }).Amount);
    }

    [Fact]
    public void A_type_that_would_lose_a_member_is_refused_with_its_path()
    {
        AssertRefused<PrivateSetter>("PrivateSetter.Amount would be dropped");
        AssertRefused<GetterOnlyList>("GetterOnlyList.Items would be dropped");
        AssertRefused<TwoConstructors>("TwoConstructors.Amount would be dropped");
        AssertRefused<ReadOnlyStruct>("ReadOnlyStruct.Amount would be dropped");
        AssertRefused<PrivateField>("PrivateField._cents would be dropped");
        AssertRefused<InternalProperty>("InternalProperty.Amount would be dropped");
        AssertRefused<Stamped>("Stamped.Id would be dropped");
        AssertRefused<Inherits>("Inherits.Amount would be dropped");
        AssertRefused<Nested>("Nested.ByName[].Item2.Amount would be dropped");
        AssertRefused<ReadOnlyStruct?>(".Amount would be dropped");
        AssertRefused<BigInteger>("BigInteger._");
        AssertRefused<ImmutableStack<int>>("reverse order");
        AssertRefused<IComparable>("[JsonDerivedType]");
    }

    private static void AssertRefused<T>(string text) =>
        Assert.Contains(text, Assert.Throws<InvalidOperationException>(() => new Keeper<T>(default!)).Message, StringComparison.Ordinal);

    /// <summary>Takes the value through a command, a snapshot and a result.</summary>
    private static T Carried<T>(T value)
    {
        Keeper<T> first = new(value), second = new(value);
        Run(first, value, index: 1);
        using var snapshot = new MemoryStream();
        using (IStateImage image = first.Capture())
        {
            image.WriteTo(snapshot);
        }

        snapshot.Position = 0;
        second.Restore(snapshot, first.Applied);
        return Run(second, value, index: 2);
    }

    private static T Run<T>(Keeper<T> machine, T value, long index)
    {
        var command = new Keep<T>(value);
        CommandBuffer encoded = machine.Encode(command, new RequestId(RequestId.SessionAt(index, 1)));
        return machine.Decode(command, (CommandOutcome)TypedStateMachineTests.Apply(machine, encoded.Memory)!);
    }

    internal sealed record Keep<T>(T Value) : ICommand<T>;

    internal sealed record Harmless(int Amount)
    {
        [JsonIgnore]
        private string? _text;
        private string _stored = string.Empty;

        public int Twice => 2 * Amount;

        public int Thrice { get; } = 3 * Amount;

        public string Name { get => _stored; set => _stored = value; }

        public List<int> Items { get; init; } = [];

        public KeyValuePair<string, int>? Pair { get; init; }

        public Shape? Shape { get; init; }

        [JsonConverter(typeof(AsText))]
        public BigInteger Large { get; init; }

        public override string ToString() => _text ??= Name;
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    internal abstract record Shape;

    internal sealed record Circle(int Radius) : Shape;

    internal sealed record Stamped(int Amount)
    {
        public Guid Id { get; } = Guid.NewGuid();
    }

    internal sealed record Nested(Dictionary<string, (int, PrivateSetter)> ByName);

    internal readonly struct ReadOnlyStruct(int amount)
    {
        public int Amount { get; } = amount;
    }

    internal sealed class WithField
    {
        public int Amount;
    }

    internal sealed class Included
    {
        [JsonInclude]
        internal int Amount { get; set; }
    }

    internal class PrivateSetter
    {
        public int Amount { get; private set; }
    }

    internal sealed class Inherits : PrivateSetter;

    internal sealed class GetterOnlyList
    {
        public List<int> Items { get; } = [];
    }

    internal sealed class TwoConstructors()
    {
        public TwoConstructors(int amount)
            : this() => Amount = amount;

        public int Amount { get; }
    }

    internal sealed class PrivateField
    {
        private long _cents;

        public long Cents => _cents;

        public void Add(long cents) => _cents += cents;
    }

    internal sealed class InternalProperty
    {
        internal int Amount { get; set; }
    }

    internal sealed class AsText : JsonConverter<BigInteger>
    {
        public override BigInteger Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => BigInteger.Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, BigInteger value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
    }

    /// <summary>Answers with the value that it held before.</summary>
    private sealed class Keeper<T> : ImmutableStateMachine<T>
    {
        public Keeper(T initial)
            : base(initial, KeptFormats.Default) => Handle<Keep<T>, T>("keep", keep =>
            {
                T before = State;
                State = keep.Value;
                return before;
            });
    }

    [JsonSerializable(typeof(Keep<double>))]
    [JsonSerializable(typeof(Keep<(bool, long)>))]
    [JsonSerializable(typeof(Keep<ImmutableList<(int, (float, string))>>))]
    [JsonSerializable(typeof(Keep<(int, int, int, int, int, int, int, int)>))]
    [JsonSerializable(typeof(Keep<WithField>))]
    [JsonSerializable(typeof(Keep<Harmless>))]
    [JsonSerializable(typeof(Keep<Included>))]
    [JsonSerializable(typeof(Stamped))]
    [JsonSerializable(typeof(PrivateSetter))]
    [JsonSerializable(typeof(GetterOnlyList))]
    [JsonSerializable(typeof(TwoConstructors))]
    [JsonSerializable(typeof(ReadOnlyStruct?))]
    [JsonSerializable(typeof(PrivateField))]
    [JsonSerializable(typeof(InternalProperty))]
    [JsonSerializable(typeof(Inherits))]
    [JsonSerializable(typeof(Nested))]
    [JsonSerializable(typeof(BigInteger))]
    [JsonSerializable(typeof(ImmutableStack<int>))]
    [JsonSerializable(typeof(IComparable))]
    private sealed partial class KeptFormats : JsonSerializerContext;
}
