using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

/// <summary>What a start compares of results and of new properties.</summary>
public sealed partial class ResultValueTests
{
    private enum Verdict { Accepted, Declined }

    private enum Inserted { Pending, Accepted, Declined }

    private enum Appended { Accepted, Declined, Pending }

    [Theory]
    [InlineData("""{ "Id": 7, "Note": null, "IsLate": true }""", """{"IsLate":false,"Id":7}""", true)]
    [InlineData("""{"Note":"\u0041"}""", """{"Note":"A"}""", true)]
    [InlineData("""{"Lines":[12,3]}""", """{"Lines":[3,12]}""", true)]
    [InlineData("""{"Lines":[12,3]}""", """{"Lines":[21,3]}""", false)]
    [InlineData("""{"Lines":[0]}""", """{"Lines":[]}""", false)]
    [InlineData("""{"Id":7}""", """{"Id":0}""", false)]
    [InlineData("""{"Note":"0"}""", """{"Note":null}""", false)]
    [InlineData("""{"Note":"only 5 avaliable"}""", """{"Note":"Only 5 are available."}""", true)]
    [InlineData("""{"Note":"only 15 left"}""", """{"Note":"only 51 left"}""", false)]
    [InlineData("""{"Note":"no funds"}""", """{"Note":null}""", false)]
    [InlineData("""{"Note":"accepted"}""", """{"Note":"declined"}""", false)]
    public void Only_the_stored_values_of_a_result_count(string one, string other, bool areEqual)
    {
        Release<Holdings> code = Returning<Receipt>();
        ulong Hash(string json) => code.HashOfResult(
            BatchAfter(0, Command("pay", "{}")).Entries[0], new CommandOutcome(CommandStatus.Applied, Encoding.UTF8.GetBytes(json)));
        Assert.Equal(areEqual, Hash(one) == Hash(other));
    }

    [Fact]
    public void A_result_that_a_retry_would_misread_is_refused()
    {
        AssertBegins("$result:pay=0 was Accepted and is Pending", Change<Verdict, Inserted>());
        AssertBegins("$result:pay.Id is gone and $result:pay.Number is new", Change<Brief, Renamed>());
        AssertBegins("$result:pay was Boolean", Change<bool, Brief>());
        Assert.Null(CodeChanges.Find(Returning<Inserted>(version: 2).Allowing(2, "$result:pay").Activated(1), Returning<Verdict>().Types));
    }

    [Fact]
    public void A_result_may_grow_and_the_previous_build_may_return() => Assert.All(
        [Change<Verdict, Appended>(), Change<Appended, Verdict>(), Change<Brief, Receipt>(), Change<Receipt, Brief>(), Change<bool, bool?>(), Change<Verdict, Verdict?>()],
        Assert.Null);

    [Theory]
    [InlineData(0, 5, null)]
    [InlineData(1, 5, "$state.Count")]
    [InlineData(0, 6, "$state.Limit")]
    public void A_new_property_must_have_its_default_until_it_is_active(int count, int limit, string? refused)
    {
        var old = new Release<Holdings>(new(1), ResultFormats.Default).Activated();
        var next = new Release<Counted>(new(0), ResultFormats.Default).RestoredFrom(old);
        next.Set(new(2, count, limit));
        Assert.Equal(refused, CodeChanges.Find(next, old.Types)?.Split(' ')[0]);
        Assert.Null(CodeChanges.Find(next.Activated(), old.Types));
    }

    [Fact]
    public void A_mutable_collection_is_refused_before_it_is_active_or_never()
    {
        var old = new Release<Holdings>(new(1), ResultFormats.Default).Activated();
        var next = new Release<Listed>(new(0), ResultFormats.Default).RestoredFrom(old);
        Assert.Null(CodeChanges.Find(next, old.Types));
        next.RollsBack = true;
        AssertBegins("$state.Lines is a List", CodeChanges.Find(next, old.Types));
        Assert.Null(CodeChanges.Find(next.Activated(), old.Types));
    }

    [Theory]
    [InlineData(DateTimeKind.Local, 1, null)]
    [InlineData(DateTimeKind.Local, 0, "21:28:00Z")]
    [InlineData(DateTimeKind.Utc, 1, "21:28:00Z")]
    [InlineData(DateTimeKind.Unspecified, 1, "21:28:00")]
    public void A_local_time_is_refused_unless_it_is_UTC(DateTimeKind kind, int offsetHours, string? stored)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("zone", TimeSpan.FromHours(offsetHours), "zone", "zone");
        var formats = new ResultFormats(new() { Converters = { new CommandTimeConverter(zone) } });
        string? json = null;
        Exception? refusal = Record.Exception(() => json = JsonSerializer.Serialize(new Book(new DateTime(2020, 1, 2, 21, 28, 0, kind)), formats.Book));
        Assert.Equal((stored, stored is null), (json?.Split('T')[1][..^2], refusal is NotSupportedException));
    }

    [Fact]
    public void No_handler_gets_a_local_time_in_any_zone()
    {
        var code = new Release<Holdings>(new(0), ResultFormats.Default).On("book", static (Book book) => $"{book.At!.Value.Kind}");
        string? outcome = null;
        Exception? refusal = Record.Exception(() => outcome = code.Feed(code.Encode(new Book(new DateTime(2020, 1, 2, 0, 0, 0, DateTimeKind.Local)), Request(1))));
        Assert.True(refusal is ArgumentException || outcome == "Applied \"Utc\"", outcome);
    }

    private static Release<Holdings> Returning<T>(int version = 1) =>
        new Release<Holdings>(new(0), ResultFormats.Default, version).On("pay", static (Pay<T> _) => default(T)!);

    private static string? Change<TOld, TNew>() => CodeChanges.Find(Returning<TNew>().Activated(), Returning<TOld>().Types);

    private sealed record Pay<T> : ICommand<T>;

    private sealed record Book(DateTime? At) : ICommand<string>;

    private sealed record Brief(int Id);

    private sealed record Renamed(int Number);

    private sealed record Counted(int Total, int Count = 0, int Limit = 5);

    private sealed record Listed(int Total, IReadOnlyList<int>? Fixed = null, List<long>? Lines = null);

    private sealed record Receipt(int Id, string? Note, int[] Lines)
    {
        public bool IsLate => Id > 0;
    }

    [JsonSerializable(typeof(Holdings)), JsonSerializable(typeof(Counted)), JsonSerializable(typeof(Book)), JsonSerializable(typeof(Listed))]
    [JsonSerializable(typeof(Verdict)), JsonSerializable(typeof(Pay<Verdict>))]
    [JsonSerializable(typeof(Verdict?)), JsonSerializable(typeof(Pay<Verdict?>))]
    [JsonSerializable(typeof(Inserted)), JsonSerializable(typeof(Pay<Inserted>))]
    [JsonSerializable(typeof(Appended)), JsonSerializable(typeof(Pay<Appended>))]
    [JsonSerializable(typeof(Brief)), JsonSerializable(typeof(Pay<Brief>))]
    [JsonSerializable(typeof(Renamed)), JsonSerializable(typeof(Pay<Renamed>))]
    [JsonSerializable(typeof(Receipt)), JsonSerializable(typeof(Pay<Receipt>))]
    [JsonSerializable(typeof(bool)), JsonSerializable(typeof(Pay<bool>))]
    [JsonSerializable(typeof(bool?)), JsonSerializable(typeof(Pay<bool?>))]
    private sealed partial class ResultFormats : JsonSerializerContext;
}
