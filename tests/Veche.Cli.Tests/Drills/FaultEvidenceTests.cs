using Veche.Drills;
using static Veche.Cli.Tests.Drills.Scene;

namespace Veche.Cli.Tests.Drills;

/// <summary>The fault hits m1 from 10,000 to 20,000 ms.</summary>
public sealed class FaultEvidenceTests
{
    private readonly Scene _scene = new();

    private bool ShowsAny => FaultEvidence.ShowsAny(_scene.Recording, 10_000 * Ms, 20_000 * Ms);

    [Theory]
    [InlineData(10_000, 20_000, true)]
    [InlineData(9_999, 20_000, false)]
    [InlineData(10_000, 20_001, false)]
    public void Only_samples_during_the_fault_count(int firstMs, int lastMs, bool isShown)
    {
        Sample(firstMs, MemberState.Silent);
        Sample(lastMs, MemberState.Silent);
        Sample(firstMs, MemberState.Leader, member: 1, term: 2);
        Sample(lastMs, MemberState.Leader, member: 2, term: 3);
        Assert.Equal((isShown, isShown, isShown), (Shows(Fault.Kill), Shows(Fault.Cut), ShowsAny));
    }

    [Theory]
    [InlineData(9_999, false)]
    [InlineData(10_000, true)]
    public void A_new_term_is_required_only_of_a_member_that_led_before_the_fault(int ledMs, bool isShown)
    {
        Sample(ledMs, MemberState.Leader);
        Assert.Equal(isShown, Shows(Fault.Transfer));
    }

    [Theory]
    [InlineData("Leader Leader", false)]
    [InlineData("Follower Silent Follower", false)]
    [InlineData("Follower Silent Leaderless", true)]
    [InlineData("Silent Silent Follower", false)]
    public void A_manual_fault_shows_when_a_member_that_was_there_is_away_twice(string states, bool isShown)
    {
        Array.ForEach(states.Split(' '), state => Sample(15_000, Enum.Parse<MemberState>(state)));
        Assert.Equal(isShown, ShowsAny);
    }

    [Theory]
    [InlineData(9_999, 21, false)]
    [InlineData(10_000, 21, true)]
    [InlineData(10_000, 20, false)]
    [InlineData(20_000, 21, true)]
    [InlineData(20_001, 21, false)]
    public void Only_calls_that_begin_during_the_fault_can_be_slow(int startMs, int tookMs, bool isShown)
    {
        Sample(15_000, MemberState.Follower);
        Read(0, startMs, tookMs);
        Assert.Equal((isShown, isShown), (Shows(Fault.Slow), ShowsAny));
    }

    [Theory]
    [InlineData(0, 9_899, 100, false)]
    [InlineData(0, 9_899, 99, true)]
    [InlineData(0, 9_900, 100, true)]
    [InlineData(1, 15_000, 100, false)]
    [InlineData(1, 15_000, 99, true)]
    [InlineData(1, 5_000, 100, true)]
    public void A_slow_member_takes_twice_as_long_as_before_and_as_the_others_and_20_ms(int member, int startMs, int tookMs, bool isShown)
    {
        Read(0, 15_000, 220);
        Read(member, startMs, tookMs);
        Assert.Equal(isShown, Shows(Fault.Slow));
    }

    private bool Shows(Fault fault) => FaultEvidence.Missing(_scene.Recording, fault, 0, 10_000 * Ms, 20_000 * Ms) is null;

    private void Sample(int timeMs, MemberState state, int member = 0, long term = 2) =>
        _scene.Recording.Samples.Enqueue(new(timeMs * Ms, member, state, term));

    private void Read(int member, int startMs, int tookMs) => _scene.Add(Answer("read", startMs) with { Member = member, EndNs = (startMs + tookMs) * Ms });
}
