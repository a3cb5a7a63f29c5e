using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>Which commands pass an alarm or a full volume, and how a quarantine differs from an alarm.</summary>
public sealed class StoreAlarmRuleTests
{
    private readonly TracedHome _home = new();

    [Fact]
    public void Each_command_is_refused_by_the_alarms_that_concern_it()
    {
        using StoreHarness corrupt = InMemory();
        using StoreHarness full = InMemory();
        corrupt.Do(AlarmOf(AlarmType.Corrupt, 1));
        full.Do(AlarmOf(AlarmType.Nospace, 1));
        (Command Command, bool Changes, bool Adds, bool MayUseReserve)[] cases =
        [
            (PutOf("a", "1"), true, true, false),
            (GrantOf(1), true, true, false),
            (new() { Txn = Else(PutOp("a")) }, true, true, false),
            (new() { Txn = Then(DeleteOp("a")) }, true, false, true),
            (new() { DeleteRange = new() }, true, false, true),
            (new() { Compact = new() }, true, false, true),
            (RevokeOf(1), true, false, true),
            (new() { Standby = new() { Changes = new() } }, true, false, false),
            (new() { Standby = new() { Fragment = new() } }, true, false, false),
            (new() { Standby = new() { Load = new() } }, false, false, false),
            (new() { Standby = new() { BeginCopy = new() } }, false, false, false),
            (new() { Standby = new() { EndCopy = new() } }, false, false, false),
            (new() { Standby = new() { BeginTakeover = new() } }, false, false, false),
            (new() { Standby = new() { Promote = new() } }, false, false, true),
            (new() { Auth = new() { IssueToken = new() } }, false, false, true),
            (new() { Auth = new() { UserAdd = new() } }, false, false, false),
            (new() { Member = new() }, false, false, false),
            (new() { Alarm = new() }, false, false, true),
            (OpenOf(1), false, false, true),
        ];
        Assert.All(cases, one =>
        {
            Assert.Equal(one.Changes ? StoreErrors.Corrupt : null, corrupt.Store.WouldRefuse(one.Command));
            Assert.Equal(one.Adds ? StoreErrors.NoSpace : null, full.Store.WouldRefuse(one.Command));
            Assert.Equal(one.MayUseReserve, full.Store.MayUseReserve(one.Command.ToByteArray()));
        });
        Assert.False(full.Store.MayUseReserve(new byte[] { 0xFF }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void An_alarm_of_an_unknown_kind_is_not_raised(int kind)
    {
        StoreHarness store = _home.Open();
        Assert.Empty(((AlarmResponse)store.Do(AlarmOf((AlarmType)kind, 1))).Alarms);
        Assert.Empty(store.Store.Alarms);
    }

    [Theory]
    [InlineData("quarantine", 1U, true, false)]
    [InlineData("quarantine quarantine", 1U, true, false)]
    [InlineData("quarantine lift", 1U, false, false)]
    [InlineData("lift", 1U, false, false)]
    [InlineData("raise quarantine", 1U, false, true)]
    [InlineData("raise lift", 1U, false, true)]
    [InlineData("quarantine raise", 1U, false, true)]
    [InlineData("quarantine raise clear", 1U, false, false)]
    [InlineData("quarantine lift", 0U, false, true)]
    public void A_quarantine_neither_replaces_nor_lifts_an_alarm(string steps, uint member, bool isQuarantined, bool isCorrupt)
    {
        StoreHarness store = _home.Open();
        store.DoAll([.. steps.Split(' ').Select(step => step switch
        {
            "raise" => AlarmOf(AlarmType.Corrupt, member),
            "clear" => new Command { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Corrupt, MemberID = member } },
            _ => new Command { StateHash = new() { Quarantine = new() { Member = member, Lifted = step == "lift" } } },
        })]);
        Assert.All([store.Store, _home.Open().Store], one => Assert.Equal((isQuarantined, isCorrupt), (one.IsQuarantined(member), one.IsCorrupt)));
    }
}
