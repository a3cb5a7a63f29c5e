using System.Net;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Replica.Start;
using static Veche.Hosting.Tests.GuardedTally;

namespace Veche.Hosting.Tests;

/// <summary>One build after another starts on the same storage.</summary>
public sealed class ReplayGuardTests : IDisposable
{
    internal static readonly ReplicaHostOptions Options = new()
    {
        Id = new MemberId(1),
        ClusterId = 42,
        InitialMembers = new Dictionary<MemberId, DnsEndPoint> { [new MemberId(1)] = new("127.0.0.1", 1) },
        Listen = [],
        LogSegmentBytes = LogOptions.MinSegmentBytes,
    };

    private readonly MemoryDisk _disk = new();
    private readonly RecordedLog _lines = new();
    private readonly HostLog _log;
    private readonly OpenedMember _storage;

    public ReplayGuardTests()
    {
        _log = new HostLog(_lines, Options.Id);
        _storage = OpenedStorage.Open(Options with { MemoryDisk = _disk }, new Adder(), _log).Member;
    }

    [Fact]
    public void Only_a_new_build_proves_its_Load_and_only_between_own_Saves_its_Save()
    {
        (bool?, bool) Proves(TypedStateMachine code, ReplicaHostOptions options)
        {
            using var guard = Guard(code, options);
            return (code.VerifiesLoad, code.SaveProof is not null);
        }

        Assert.Equal((true, false), Proves(new GuardedTally(), Options));
        RunFirstBuild();
        Assert.Equal((false, false), Proves(new GuardedTally(), Options));
        Assert.Equal((true, true), Proves(new GuardedTally(2), Options));
        Assert.Equal((true, false), Proves(new Tally(), Options));
        Assert.Equal((true, false), Proves(new GuardedTally(2), Options with { StateComparison = StateComparison.ResultsOnly }));
        Assert.Equal((true, false), Proves(new GuardedTally(2), Options with { StateIsLost = true }));
        Assert.Equal((false, false), Proves(new GuardedTally(2), Options with { VerifiesReplay = false }));
    }

    [Fact]
    public void The_recorded_types_name_the_build()
    {
        RunFirstBuild();
        using var guard = Guard(new GuardedTally(), Options);
        Assert.Contains(guard.ActiveTypes().Values, static value => value.Contains(nameof(GuardedTally), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("not verified")]
    [InlineData("lost")]
    [InlineData("differs")]
    public void Results_are_forgotten_when_they_are_not_to_be_reproduced(string cause)
    {
        RunFirstBuild();
        if (cause == "differs")
        {
            _disk.Open(StateAgreement.FileName).Dispose();
        }

        ReplicaHostOptions options = Options with { VerifiesReplay = cause != "not verified", StateIsLost = cause == "lost" };
        using var guard = Guard(new GuardedTally(), options);
        Assert.Equal(cause == "nothing", guard.ResultAt(new LogPosition(2, 1)) is not null);
    }

    [Fact]
    public void Code_starts_only_when_it_has_reproduced_the_results()
    {
        RunFirstBuild();
        var sound = new GuardedTally();
        Assert.True(Replay(sound));
        Assert.True(sound is { SaveProof: null, VerifiesLoad: null, Applied.Index: 2 });

        var changed = new GuardedTally { Answer = static amount => -amount };
        AssertRefused("gets another result", changed);
        AssertRefused("entry 2 was applied before, and now throws", new GuardedTally { Answer = static _ => throw new OverflowException() });
        AssertRefused("needs the rules of version 1", new GuardedTally(2));
        Assert.True(Replay(new GuardedTally { Answer = static amount => -amount }, Options with { VerifiesReplay = false }));
    }

    [Fact]
    public void A_damaged_state_is_to_be_replaced_and_is_no_fault_of_the_code()
    {
        RunFirstBuild();
        var code = new GuardedTally { Answer = static _ => throw new StateDamagedException("a page is torn") };
        Assert.False(Replay(code));
    }

    [Fact]
    public void Types_are_recorded_once_when_the_code_is_active()
    {
        var code = new GuardedTally();
        using var guard = Guard(code, Options);
        guard.Applied(code.Run(EntryAt(1)));
        Assert.Empty(guard.ActiveTypes());
        guard.Applied(code.Run(EntryAt(2, code.Activation([code.Own]))));
        Assert.Equal("Int64", guard.ActiveTypes()["count.Amount"]);
        long syncs = _disk.SyncCount;
        guard.Applied(code.Run(EntryAt(3)));
        Assert.Equal(syncs, _disk.SyncCount);
    }

    [Fact]
    public void A_member_that_joins_is_a_newcomer_until_it_has_the_types_of_another()
    {
        ReplicaHostOptions joining = Options with { Join = true };
        using var unverified = Guard(new GuardedTally(), joining with { VerifiesReplay = false });
        var code = new GuardedTally();
        using var guard = Guard(code, joining);
        guard.Replay(code, _storage);
        guard.Applied(code.Run(EntryAt(1, code.Activation([code.Own]))));
        Assert.Equal((false, true, (bool?)true, 0), (unverified.IsNewcomer, guard.IsNewcomer, code.VerifiesLoad, guard.ActiveTypes().Count));
        guard.Admit(new() { ["a"] = "b" });
        using var restarted = Guard(new GuardedTally(), joining);
        Assert.Equal((false, false), (guard.IsNewcomer, restarted.IsNewcomer));
    }

    [Fact]
    public void A_full_disk_is_logged_once_each_time_and_stops_nothing()
    {
        using var guard = Guard(new GuardedTally(), Options);
        using var record = new AppliedRecord(_disk, _storage.Incarnation.Value);
        foreach ((long index, long freeBytes, int warnings) in new (long, long, int)[] { (1, 0, 1), (2, 0, 1), (3, 100, 1), (40, 0, 2) })
        {
            _disk.FreeBytes = freeBytes;
            guard.Hashed(index, new Dictionary<string, ulong>());
            Assert.Equal(warnings, _lines.Warnings.Count());
        }

        guard.Hashed(5, parts: null);
        Assert.Equal(3, record.ReadState().Index);
    }

    public void Dispose() => _storage.Dispose();

    private ReplayGuard Guard(TypedStateMachine code, ReplicaHostOptions options) =>
        new(code, _storage, OpenedStorage.SettingsOf(options)) { NotRecorded = _log.ResultsNotRecorded };

    private void RunFirstBuild()
    {
        var code = new GuardedTally();
        Entry[] entries = [EntryAt(1, code.Activation([code.Own])), EntryAt(2)];
        _storage.Log.Write(new LogWrite { WriteId = 1, HardState = new HardState(1, MemberId.None), Entries = entries });
        _storage.Log.Sync();
        using var guard = Guard(code, Options);
        guard.Applied(code.Run(entries));
    }

    private bool Replay(GuardedTally code, ReplicaHostOptions? options = null)
    {
        using var guard = Guard(code, options ?? Options);
        return guard.Replay(code, _storage);
    }

    private void AssertRefused(string why, GuardedTally code) =>
        Assert.Contains(why, Assert.Throws<StartRefusedException>(() => Replay(code)).Message, StringComparison.Ordinal);
}
