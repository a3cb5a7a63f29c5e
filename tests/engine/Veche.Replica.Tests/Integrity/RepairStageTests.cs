using Veche.Replica.Integrity;

namespace Veche.Replica.Tests.Integrity;

/// <summary>Member 1 of three goes through the stages of a repair. Each hash is a letter, and each slice ends at 50.</summary>
public sealed class RepairStageTests
{
    private RepairDriver<int> _driver = new(self: 1, state: 0, first: 0, intervalNs: null);

    [Fact]
    public void Only_a_sound_leader_within_its_budget_checks_at_each_interval()
    {
        Assert.Equal(long.MaxValue, _driver.NextNs);
        _driver = new(self: 1, state: 0, first: 3, intervalNs: 100);
        Assert.Equal(long.MinValue, _driver.NextNs);
        Assert.Empty(Tick(0));
        Assert.Equal(100, _driver.NextNs);
        _driver.Budget.Spend(tookNs: 2, nowNs: 0);
        Assert.Empty(Tick(100));
        Assert.Equal([new RepairEffect.Check<int>(3)], Tick(200));
        Assert.Empty(Tick(300, leads: false));
        _driver.Enter("damaged", RepairCause.Found, 300);
        Assert.Empty(Tick(400));
    }

    [Theory]
    [InlineData(0, -1900)]
    [InlineData(1000, 800)]
    public void Requested_checks_borrow_three_of_the_longest_pauses_since_the_budget_was_even(long secondAtNs, long allowedAtNs)
    {
        var budget = new CheckBudget();
        budget.Spend(tookNs: 10, nowNs: 0);
        budget.Spend(tookNs: 1, secondAtNs);
        Assert.Equal((false, true), (budget.AllowsRequested(allowedAtNs - 1), budget.AllowsRequested(allowedAtNs)));
    }

    [Fact]
    public void Damage_counts_only_for_the_state_that_is_in_use()
    {
        _driver.Unreadable(hashed: 0, "damaged", 0);
        _driver.Replaced(5, 0);
        _driver.Unreadable(hashed: 0, "late", 0);
        Assert.Equal([new RepairEffect.StopServing("damaged", RepairCause.Found)], _driver.Effects.ToArray());
    }

    [Fact]
    public void A_repair_is_timed_from_its_first_stop_and_leaves_nothing_for_the_next()
    {
        DifferAndReplace(1);
        DifferAndReplace(2);
        Assert.Equal([new RepairEffect.Check<int>(7)], Tick(2));
        string reason = _driver.Reason!;
        Check(9, "aaa");
        Assert.Contains(new RepairEffect.Serve(reason, ReplacedAt: 2, TookNs: 8), _driver.Effects);

        _driver.Enter("restarted", RepairCause.Unverified, 10);
        Assert.Equal([new RepairEffect.Check<int>(50)], Tick(10));
        Check(11, "baa");
        Assert.Equal(RepairStage.Replacing, _driver.Phase);
    }

    [Fact]
    public void A_member_backs_off_after_two_replacements_until_a_later_check_agrees()
    {
        Check(1, "baa");
        DifferAndReplace(2);
        DifferAndReplace(3);
        Assert.Equal(RepairStage.Verifying, _driver.Phase);
        Check(5, "baa");
        Assert.Contains(new RepairEffect.BackOff(_driver.Reason!), _driver.Effects);
        Check(4, "aaa");
        Check(5, "aaa");
        Assert.Equal(5 + RepairDriver<int>.BackoffNs, _driver.NextNs);
        Check(6, "aaa");
        Assert.Equal([new RepairEffect.StopServing("it still differed at index 5", RepairCause.Found)], Tick(6));
    }

    [Theory]
    [InlineData("abc", true, true, true)]
    [InlineData("abc", false, true, false)]
    [InlineData("abc", true, false, false)]
    [InlineData("aab", true, true, false)]
    public void Without_a_majority_the_leader_raises_an_alarm_and_keeps_its_state(string hashes, bool leads, bool hasAlarms, bool raises)
    {
        _driver = new(self: 1, state: 0, first: 0, intervalNs: null) { Alarm = hasAlarms ? new QuarantineAlarm(1) : null };
        Check(1, hashes, leads);
        Assert.Equal((RepairStage.None, raises ? long.MinValue : long.MaxValue), (_driver.Phase, _driver.NextNs));
        Assert.Equal(raises, Tick(1) is [RepairEffect.Alarm { Member: 0, IsLifted: false }]);
    }

    [Fact]
    public void A_verified_member_serves_once_when_its_own_alarm_is_lifted()
    {
        RepairEffect.Alarm lift = LiftProposed();
        Assert.Empty(Tick(3));
        _driver.Ended(lift with { Member = 0 }, isApplied: true, 3);
        _driver.Ended(lift, isApplied: false, 3);
        Assert.Equal(RepairStage.Verified, _driver.Phase);
        Assert.Empty(Tick(2 + QuarantineAlarm.RetryAfterNs));
        Assert.Equal([lift], Tick(3 + QuarantineAlarm.RetryAfterNs));
        _driver.Ended(lift, isApplied: true, 4 + QuarantineAlarm.RetryAfterNs);
        _driver.Ended(lift, isApplied: true, 5 + QuarantineAlarm.RetryAfterNs);
        Assert.Single(_driver.Effects.OfType<RepairEffect.Serve>());
    }

    [Fact]
    public void An_alarm_that_arrives_after_its_lifting_is_lifted_again()
    {
        RepairEffect.Alarm lift = LiftProposed();
        _driver.Ended(lift, isApplied: true, 3);
        _driver.Alarm!.Applied(isLifted: false, 4);
        Assert.Equal([lift], Tick(4));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_of_an_earlier_quarantine_lifts_the_alarm_of_a_new_one(bool wasLifted)
    {
        RepairEffect.Alarm lift = LiftProposed();
        _driver.Ended(lift, wasLifted, 3);
        _driver.Enter("damaged again", RepairCause.Found, 4);
        _driver.Alarm!.Applied(isLifted: false, 4);
        _driver.Alarm.Applied(isLifted: true, 4);
        _driver.Alarm.Applied(isLifted: false, 4);
        Assert.Equal([new RepairEffect.Alarm(1, IsLifted: false, Episode: 2)], Tick(4 + QuarantineAlarm.RetryAfterNs));
    }

    private RepairEffect.Alarm LiftProposed()
    {
        _driver = new(self: 1, state: 0, first: 0, intervalNs: null) { Alarm = new QuarantineAlarm(1) };
        DifferAndReplace(1);
        _driver.Ended(Tick(1)[0], isApplied: true, 1);
        Check(2, "aaa");
        return Assert.IsType<RepairEffect.Alarm>(Assert.Single(Tick(2)));
    }

    private void DifferAndReplace(long index)
    {
        Check(index, "baa");
        _driver.Replaced(index, nowNs: index);
    }

    /// <summary>The index is also the time.</summary>
    private void Check(long index, string hashes, bool leads = false)
    {
        _driver.Opened(index, from: 7, leads);
        foreach ((int i, char hash) in hashes.Index())
        {
            _driver.Reported(new HashReport<int>((ulong)i + 1, _driver.Vote.State, index, 1, hash, 50, 0, 0, 0), [1, 2, 3], leads, nowNs: index);
        }
    }

    private RepairEffect[] Tick(long nowNs, bool leads = true)
    {
        _driver.Effects.Clear();
        _driver.Tick(nowNs, leads);
        return [.. _driver.Effects];
    }
}
