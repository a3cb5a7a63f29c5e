using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Options;
using Veche.Store.Writing;

namespace Veche.Server.Tests.Writes;

public sealed class WriteConcernTests
{
    private static readonly Configuration Three = Configuration.Of([new MemberId(1), new MemberId(2), new MemberId(3)]);
    private static readonly Place[] Places = [new(new MemberId(1), "a", "east"), new(new MemberId(2), "b", "east"), new(new MemberId(3), "c", "west")];

    [Theory]
    [InlineData("none")]
    [InlineData("leader")]
    [InlineData("leader+fsync")]
    [InlineData("leader+applied")]
    [InlineData("majority-memory")]
    [InlineData("majority")]
    [InlineData("majority+applied")]
    [InlineData("all")]
    [InlineData("all+applied")]
    [InlineData("2")]
    [InlineData("3+applied")]
    [InlineData("zones:2")]
    [InlineData("any:1(a,b)")]
    [InlineData("any:2(a,b,c)+applied")]
    public void Concerns_say_themselves(string text) => Assert.Equal(text, WriteConcern.Parse(text).ToString());

    [Theory]
    [InlineData("", "'' is not a write concern; use none, leader,")]
    [InlineData("most", "'most' is not a write concern")]
    [InlineData("0", "'0' is not a write concern")]
    [InlineData("-1", "'-1' is not a write concern")]
    [InlineData("zones:", "'zones:' is not a write concern")]
    [InlineData("any:1", "'any:1' is not a write concern")]
    [InlineData("any:3(a,b)", "'any:3(a,b)' asks for 3 of 2 members")]
    [InlineData("any:1(a,a)", "'any:1(a,a)' names a twice")]
    [InlineData("none+applied", "'none+applied' contradicts itself")]
    [InlineData("majority-memory+applied", "'majority-memory+applied' contradicts itself")]
    public void What_is_none_is_told_with_what_there_is(string text, string expected) =>
        Assert.StartsWith(expected, Assert.Throws<FormatException>(() => WriteConcern.Parse(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("4", "4 members are asked for, and there are 3 that vote")]
    [InlineData("zones:3", "zones:3 asks for 3 zones, and there are 2: east, west")]
    [InlineData("any:1(d)", "any:1(d) names d, and there are a, b, c")]
    public void What_can_never_be_reached_is_refused_with_what_exists(string text, string expected) =>
        Assert.Equal(expected, Assert.Throws<FormatException>(() => WriteConcernTerms.RuleOf(WriteConcern.Parse(text), Three, static () => Places)).Message);

    [Theory]
    [InlineData("3", "3 members are asked for, and there are 2 that vote and hold data")]
    [InlineData("zones:2", "zones:2 asks for 2 zones, and there are 1: east")]
    [InlineData("any:1(a,c)", "any:1(a,c) names c, which is a witness and holds no data")]
    public void A_witness_counts_for_no_concern(string text, string expected) =>
        Assert.Equal(
            expected,
            Assert.Throws<FormatException>(() =>
                WriteConcernTerms.RuleOf(WriteConcern.Parse(text), Three.WithWitnesses([new MemberId(3)]), static () => Places)).Message);

    [Theory]
    [InlineData("majority-memory")]
    [InlineData("majority+applied")]
    public void A_majority_of_copies_that_cannot_be_is_refused(string text)
    {
        var four = Configuration.Of(Enumerable.Range(1, 4).Select(static i => new MemberId((ulong)i)));
        Assert.NotNull(WriteConcernTerms.RuleOf(WriteConcern.Parse(text), four.WithWitnesses([new MemberId(4)]), static () => Places));
        Assert.Equal(
            $"{text} asks for 3 members with data, and there are 2: the others are witnesses",
            Assert.Throws<FormatException>(() =>
                WriteConcernTerms.RuleOf(WriteConcern.Parse(text), four.WithWitnesses([new MemberId(3), new MemberId(4)]), static () => Places)).Message);
    }

    [Fact]
    public void Without_zones_none_can_be_waited_for() => Assert.Equal(
        "zones:1 asks for zones, and no member has a zone (--veche-zone)",
        Assert.Throws<FormatException>(static () =>
            WriteConcernTerms.RuleOf(WriteConcern.Parse("zones:1"), Three, static () => [new Place(new MemberId(1), "a", string.Empty)])).Message);

    [Fact]
    public void Names_become_members()
    {
        Assert.Equal(
            AckRule.OfGroups(2, [[new MemberId(1), new MemberId(2)], [new MemberId(3)]], AckStage.Durable),
            WriteConcernTerms.RuleOf(WriteConcern.Parse("zones:2"), Three, static () => Places));
        Assert.Equal(
            AckRule.OfGroups(1, [[new MemberId(3)], [new MemberId(1)]], AckStage.Applied),
            WriteConcernTerms.RuleOf(WriteConcern.Parse("any:1(c,a)+applied"), Three, static () => Places));
        Assert.Null(WriteConcernTerms.RuleOf(WriteConcern.Majority, Three, static () => Places));
    }

    [Theory]
    [InlineData("none", true)]
    [InlineData("leader", true)]
    [InlineData("leader+fsync", true)]
    [InlineData("majority-memory", true)]
    [InlineData("1", true)]
    [InlineData("2", false)]
    [InlineData("1+applied", false)]
    [InlineData("leader+applied", false)]
    [InlineData("majority", false)]
    [InlineData("zones:1", false)]
    [InlineData("all", false)]
    public void What_is_less_than_a_majority_answers_before_the_commit(string text, bool expected) =>
        Assert.Equal(expected, WriteConcernTerms.IsBeforeCommit(WriteConcern.Parse(text), Three));

    [Fact]
    public void The_longest_prefix_counts_and_profiles_have_names()
    {
        var settings = new WriteSettings("audit=any:2(a,b)", "/=normal;/cache/=disposable,/cache/audit/=audit", "leader+fsync");
        Assert.Equal("majority", settings.For(Put("/x")).Single().ToString());
        Assert.Equal("leader", settings.For(Put("/cache/x")).Single().ToString());
        Assert.Equal("any:2(a,b)", settings.For(Put("/cache/audit/x")).Single().ToString());
        Assert.Equal("leader+fsync", settings.For(Put("other")).Single().ToString());
        Assert.Equal("leader+fsync", settings.For(new Command { LeaseGrant = new LeaseGrantRequest() }).Single().ToString());
        Assert.Empty(settings.For(new Command { Alarm = new AlarmRequest() }));
        Assert.True(new WriteSettings(string.Empty, string.Empty, string.Empty).IsEmpty);
    }

    [Theory]
    [InlineData("x=most", "", "", "--veche-profile: 'most' is not a write concern")]
    [InlineData("x", "", "", "--veche-profile has 'x'")]
    [InlineData("", "/a=unknown", "", "--veche-prefix-profile: 'unknown' is not a write concern")]
    [InlineData("", "", "fast", "--veche-write-concern: 'fast' is not a write concern")]
    public void Settings_that_make_no_sense_are_told(string profiles, string prefixes, string otherwise, string expected) =>
        Assert.StartsWith(
            expected,
            Assert.Throws<OptionException>(() => ServerOptionsParser.Parse(
                [$"--veche-profile={profiles}", $"--veche-prefix-profile={prefixes}", $"--veche-write-concern={otherwise}"], static _ => null)).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("majority,leader", "majority")]
    [InlineData("2,3,majority", "3")]
    [InlineData("all,all", "all")]
    [InlineData("zones:2,3,all", "all")]
    [InlineData("majority+applied,all", "all,majority+applied")]
    [InlineData("majority+applied,all+applied,all", "all+applied")]
    [InlineData("3,2+applied", "2+applied,3")]
    [InlineData("any:1(a,b),any:1(c),all", "all,any:1(a,b),any:1(c)")]
    public void Of_several_concerns_only_those_are_dropped_that_another_implies(string asked, string awaited)
    {
        var plan = WritePlan.Asked(asked, Put("k"), Three, static () => Places);
        Assert.Equal((awaited, false), (plan.Text, plan.IsEarly));
        Assert.Equal(plan.Concerns.Select(static concern => WriteConcernTerms.RuleOf(concern, Three, static () => Places)), plan.Rules);
    }

    private static Command Put(string key) => new() { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key) } };
}
