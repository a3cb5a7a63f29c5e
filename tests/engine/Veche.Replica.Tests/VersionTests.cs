using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>What new code may propose before all members have it, and what old code does with the rest.</summary>
public sealed partial class VersionTests
{
    private static readonly RequestId Id = new(RequestId.SessionAt(1, 0));

    private static readonly Dictionary<string, Order> Orders = new()
    {
        ["order.Lines[].Gift"] = new([new Line("a"), new Line("b", Gift: true)]),
        ["order.Lines[].Speed=Express"] = new([new Line("a", Speed: Speed.Express)]),
        ["order.Payment:voucher"] = new([], new Voucher("x")),
        ["order.Payment:card.Installments"] = new([], new Card("x", Installments: 0)),
        ["order.Notes[].Gift"] = new([], Notes: new() { ["k"] = new Line("a", Gift: true) }),
        ["order.Lines[].Fees[Express]"] = new([new Line("a", Fees: new() { [Speed.Standard] = 1, [Speed.Express] = 2 })]),
        ["order.Lines[].Counts[Cooled]"] = new([new Line("a", Counts: new() { [Care.Fragile | Care.Cooled] = 1 })]),
        ["order.Lines[].Care=2"] = new([new Line("a", Care: Care.Fragile | Care.Cooled)]),
        ["order.Lines[].Label=Cooled"] = new([new Line("a", Label: Label.Fragile | Label.Cooled)]),
        ["order.Priority"] = new([], Parent: new Order([], Priority: 2)),
    };

    [JsonConverter(typeof(JsonStringEnumConverter<Speed>))]
    private enum Speed
    {
        Standard,
        Express,
    }

    [Flags]
    private enum Care
    {
        Fragile = 1,
        Cooled = 2,
    }

    [Flags, JsonConverter(typeof(JsonStringEnumConverter<Label>))]
    private enum Label
    {
        Fragile = 1,
        Cooled = 2,
    }

    public static TheoryData<string> NewNames => [.. Orders.Keys];

    [Theory]
    [MemberData(nameof(NewNames))]
    public void A_command_that_needs_something_new_is_refused_until_that_is_active(string name)
    {
        Order order = Orders[name];
        var shop = new Shop();
        Assert.Contains(name, shop.Own.Names);
        Activate(shop, new Capabilities(1, shop.Own.Names.Remove(name)));
        Assert.Contains($"'{name}'", Assert.Throws<NotActiveException>(() => shop.Encode(order, Id)).Message, StringComparison.Ordinal);

        // One that does not need it is proposed without it.
        var plain = new Order([new Line("a")], new Card("x"), new() { ["k"] = new Line("b") }, new Order([]));
        Assert.Equal(Json(plain), Apply(shop, shop.Encode(plain, Id)));

        Activate(shop, shop.Own);
        Assert.Equal(Json(order), Apply(shop, shop.Encode(order, Id with { Sequence = 1 })));
    }

    [Fact]
    public void Keys_are_not_held_back_beside_a_member_that_names_none()
    {
        var shop = new Shop();
        Activate(shop, new Capabilities(1, shop.Own.Names.Except(["order.Lines[].Fees[Standard]", "order.Lines[].Fees[Express]"])));
        Order order = Orders["order.Lines[].Fees[Express]"];
        Assert.Equal(Json(order), Apply(shop, shop.Encode(order, Id)));
    }

