using Veche.Raft;
using Veche.Replica.Integrity;

namespace Veche.Replica.Tests.Integrity;

/// <summary>The calls of member 1, which has started with five entries. Member 2 leads.</summary>
public sealed class PeerCheckCallTests
{
    private const long Second = 1_000_000_000;

    private static readonly MemberId[] Ids = [new(1), new(2), new(3)];

    private readonly PeerChecks _checks = Start(Ids[0]);

    [Fact]
    public void A_member_asks_for_a_check_a_second_after_its_start_and_then_every_two()
    {
        foreach ((long nowNs, bool asks) in new[] { (Second - 1, false), (Second, true), ((3 * Second) - 1, false), (3 * Second, true) })
        {
            _checks.Tick(At(nowNs), 5, 5);
            Assert.Equal(asks, _checks.Take(At(nowNs)) is PeerChecks.Call { To.Value: 2, Request: [] });
        }
    }

    [Theory]
    [InlineData("no leader")]
    [InlineData("hashing")]
    [InlineData("replaying")]
    public void The_first_verdict_is_awaited_for_five_seconds_in_which_it_could_come(string delay)
    {
        _checks.BeginHash(delay == "hashing" ? 6 : 5, At(0));
        _checks.Tick(At(Second) with { Leader = delay == "no leader" ? MemberId.None : Ids[1] }, delay == "replaying" ? 4 : 5, 9);
        _checks.Hashed(null, 0, At(Second));
        _checks.Tick(At((6 * Second) - 1), 5, 9);
        Assert.True(_checks.AwaitsFirstVerdict);
        _checks.Tick(At(6 * Second), 5, 9);
        Assert.False(_checks.AwaitsFirstVerdict);
    }

    [Fact]
    public void Only_new_checks_are_hashed_and_one_at_a_time()
    {
        Assert.Equal((false, true, false), (_checks.BeginHash(5, At(0)), _checks.BeginHash(6, At(0)), _checks.BeginHash(7, At(0))));
        Assert.NotEmpty(_checks.Answer(Ids[2], [], At(0) with { Leader = Ids[0] }));
        Assert.Null(_checks.Take(At(0)));
    }

    [Theory]
    [InlineData(0, 2, true)]
    [InlineData(0, 1, false)]
    [InlineData(1, 2, false)]
    public void Only_a_leader_with_peers_appends_a_check(int leader, int members, bool appends)
    {
        Assert.Empty(_checks.Answer(Ids[0], [], new StepContext(0, Ids[0], Ids[leader], Configuration.Of(Ids[..members]))));
        Assert.Equal(appends, _checks.Take(At(0)) is PeerChecks.Append);
    }

    [Fact]
    public void An_installed_state_is_a_new_one_and_ends_the_wait_for_one()
    {
        _checks.Driver.Enter("damaged", RepairCause.Found, 0);
        ulong before = _checks.Driver.Vote.State;
        _checks.Installed(8, At(0));
        Assert.Equal((RepairStage.Verifying, 8L, before + 1), (_checks.Driver.Phase, _checks.Driver.ReplacedAt, _checks.Driver.Vote.State));
    }

    [Theory]
    [InlineData(2, 0, "first in $state.1")]
    [InlineData(2, 1, "instead of 0000000000000008")]
    [InlineData(0, 0, "instead of 0000000000000008")]
    [InlineData(StateDigest.MaxParts + 1, 1, "first in $state.1")]
    public void The_answers_decide_a_check_and_their_parts_count_if_they_are_whole_up_to_the_limit(int parts, int bytesCut, string ending)
    {
        byte[] request = Hash(_checks, Ids[0], stored: 7, new() { [".0"] = 1, [".1"] = 2 });
        Assert.True(_checks.AwaitsFirstVerdict);
        foreach (MemberId id in Ids[1..])
        {
            PeerChecks other = Start(id);
            Hash(other, id, stored: 8, Enumerable.Range(0, parts).ToDictionary(static part => $".{part}", static _ => 1UL));
            _checks.Answered(id, other.Answer(Ids[0], request, At(0) with { Self = id })[..^bytesCut], At(0));
        }

        Assert.EndsWith(ending, Assert.IsType<RepairEffect.Verdict<byte>>(_checks.Take(At(0))).Finding.Reason, StringComparison.Ordinal);
        Assert.False(_checks.AwaitsFirstVerdict);
    }

    private static PeerChecks Start(MemberId id) => new(id, startNs: 0, lastIndexAtStart: 5, 100 * Second);

    private static StepContext At(long nowNs) => new(nowNs, Ids[0], Ids[1], Configuration.Of(Ids));

    /// <summary>Returns what the member sends to both others.</summary>
    private static byte[] Hash(PeerChecks member, MemberId id, ulong stored, Dictionary<string, ulong> parts)
    {
        StepContext context = At(0) with { Self = id };
        member.BeginHash(6, context);
        member.Hashed(new HashReport<byte>(id.Value, 0, 6, 2, stored, 0, 3, 4, 5) { Parts = parts }, 0, context);
        Assert.IsType<PeerChecks.Call>(member.Take(context));
        return Assert.IsType<PeerChecks.Call>(member.Take(context)).Request;
    }
}
