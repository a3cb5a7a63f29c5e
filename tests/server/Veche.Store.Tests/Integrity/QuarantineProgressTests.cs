using Veche.Replica.Integrity;
using Veche.Store.Integrity;
using Veche.Store.Tests.Standby;

namespace Veche.Store.Tests.Integrity;

/// <summary>What a quarantine tells its host, and what it keeps across a restart.</summary>
public sealed class QuarantineProgressTests
{
    private readonly StateQuarantine _quarantine = new(self: 1, state: 70, checkIntervalNs: null, maxCheckBytes: 1000);

    [Fact]
    public void A_replaced_state_has_a_new_number_and_its_alarm_and_check_are_due_together()
    {
        _quarantine.Enter("odd", doubtful: null, next: 90, 0);
        _quarantine.Replaced(50, 0);
        List<QuarantineProposal> due = [];
        _quarantine.TakeDue(0, leads: false, due);
        Assert.Equal((90UL, 50), (_quarantine.State, _quarantine.ReplacedAt));
        Assert.Equal(["Check", "Quarantine"], due.Select(static proposal => proposal.Command.BodyCase.ToString()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_last_agreement_is_remembered_while_the_next_check_is_open()
    {
        _quarantine.Hear(new() { Check = new() }, 10, [1], leads: false, 0);
        _quarantine.Hear(new() { Report = new() { Member = 1, State = 70, Index = 10, Format = 1 } }, 11, [1], leads: false, 0);
        _quarantine.Hear(new() { Check = new() }, 20, [1], leads: false, 0);
        Assert.Equal(10, _quarantine.AgreedAt);
    }

    [Theory]
    [InlineData(nameof(RepairCause.Found), false, true)]
    [InlineData(nameof(RepairCause.Distrusted), false, true)]
    [InlineData(nameof(RepairCause.Unverified), false, false)]
    [InlineData(nameof(RepairCause.Found), true, false)]
    public void A_store_is_marked_as_damaged_unless_it_is_only_unverified_or_already_put_aside(string cause, bool awaitsState, bool isMarked)
    {
        var home = new StandbyHome { AwaitsState = awaitsState };
        using StoreHarness store = home.Open();
        LogChecks.Mark(store.Store, Enum.Parse<RepairCause>(cause));
        Assert.Equal(isMarked, home.IsMarkedDamaged);
    }
}
