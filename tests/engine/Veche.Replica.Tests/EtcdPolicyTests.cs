using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>etcd's table of what the strict check allows. A capital letter has started, a small one has not, a digit is a learner.</summary>
public sealed class EtcdPolicyTests
{
    private const string Fine = "";
    private const string NotStarted = nameof(MembershipRule.NotEnoughStarted);
    private const string Unhealthy = nameof(MembershipRule.Unhealthy);

    [Theory]
    [InlineData("A", "", Fine)]
    [InlineData("Ab", "b", NotStarted)]
    [InlineData("AB", "", Fine)]
    [InlineData("ABc", "c", NotStarted)]
    [InlineData("ABCd", "d", Fine)]
    [InlineData("ABCd", "Cd", Unhealthy)]
    [InlineData("ABC", "C", Unhealthy)]
    [InlineData("ABC", "", Fine)]
    [InlineData("ABCD", "D", Fine)]
    [InlineData("ABCDE", "E", Fine)]
    [InlineData("ABCDE", "DE", Unhealthy)]
    public void Adding_a_voter(string members, string down, string refusal) =>
        Assert.Equal(refusal, Check(members, down, ConfigurationOperation.AddLearner, 'z'));

    [Theory]
    [InlineData("Ab", "", Fine)]
    [InlineData("ABC", "C", Unhealthy)]
    [InlineData("ABCD", "D", Fine)]
    [InlineData("ABCDE", "E", Fine)]
    [InlineData("ABCDE", "DE", Unhealthy)]
    [InlineData("ABC1", "1", Fine)]
    public void Adding_a_learner(string members, string down, string refusal) =>
        Assert.Equal(refusal, Check(members, down, ConfigurationOperation.AddLearner, '9'));

    [Theory]
    [InlineData("A", "", 'A', NotStarted)]
    [InlineData("AB", "", 'B', Fine)]
    [InlineData("AB", "B", 'B', Fine)]
    [InlineData("Ab", "b", 'A', NotStarted)]
    [InlineData("ABC", "", 'C', Fine)]
    [InlineData("ABC", "B", 'C', Unhealthy)]
    [InlineData("ABC", "C", 'C', Fine)]
    [InlineData("AB1", "B", '1', Fine)]
    public void Removing(string members, string down, char who, string refusal) =>
        Assert.Equal(refusal, Check(members, down, ConfigurationOperation.Remove, who));

    [Theory]
    [InlineData("A1", Fine)]
    [InlineData("Ab1", Fine)]
    [InlineData("Abcd1", NotStarted)]
    public void Promoting(string members, string refusal) =>
        Assert.Equal(refusal, Check(members, "", ConfigurationOperation.Promote, '1'));

    [Theory]
    [InlineData(true, nameof(MembershipRule.NoQuorum))]
    [InlineData(false, Fine)]
    public void A_member_that_is_connected_and_silent_does_not_count_unless_the_strict_check_is_off(bool isStrict, string refusal) =>
        Assert.Equal(refusal, Check("ABC", "", ConfigurationOperation.Remove, 'C', silent: 'B', isStrict));

    private static string Check(string members, string down, ConfigurationOperation operation, char who, char silent = ' ', bool isStrict = true)
    {
        ListedMember Listed(char letter)
        {
            bool isUp = members.Except(down).Contains(letter);
            return new(new MemberId(letter), char.IsLower(letter) ? "" : $"{letter}", [], char.IsDigit(letter), isUp) { IsConnected = isUp, IsInSync = true };
        }

        ILookup<bool, MemberId> votes = members.ToLookup(char.IsUpper, static letter => new MemberId(letter));
        var policy = new EtcdPolicy([.. members.Select(Listed)], isStrict, MaxLearners: 2, operation == ConfigurationOperation.AddLearner ? Listed(who) : null);
        MembershipRefusal? refusal = new MembershipChecks([], []) { Policy = policy, Addressed = [.. votes[false]] }.WhyNot(
            Configuration.Of(votes[true], votes[false]), ConfigurationChange.Of(operation, new MemberId(who)), id => id.Value != silent, isOverdue: true, out _);
        return $"{refusal?.Rule}";
    }
}
