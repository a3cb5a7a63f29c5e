using System.Text.Json.Serialization;
using Veche.Raft;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

/// <summary>Version 2 takes over from version 1. Each type serves as a state, and as the command "do".</summary>
public sealed partial class CodeChangesTests
{
    [Fact]
    public void A_lost_property_or_another_type_is_refused_unless_it_is_declared()
    {
        AssertBegins("it lacks $state.B, so the stored", Change(Storing<Paired>(1), Storing<Basic>()));
        AssertBegins("it lacks do.B, which the log", Change(Doing<Paired>(1), Doing<Basic>()));
        AssertBegins("$state.A was Int32 and is Int64", Change(Storing<Basic>(1), Storing<Wider>()));
        Assert.Null(Change(Storing<Paired>(1), Storing<Wider>().Allowing(2, "$state.A").Allowing(2, "$state.B")));
    }

    [Fact]
    public void A_computed_property_a_whole_command_and_the_JSON_of_the_state_may_go()
    {
        Assert.Null(Change(Storing<Computing>(1), Storing<Basic>()));
        Assert.Null(Change(Doing<Basic>(1), new Till(version: 2)));
        Assert.Null(Change(Storing<Basic>(1), new Till(version: 2)));
        Assert.Null(CodeChanges.Find(Storing<Basic>().Activated(), new Dictionary<string, string>()));
    }

    [Fact]
    public void A_declaration_holds_until_the_types_of_its_version_are_noted()
    {
        Release<Wider> code = Storing<Wider>().Allowing(2, "$state.A").Activated();
        Assert.Null(CodeChanges.Find(code, Storing<Basic>(1).Types));
        Assert.NotNull(CodeChanges.Find(code, Storing<Basic>(2).Types));
    }

    [Fact]
    public void A_member_may_move_only_to_a_new_path_of_the_state_that_a_migration_fills()
    {
        Assert.Null(Change(Storing<Basic>(1), Storing<Swapped>().Migrating(2)));
        AssertBegins("$state's member A was stored as A", Change(Storing<Basic>(1), Storing<Swapped>()));
        AssertBegins("$state's member A was stored as A", Change(Storing<Paired>(1), Storing<Swapped>().Migrating(2)));
        AssertBegins("do's member A was stored as A", Change(Doing<Basic>(1), Doing<Swapped>().Migrating(2)));
        AssertBegins("$state.Items[] was a nullable value", Change(Storing<Many<int?>>(1), Storing<Many<int>>().Migrating(2)));
    }

    [Fact]
    public void A_new_property_of_stored_values_must_get_a_valid_value()
    {
        AssertBegins("$state.B is new, and generated JSON code", Change(Storing<Basic>(1), Storing<Initialized>()));
        AssertBegins("$state.B is new, and would be null", Change(Storing<Basic>(1), Storing<Named>()));
        AssertBegins("$state.Items[].B is new", Change(Storing<Many<Basic>>(1), Storing<Many<Named>>()));
        AssertBegins("do.B is new", Change(Doing<Basic>(1), Doing<Named>().Migrating(2)));
        Assert.Null(Change(Storing<Basic>(1), Storing<Named>().Migrating(2)));
        Assert.Null(Change(Storing<Basic>(1), Storing<Named>().Allowing(2, "$state.B")));
        Assert.Null(Change(Storing<Basic>(1), Storing<Optional>()));
        Assert.Null(Change(Storing<Named>(1), Storing<Named>()));
        Assert.Null(Change(new Till(), Storing<Named>()));
    }

    [Fact]
    public void A_snapshot_is_refused_when_loading_loses_or_invents_a_value()
    {
        Release<Paired> old = Storing<Paired>(1).Activated();
        old.Set(new Paired(1, 2));
        Assert.Throws<InvalidDataException>(() => Storing<Basic>().RestoredFrom(old));
        Assert.Equal(new Basic(1), Storing<Basic>().Allowing(2, "$state.B").RestoredFrom(old).State);
        Assert.Equal(new Basic(1), new Release<Basic>(null!, ChangedFormats.Default, 2) { VerifiesLoad = false }.RestoredFrom(old).State);
        old.Set(new Paired(1, 0));
        Assert.Throws<InvalidDataException>(() => Storing<Defaulted>().RestoredFrom(old));
        Assert.Throws<InvalidDataException>(() => old.Restore(new MemoryStream([.. "[]"u8]), new LogPosition(5, 1)));
    }

    [Fact]
    public void A_handler_needs_a_name_of_its_own_and_a_result_that_can_be_serialized()
    {
        var code = new Release<int>(0, new ChangedFormats());
        code.On(new string('a', 255), static (Basic _) => 0);
        foreach (string name in (string[])["", new('a', 255), new('\u00E9', 128)])
        {
            Assert.ThrowsAny<ArgumentException>(() => code.On(name, static (Paired _) => 0));
        }

        AssertBegins("ChangedFormats cannot", Assert.Throws<InvalidOperationException>(() => code.On("do", static (Wider _) => Guid.Empty)).Message);
    }

    [Fact]
    public void A_command_that_can_be_written_but_not_read_is_not_proposed()
    {
        Release<int> code = new Release<int>(0, new ChangedFormats()).On("do", static (Positive _) => 0);
        Assert.Equal("Applied 0", code.Feed(code.Encode(new Positive(1), Request(1))));
        Assert.Throws<ArgumentException>(() => code.Encode(new Positive(0), Request(2)));
    }

    private static Release<T> Storing<T>(int version = 2) =>
        new Release<T>(default!, ChangedFormats.Default, version).On("deposit", static (Deposit _) => 0);

    private static Release<int> Doing<T>(int version = 2)
        where T : ICommand<int> => Storing<int>(version).On("do", static (T _) => 0);

    private static string? Change(TypedStateMachine before, TypedStateMachine now)
    {
        now.Feed(ActivationOf(before.Own));
        return CodeChanges.Find(now, before.Types);
    }

    private sealed record Basic(int A) : ICommand<int>;

    private sealed record Wider(long A) : ICommand<Guid>;

    private sealed record Paired(int A, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int B) : ICommand<int>;

    private sealed record Defaulted(int A, int B = 5);

    private sealed record Swapped([property: JsonPropertyName("B")] int A, [property: JsonPropertyName("A")] int B) : ICommand<int>;

    private sealed record Named(int A, string B) : ICommand<int>;

    private sealed record Optional(int A, Named? B);

    private sealed record Many<T>(T[] Items);

    private sealed record Computing(int A)
    {
        public int B => A;
    }

    private sealed record Initialized(int A)
    {
        public int B { get; init; } = 5;
    }

    private sealed record Positive(int A) : ICommand<int>, IJsonOnDeserialized
    {
        public void OnDeserialized() => ArgumentOutOfRangeException.ThrowIfNegativeOrZero(A);
    }

    [JsonSerializable(typeof(Deposit)), JsonSerializable(typeof(Wider)), JsonSerializable(typeof(Paired)), JsonSerializable(typeof(Defaulted))]
    [JsonSerializable(typeof(Swapped)), JsonSerializable(typeof(Optional)), JsonSerializable(typeof(Computing)), JsonSerializable(typeof(Initialized))]
    [JsonSerializable(typeof(Many<int>)), JsonSerializable(typeof(Many<int?>)), JsonSerializable(typeof(Many<Basic>)), JsonSerializable(typeof(Many<Named>))]
    [JsonSerializable(typeof(Positive))]
    private sealed partial class ChangedFormats : JsonSerializerContext;
}