    [Fact]
    public void A_property_that_is_not_active_is_not_in_the_log()
    {
        var shop = new Shop();
        Activate(shop, new Capabilities(1, shop.Own.Names.Remove("order.Priority")));
        Assert.DoesNotContain("Priority", Encoding.UTF8.GetString(shop.Encode(new Order([], Parent: new Order([])), Id).Span), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_property_stops_the_member()
    {
        CommandBuffer command = CommandEnvelope.Write(Id, new ResultRetention(), "order"u8, """{"Lines":[{"Sku":"a","Discount":5}]}"""u8);
        Assert.Contains("Discount", Assert.Throws<StateMachineFailedException>(() => Apply(new Shop(), command)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_snapshot_carries_what_is_active_and_code_that_lacks_it_keeps_its_own_state()
    {
        var shop = new Shop(version: 2);
        Activate(shop, shop.Own);
        Assert.Equal(2, Restored(shop, new Shop(version: 3)).ActiveVersion);

        var old = new Shop();
        Assert.Contains("lacks version 2", Assert.Throws<InvalidDataException>(() => Restored(shop, old)).Message, StringComparison.Ordinal);
        Assert.Equal((1, LogPosition.Zero), (old.ActiveVersion, old.Applied));
    }

    [Fact]
    public void A_late_activation_takes_nothing_back_and_only_a_later_version_drops_names()
    {
        var active = new Capabilities(2, ["a", "b"]);
        Assert.Equal(["a", "b", "c"], active.After(new Capabilities(2, ["c"])).Names);
        Assert.Same(active, active.After(new Capabilities(1, ["c"])));
        Assert.Equal(["a"], active.After(new Capabilities(3, ["a"])).Names);
    }

    [Fact]
    public void String_keys_are_dropped_in_the_order_of_their_arrival_also_after_a_snapshot()
    {
        var shop = new Shop(limits: new ResultRetention(MaxSessions: 3));
        Assert.Throws<NotActiveException>(() => shop.Encode(new Order([]), "a"));
        Activate(shop, shop.Own);
        Assert.All(["z", "m", "a"], key => Assert.Equal(CommandStatus.Applied, Run(shop, key)));
        foreach (Shop copy in (Shop[])[Restored(shop, new Shop(limits: new ResultRetention(MaxSessions: 3))), shop])
        {
            Assert.Equal(
                [CommandStatus.Duplicate, CommandStatus.Applied, CommandStatus.Duplicate, CommandStatus.Duplicate, CommandStatus.Applied],
                ((string[])["z", "q", "m", "a", "z"]).Select(key => Run(copy, key)).ToArray());
        }

        static CommandStatus Run(Shop shop, string key) => ((CommandOutcome)TypedStateMachineTests.Apply(shop, shop.Encode(new Order([]), key).Memory)!).Status;
    }

    private static void Activate(Shop shop, Capabilities other) => TypedStateMachineTests.Apply(shop, shop.Activation([shop.Own, other])!.Value.Memory);

    private static string Apply(Shop shop, CommandBuffer command) =>
        shop.Decode(new Order([]), (CommandOutcome)TypedStateMachineTests.Apply(shop, command.Memory)!);

    private static string Json(Order order) => JsonSerializer.Serialize(order, OrderFormats.Default.Order);

    private static Shop Restored(Shop from, Shop into)
    {
        using var bytes = new MemoryStream();
        using IStateImage image = from.Capture();
        image.WriteTo(bytes);
        bytes.Position = 0;
        into.Restore(bytes, from.Applied);
        return into;
    }

    private sealed record Order(List<Line> Lines, Payment? Payment = null, Dictionary<string, Line>? Notes = null, Order? Parent = null, int Priority = 0)
        : ICommand<string>;

    private sealed record Line(
        string Sku,
        bool Gift = false,
        Speed? Speed = null,
        Dictionary<Speed, int>? Fees = null,
        Dictionary<Care, int>? Counts = null,
        Care? Care = null,
        Label? Label = null);

    [JsonDerivedType(typeof(Card), "card"), JsonDerivedType(typeof(Voucher), "voucher")]
    private abstract record Payment;

    private sealed record Card(string Number, int Installments = 1) : Payment;

    private sealed record Voucher(string Code) : Payment;

    [JsonSerializable(typeof(Order))]
    private sealed partial class OrderFormats : JsonSerializerContext;

    /// <summary>Answers with the command as its handler got it.</summary>
    private sealed class Shop : ImmutableStateMachine<int>
    {
        public Shop(int version = 1, ResultRetention? limits = null)
            : base(0, OrderFormats.Default, limits)
        {
            CodeVersion = version;
            Handle<Order, string>("order", Json);
        }

        public override int CodeVersion { get; }
    }
}
