using Veche.Raft;
using Veche.Replica.Integrity;

namespace Veche.Replica.Tests;

/// <summary>What checks and repairs cost the sound members. Member 1 leads, and member 3 may differ.</summary>
public sealed class PeerChecksTests
{
    private const long Second = 1_000_000_000;

    private static readonly MemberId[] Ids = [new(1), new(2), new(3)];

    private readonly PeerChecks[] _members = [.. Ids.Select(static id => new PeerChecks(id, 0, 0, 10 * Second))];
    private long _nowNs;
    private long _hashNs;
    private long _checks;
    private int _replacements;
    private bool _differs;

    [Theory]
    [InlineData(50)]
    [InlineData(500)]
    [InlineData(6000)]
    public void A_member_that_restarts_again_and_again_gets_checks_only_within_the_budget(int hashMs)
    {
        _hashNs = hashMs * 1_000_000L;
        while (_nowNs < 3000 * Second)
        {
            Restart();
            Run(seconds: 2);
        }

        Assert.InRange(_checks, _nowNs / 100 / _hashNs, (_nowNs / 100 / _hashNs) + CheckBudget.Burst + 1);
    }

    [Fact]
    public void A_member_whose_first_check_is_deferred_stays_pending()
    {
        _hashNs = Second;
        for (int i = 0; i <= CheckBudget.Burst + 1; i++)
        {
            Restart();
            Run(seconds: 10);
        }

        Assert.True(_members[2].AwaitsFirstVerdict);
        Run(seconds: 100);
        Assert.False(_members[2].AwaitsFirstVerdict);
    }

    [Fact]
    public void A_member_that_keeps_differing_backs_off_and_says_why()
    {
        _differs = true;
        Run(seconds: 500);
        Assert.Equal(2, _replacements);
        Assert.InRange(_checks, 45, 55);
        Assert.Contains("after each of 2 replacements", _members[2].Driver.Reason, StringComparison.Ordinal);

        Run(seconds: 500);
        Assert.Equal(3, _replacements);

        // The state that has differed is not served, although it agrees now.
        _differs = false;
        Run(seconds: 15);
        Assert.Equal(4, _replacements);
        Assert.Null(_members[2].Driver.Reason);
    }

    private StepContext ContextOf(MemberId id) => new(_nowNs, id, Ids[0], Configuration.Of(Ids));

    private PeerChecks Member(MemberId id) => _members[id.Value - 1];

    private void Restart() => _members[2] = new PeerChecks(Ids[2], _nowNs, _checks, 10 * Second);

    private void Run(int seconds)
    {
        for (long endNs = _nowNs + (seconds * Second); _nowNs < endNs; _nowNs += Second / 2)
        {
            foreach (MemberId id in Ids)
            {
                Member(id).Tick(ContextOf(id), _checks, _checks);
                while (Member(id).Take(ContextOf(id)) is { } effect)
                {
                    CarryOut(id, effect);
                }
            }
        }
    }

    private void CarryOut(MemberId id, RepairEffect effect)
    {
        switch (effect)
        {
            case PeerChecks.Call call:
                Member(id).Answered(call.To, Member(call.To).Answer(id, call.Request, ContextOf(call.To)), ContextOf(id));
                break;
            case PeerChecks.Append:
                _checks++;
                foreach (MemberId each in Ids.Where(each => Member(each).BeginHash(_checks, ContextOf(each))))
                {
                    ulong hash = _differs && each == Ids[2] ? 8UL : 7;
                    Member(each).Hashed(new HashReport<byte>(each.Value, Member(each).Driver.Vote.State, _checks, 1, hash, 0, 1, 0, 0), _hashNs, ContextOf(each));
                }

                break;
            case RepairEffect.StopServing:
                _replacements++;
                Member(id).Driver.Replaced(_checks, _nowNs);
                break;
        }
    }
}
