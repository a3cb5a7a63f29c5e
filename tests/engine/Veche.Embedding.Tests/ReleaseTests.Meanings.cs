using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>A release that reads the same JSON as other values.</summary>
public sealed partial class ReleaseTests
{
    private static readonly Dictionary<string, (Func<TypedStateMachine> Old, Func<TypedStateMachine> New)> Misreadings = new()
    {
        ["$state's member Debt was stored as Debt"] = Boxes<Pair, Crossed>(new(1, 2)),
        ["$state.Value's element High was in place 2"] = Boxes<Bounds, Reversed>(new((1, 2))),
        ["$state's type Card was stored as card"] = Boxes<IPayment, ICrossedPayment>(new Cash(1)),
        ["$state.Value was a value and is a value whose converter reads 12 as 0.12"] = Boxes<One<decimal>, InCents>(new(1)),
        ["reads 12 as 0.12 and is a value whose converter reads 12 as 0.012"] = Boxes<InCents, InMills>(new(1)),
        ["$state.Value was a list and is a set"] = Boxes<One<long[]>, One<ImmutableSortedSet<long>>>(new([2, 1])),
        ["$state.Value was a nullable value and is a value"] = Boxes<One<decimal?>, One<decimal>>(new(1)),
        ["the stored values of $state.Limit"] = Boxes<Unlimited, Limited>(new()),
        ["$state.Notes is new, and would be null"] = Boxes<One<decimal>, Annotated>(new(1)),
    };

    private static readonly Dictionary<string, (Func<TypedStateMachine> Old, Func<TypedStateMachine> New)> Rewrites = new()
    {
        ["a stored name is kept"] = Boxes<Pair, Relabelled>(new(1, 2)),
        ["another kind of list"] = Boxes<One<long[]>, One<ImmutableList<long>>>(new([2, 1])),
        ["a converter that keeps the unit"] = Boxes<One<decimal>, InUnits>(new(1)),
        ["a new list with an initial value"] = Boxes<One<decimal>, Prepared>(new(1)),
    };

    [JsonDerivedType(typeof(Cash), "cash"), JsonDerivedType(typeof(Card), "card")]
    private interface IPayment;

    [JsonDerivedType(typeof(Card), "cash"), JsonDerivedType(typeof(Cash), "card")]
    private interface ICrossedPayment;

    private enum Grade
    {
        Gold,
    }

    private enum Rank
    {
        Premium,
    }

    public static TheoryData<string> EachMisreading => [.. Misreadings.Keys];

    public static TheoryData<string> EachRewrite => [.. Rewrites.Keys];

    [Theory]
    [MemberData(nameof(EachMisreading))]
    public async Task A_release_that_reads_the_same_JSON_as_other_values_does_not_start(string named)
    {
        await SaveWithAsync(Misreadings[named].Old());
        Assert.Contains(named, Assert.Throws<HostStartException>(() => Start(Misreadings[named].New())).Message, StringComparison.Ordinal);
        Start(Misreadings[named].Old());
    }

    [Theory]
    [MemberData(nameof(EachRewrite))]
    public async Task A_release_that_reads_the_same_values_starts(string name)
    {
        await SaveWithAsync(Rewrites[name].Old());
        Assert.True(Start(Rewrites[name].New()).Applied.Index > 0);
    }

    [Fact]
    public async Task A_release_that_has_renamed_a_stored_enum_key_does_not_start()
    {
        (Func<TypedStateMachine> old, Func<TypedStateMachine> next) =
            Boxes<One<ImmutableDictionary<Grade, long>>, One<ImmutableDictionary<Rank, long>>>(new(ImmutableDictionary<Grade, long>.Empty.Add(Grade.Gold, 1)));
        await SaveWithAsync(old());
        Assert.Contains("Gold", Assert.Throws<HostStartException>(() => Start(next())).Message, StringComparison.Ordinal);
        Start(old());
    }

