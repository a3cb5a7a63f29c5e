using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using static Veche.Replica.Tests.Forks.WrittenLogs;

namespace Veche.Replica.Tests.Forks;

/// <summary>Member 1 of three has the log "2a 2a".</summary>
public sealed class RefusalsTests
{
    private readonly Dictionary<ulong, long?> _connectedSinceNs = [];
    private readonly Refusals _refusals;

    public RefusalsTests() => _refusals = new(1_000_000_000, member => _connectedSinceNs.GetValueOrDefault(member.Value));

    [Fact]
    public void A_peer_that_has_all_its_entries_stops_it() => Assert.True(Stops(peer: 3, ownLeader: 1, log: "2a 2a 3b"));

    [Fact]
    public void A_peer_without_a_leader_stops_no_member_of_another_history() => Assert.False(Stops(peer: 3, ownLeader: 0));

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_peer_that_parted_from_it_stops_it_only_if_it_was_forced_since(long forcedTerm, bool stops) =>
        Assert.Equal(stops, Stops(peer: 3, ownLeader: 1, log: "2a 3b", second: 1, forcedTerm: forcedTerm));

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void The_side_that_serves_stops_a_member_without_a_leader_of_its_own(ulong leader) => Assert.True(Stops(peer: 3, leader, peerServes: true));

    [Fact]
    public void A_majority_that_serves_outlasts_an_election()
    {
        Assert.False(Stops(peer: 3, ownLeader: 2, peerServes: true));
        Assert.False(Stops(peer: 3, ownLeader: 0, peerServes: true, second: 9));
        Assert.True(Stops(peer: 3, ownLeader: 0, peerServes: true, second: 10));
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public void Recent_refusals_that_leave_no_quorum_stop_it_once_it_has_no_leader(int second, bool stops)
    {
        Assert.False(Stops(peer: 3, ownLeader: 1));
        Assert.False(Stops(peer: 2, ownLeader: 1, second: second));
        Assert.Equal(stops, Stops(peer: 2, ownLeader: 0, second: second));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void A_refusal_ends_when_that_peer_accepts_a_later_connection(int second, bool stops)
    {
        Assert.False(Stops(peer: 2, ownLeader: 0, second: 2));
        _connectedSinceNs[2] = second * 1_000_000_000L;
        Assert.Equal(stops, Stops(peer: 3, ownLeader: 2, second: 4));
    }

    private bool Stops(ulong peer, ulong ownLeader, bool peerServes = false, string log = "2b", int second = 0, long forcedTerm = 0)
    {
        var own = new MemberView(Configuration.Of([new(1), new(2), new(3)]), [], new MemberId(ownLeader), 2, 2) { Lineage = LineageOf("2a 2a"), LastIndex = 2 };
        return _refusals.Stops(own, new MemberId(peer), HistoryOf(log), peerServes, second * 1_000_000_000L, forcedTerm);
    }
}
