using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests;

/// <summary>A disk that fills up. Commands need 8,000 free bytes, entries 4,000, and 1,000 bytes of commands may be written after that.</summary>
public sealed class SpaceDriverTests
{
    private static readonly Entry Ordinary = Sized(100);
    private static readonly Entry Freeing = Ordinary with { Data = CommandHeader.Wrap(Self, 1, "free"u8) };

    private readonly SpaceDriver _driver = new(minFreeBytes: 8000, static command => command.Span.SequenceEqual("free"u8));
    private long _lastWrite;

    [Theory]
    [InlineData(8000, false, true)]
    [InlineData(7999, true, true)]
    [InlineData(4000, true, true)]
    [InlineData(3999, true, false)]
    public void Commands_are_refused_first_and_a_followers_writes_wait_later(long freeBytes, bool isLow, bool isWritten)
    {
        Assert.Equal(isWritten ? SpaceEffect.Resume : SpaceEffect.None, Measure(freeBytes));
        LogWrite write = Write(Ordinary);
        Assert.Equal(SpaceEffect.None, _driver.Queued(write, leads: false));
        Assert.Equal((isLow, isWritten, !isWritten), (_driver.IsLow, _driver.Admits(write), _driver.MustWait));
        Measure(8000);
        Assert.Equal((false, true, false), (_driver.IsLow, _driver.Admits(write), _driver.MustWait));
    }

    [Fact]
    public void A_write_that_was_queued_while_there_was_space_is_written()
    {
        LogWrite write = Write(Ordinary);
        _driver.Queued(write, leads: false);
        Measure(0);
        Assert.True(_driver.Admits(write));
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("vote")]
    [InlineData("freeing")]
    [InlineData("configuration")]
    [InlineData("no header")]
    [InlineData("snapshot")]
    public void A_write_that_must_not_wait_takes_those_before_it_along(string kind)
    {
        Measure(0);
        LogWrite waiting = Write(Ordinary);
        _driver.Queued(waiting, leads: false);
        LogWrite urgent = kind switch
        {
            "vote" => Write() with { HardState = new HardState(2, Second) },
            "freeing" => Write(Ordinary, Freeing),
            "configuration" => Write(Ordinary with { Kind = EntryKind.Configuration }),
            "no header" => Write(Ordinary with { Data = default }),
            "snapshot" => Write(Sized(5000)) with { Reset = Point(9) },
            _ => Write(Ordinary),
        };
        Assert.Equal(SpaceEffect.Resume, _driver.Queued(urgent, leads: kind == "leader"));
        Assert.Equal((true, true), (_driver.Admits(waiting), _driver.Admits(urgent)));
    }

    [Theory]
    [InlineData(900, true)]
    [InlineData(901, false)]
    public void Late_commands_are_bounded_anew_each_time_that_the_disk_fills(int bytes, bool isWritten)
    {
        for (int time = 0; time < 2; time++)
        {
            Measure(0);
            Assert.True(Propose(Ordinary));
            Assert.Equal(isWritten, Propose(Sized(bytes)));
            Assert.True(Propose(Freeing));
            Measure(8000);
            Assert.True(Propose(Ordinary));
        }
    }

    [Fact]
    public void A_log_without_its_next_segment_waits_until_it_has_room()
    {
        _driver.LogFull();
        Assert.Equal((SpaceEffect.None, true), (Measure(8000, logHasRoom: false), _driver.MustWait));
        Assert.Equal((SpaceEffect.Resume, false), (Measure(8000), _driver.MustWait));
        Assert.Equal(SpaceEffect.Resume, Measure(8000, logHasRoom: false));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void A_leader_hands_over_once_for_an_ordinary_command_that_it_proposed_late(bool led, bool frees, bool handsOver)
    {
        Measure(0);
        _driver.Queued(Write(frees ? Freeing : Ordinary), led);
        _driver.Queued(Write(Freeing), led);
        Assert.Equal(handsOver ? SpaceEffect.HandOver : SpaceEffect.None, Measure(0));
        _driver.HandOverEnded();
        Assert.Equal(SpaceEffect.None, Measure(0));
    }

    [Fact]
    public void A_leader_whose_log_waits_hands_over_to_another_voter_one_attempt_at_a_time()
    {
        Assert.Equal(SpaceEffect.None, Waits(Second, voters: 2));
        Assert.Equal(SpaceEffect.None, Waits(Self, voters: 1));
        Assert.Equal((SpaceEffect.HandOver, SpaceEffect.None, SpaceEffect.None), (Waits(Self, 2), Waits(Self, 2), Waits(Self, 2)));
        _driver.HandOverEnded();
        Assert.Equal(SpaceEffect.HandOver, Waits(Self, voters: 2));

        SpaceEffect Waits(MemberId leader, int voters) =>
            _driver.Measured(0, logHasRoom: true, logWaits: true, new StepContext(0, Self, leader, Configuration.Of(Three.Voters.Take(voters))));
    }

    private static Entry Sized(int bytes) => EntriesOf(1, 1, entryBytes: bytes)[0];

    private LogWrite Write(params Entry[] entries) => new() { WriteId = ++_lastWrite, Entries = entries };

    private bool Propose(Entry entry)
    {
        LogWrite write = Write(entry);
        _driver.Queued(write, leads: true);
        return _driver.Admits(write);
    }

    private SpaceEffect Measure(long freeBytes, bool logHasRoom = true) =>
        _driver.Measured(freeBytes, logHasRoom, logWaits: false, new StepContext(0, Self, Self, Three));
}