    [Fact]
    public async Task Another_default_for_a_value_that_is_left_out_does_not_start_without_a_snapshot()
    {
        await CreditAsync(Start(new Box<Unlimited>(new())), 1);
        await _host.DisposeAsync();
        Assert.Contains("default was empty and is 5", Assert.Throws<HostStartException>(() => Start(new Box<Limited>(new()))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_migration_may_give_a_member_a_new_stored_name()
    {
        await SaveWithAsync(new Box<Pair>(new(1, 2)));
        Assert.Throws<HostStartException>(() => Start(new Box<Retyped>(null, version: 2)));
        Box<Retyped> next = Start(new Box<Retyped>(null, version: 2, migrate: static old => old with { Debt = old.WholeDebt }));
        await _host.ActivateAsync();
        Assert.Equal(2m, next.State!.Debt);
    }

    [Fact]
    public async Task A_declared_change_holds_for_a_member_that_stopped_before_it_noted_the_new_types()
    {
        static Box<One<decimal?>> Second() => new(null, version: 2, changed: "$state.Value");

        await SaveWithAsync(new Box<One<decimal>>(new(1)));
        string file = Path.Combine(_directory, "applied-types");
        byte[] types = await File.ReadAllBytesAsync(file);
        Start(Second());
        await _host.ActivateAsync();
        await _host.StopAsync();
        await File.WriteAllBytesAsync(file, types);
        Assert.Equal(1, Start(Second()).State!.Value);
    }

    [Fact]
    public async Task A_snapshot_follows_the_activation_of_a_new_property()
    {
        await SaveWithAsync(new Box<One<decimal>>(new(1)));
        Start(new Box<Extended>(null));
        await _host.ActivateAsync();
        await UntilAsync(() => _host.Metrics.SaveSeconds.Count > 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_property_leaves_a_command_only_when_that_is_declared(bool hasSnapshot)
    {
        static Book<Account, Credit> Second(string? removed) => new(static (old, credit) => Add(old, credit.Amount), version: 2, removed: removed);

        var first = Start(new Book<Account, Noted>(static (old, credit) => Add(old, credit.Amount)));
        await new CommandProposer(_host, first, TimeSpan.FromHours(1)).ProposeAsync(new Noted(25, "rent"));
        await (hasSnapshot ? _host.SnapshotAsync() : Task.CompletedTask);
        await _host.StopAsync();

        Assert.Contains("AllowChange(version, \"credit.Note\")", Assert.Throws<HostStartException>(() => Start(Second(null))).Message, StringComparison.Ordinal);
        Assert.Equal(25, Start(Second("credit.Note")).State["a"].Balance);
    }

    private static (Func<TypedStateMachine>, Func<TypedStateMachine>) Boxes<TOld, TNew>(TOld value)
        where TOld : class
        where TNew : class => (() => new Box<TOld>(value), static () => new Box<TNew>(null));

    private async Task SaveWithAsync(TypedStateMachine code)
    {
        await CreditAsync(Start(code), 2500);
        await _host.SnapshotAsync();
        await _host.StopAsync();
    }

    private sealed record One<T>(T Value);

    private sealed record Extended(decimal Value, int Limit = 5);

    private sealed record Annotated(decimal Value, ImmutableList<long> Notes);

    private sealed record Prepared(decimal Value)
    {
        public ImmutableList<long> Notes { get; set; } = [];
    }

    private sealed record Pair(long Balance, long Debt);

    private sealed record Crossed([property: JsonPropertyName("Balance")] long Debt, [property: JsonPropertyName("Debt")] long Balance);

    private sealed record Relabelled([property: JsonPropertyName("Balance")] long Funds, long Debt);

    private sealed record Retyped(long Balance, [property: JsonPropertyName("Debt")] long WholeDebt, [property: JsonPropertyName("Exact")] decimal Debt);

    private sealed record Bounds((long Low, long High) Value);

    private sealed record Reversed((long High, long Low) Value);

    private sealed record Cash(long Amount) : IPayment, ICrossedPayment;

    private sealed record Card(long Amount) : IPayment, ICrossedPayment;

    private sealed record InUnits([property: JsonConverter(typeof(Units))] decimal Value);

    private sealed record InCents([property: JsonConverter(typeof(Cents))] decimal Value);

    private sealed record InMills([property: JsonConverter(typeof(Mills))] decimal Value);

    private sealed record Unlimited([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Limit = 0);

    private sealed record Limited([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Limit = 5);

    private abstract class Scaled(int factor) : JsonConverter<decimal>
    {
        public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDecimal() / factor;

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) => writer.WriteNumberValue((long)(value * factor));
    }

    private sealed class Units() : Scaled(1);

    private sealed class Cents() : Scaled(100);

    private sealed class Mills() : Scaled(1000);

    /// <summary>Any command puts the value in.</summary>
    private sealed class Box<T> : ImmutableStateMachine<T?>
        where T : class
    {
        public Box(T? value, int version = 1, Func<T, T>? migrate = null, string? changed = null)
            : base(null, BoxFormats.Default)
        {
            CodeVersion = version;
            Handle("credit", (Credit _) => (State = value) is null);
            if (migrate is not null)
            {
                MigrateTo(version, () => State = migrate(State!));
            }

            if (changed is not null)
            {
                AllowChange(version, changed);
            }
        }

        public override int CodeVersion { get; }
    }

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(Pair)), JsonSerializable(typeof(Crossed)), JsonSerializable(typeof(Relabelled)), JsonSerializable(typeof(Retyped))]
    [JsonSerializable(typeof(Bounds)), JsonSerializable(typeof(Reversed)), JsonSerializable(typeof(IPayment)), JsonSerializable(typeof(ICrossedPayment))]
    [JsonSerializable(typeof(InUnits)), JsonSerializable(typeof(InCents)), JsonSerializable(typeof(InMills)), JsonSerializable(typeof(Extended))]
    [JsonSerializable(typeof(One<decimal>)), JsonSerializable(typeof(One<decimal?>)), JsonSerializable(typeof(One<long[]>))]
    [JsonSerializable(typeof(One<ImmutableSortedSet<long>>)), JsonSerializable(typeof(One<ImmutableList<long>>))]
    [JsonSerializable(typeof(One<ImmutableDictionary<Grade, long>>)), JsonSerializable(typeof(One<ImmutableDictionary<Rank, long>>))]
    [JsonSerializable(typeof(Annotated)), JsonSerializable(typeof(Prepared))]
    [JsonSerializable(typeof(Unlimited)), JsonSerializable(typeof(Limited)), JsonSerializable(typeof(Credit)), JsonSerializable(typeof(bool))]
    private sealed partial class BoxFormats : JsonSerializerContext;
}
