using Veche.Raft;
using Veche.Replica.Autopilot;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>Which answers and silences count in a recovery.</summary>
public sealed class GenerationSurveyTests
{
    private const string Token = "token/generation-2";

    private static readonly Generations Second = new("token", 2);
    private static readonly RecoveryReport Old = new(1, HasData: true, new LogPosition(10, 2));
    private static readonly AutopilotReport Waiting = Spare('a') with { Token = Token, Recovery = Old };

    [Theory]
    [InlineData("token/generation-1000", 1000)]
    [InlineData("token/generation-1001", 0)]
    [InlineData("token/generation-+2", 0)]
    [InlineData("other/generation-2", 0)]
    public void Only_a_valid_token_names_a_generation(string token, int generation)
    {
        var survey = new Survey([Member('b') with { Token = token }, Waiting]);
        Assert.Equal(generation, Second.Latest(survey));
        Assert.Equal(generation > 0, new Generations("token", 0).MayJoin(Old with { HasData = false }, survey));
    }

    [Fact]
    public void Waiting_processes_and_earlier_generations_do_not_hold_up_a_join() =>
        Assert.True(Second.MayJoin(Old, Answers("c", Waiting, Member('b', cluster: 5) with { Token = Token })));

    [Fact]
    public void A_recovery_takes_a_new_generation_that_every_process_waits_for()
    {
        Assert.NotNull(new Generations("token", 0).WhyNotRecover(Waiting, Answers(""), usesOwnData: true, []));
        Assert.NotNull(Second.WhyNotRecover(Waiting, Answers("", Spare('b') with { Token = Token }), usesOwnData: true, []));
        Assert.Null(Second.WhyNotRecover(Waiting with { Recovery = new(2, HasData: false, null) }, Answers(""), usesOwnData: false, []));
    }

    [Theory]
    [InlineData("a (refused)", "b", true)]
    [InlineData("10.0.0.1:2380 (refused)", "10.0.0.1", true)]
    [InlineData("10.0.0.1:2380 (refused)", "10.0.0", false)]
    public void A_silent_seed_must_be_this_process_or_named_by_its_whole_ip_address(string silence, string without, bool mayRecover) =>
        Assert.Equal(mayRecover, Second.WhyNotRecover(Waiting, new Survey([]) { SilentSeeds = [silence] }, usesOwnData: true, [without]) is null);

    [Theory]
    [InlineData(5L, 1_999_999_999_995)]
    [InlineData(3_000_000_000_000, 1_000_000_000L)]
    public void Revisions_jump_to_the_range_of_the_generation_and_always_forward(long revision, long bump) => Assert.Equal(bump, Second.BumpFrom(revision));
}
