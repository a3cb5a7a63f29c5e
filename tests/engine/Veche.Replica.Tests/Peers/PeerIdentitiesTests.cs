using Veche.Raft;
using Veche.Replica.Peers;
using Veche.Replica.Recovery;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Peers;

/// <summary>What a member remembers of the logs, the founders and the removals of its peers.</summary>
public sealed class PeerIdentitiesTests
{
    private readonly PeerIdentities _known = new(Self, []) { Founders = new Founders(10) };

    public PeerIdentitiesTests() => _known.Follow(Three, isCommitted: true);

    [Fact]
    public void A_member_is_admitted_only_with_its_first_log_and_only_news_must_be_saved()
    {
        _known.IsUnsaved = false;
        Assert.Equal((HandshakeStatus.Welcome, true), (_known.Admit(Second, 21), _known.IsUnsaved));
        _known.IsUnsaved = false;
        Assert.Equal((HandshakeStatus.LostItsDisk, HandshakeStatus.Welcome), (_known.Admit(Second, 23), _known.Admit(Second, 21)));
        _known.Founders = new Founders(10);
        _known.Forget(Fourth);
        Assert.False(_known.IsUnsaved);
        _known.Forget(Second);
        Assert.Equal((true, true), (_known.IsUnsaved, _known.Matches(Second, 23)));
    }

    [Fact]
    public void The_log_of_a_stranger_is_noted_only_by_a_member_that_knows_no_others()
    {
        _known.Admit(Fourth, 41);
        Assert.Equal(HandshakeStatus.Welcome, _known.Admit(Fourth, 43));
        _known.Follow(Configuration.Empty, isCommitted: true);
        _known.Admit(Fourth, 41);
        Assert.Equal(HandshakeStatus.LostItsDisk, _known.Admit(Fourth, 43));
    }

    [Fact]
    public void A_first_member_of_a_restored_cluster_must_be_restored_too()
    {
        var restored = new RestoredFounders(7, Three.Voters);
        var known = new PeerIdentities(Self, [], restored);
        Assert.Equal(HandshakeStatus.LostItsDisk, known.Admit(Second, LogIncarnation.New(4).Value));
        Assert.Equal(HandshakeStatus.Welcome, known.Admit(Second, restored.IncarnationWith(5)));
        Assert.Equal(HandshakeStatus.Welcome, known.Admit(Fourth, LogIncarnation.New(4).Value));
    }

    [Fact]
    public void Only_a_committed_configuration_with_members_removes_an_id()
    {
        var two = Configuration.Of([Self, Second]);
        _known.Follow(Configuration.Empty, isCommitted: true);
        _known.Admit(Third, 31);
        _known.Admit(Fourth, 41);
        _known.Follow(two, isCommitted: false);
        Assert.False(_known.IsRemoved(Third));
        _known.Follow(two, isCommitted: true);
        Assert.True(_known.IsRemoved(Third));
        Assert.Equal("2:0:Member 3:31:Removed 4:41:Unknown", Told());
    }

    [Fact]
    public void The_log_of_a_removed_id_that_is_being_added_again_is_noted()
    {
        _known.Follow(Configuration.Of([Self, Second]), isCommitted: true);
        _known.Follow(Three, isCommitted: false);
        _known.Admit(Third, 31);
        Assert.Equal("2:0:Member 3:31:Removed", Told());
    }

    [Theory]
    [InlineData(2ul, "2:21:Member 3:31:Member 4:41:Removed 5:51:Unknown")]
    [InlineData(9ul, "2:21:Member 3:0:Member")]
    public void A_members_greeting_fills_in_unknown_logs_and_the_removals_of_strangers(ulong from, string expected)
    {
        _known.Admit(Second, 21);
        PeerIdentity[] told =
        [
            new(Self, 11, PeerStanding.Removed),
            new(Second, 23, PeerStanding.Member),
            new(Third, 31, PeerStanding.Removed),
            new(Fourth, 41, PeerStanding.Removed),
            new(new MemberId(5), 51, PeerStanding.Member),
        ];
        Assert.Equal(GreetingVerdict.Accepted, _known.Greet(new MemberId(from), told, hasEntries: true, 0));
        Assert.Equal(expected, Told());
    }

    [Theory]
    [InlineData(10ul, true, 10ul, true, "Accepted 10")]
    [InlineData(10ul, true, 20ul, true, "OtherFounders 10")]
    [InlineData(10ul, true, 20ul, false, "NotAddedYet 10")]
    [InlineData(10ul, false, 20ul, true, "Accepted 20")]
    [InlineData(10ul, false, 20ul, false, "OtherFounders 10")]
    [InlineData(10ul, false, 0ul, true, "Accepted 10")]
    [InlineData(0ul, true, 20ul, true, "Accepted 0")]
    public void Known_founders_must_agree_unless_a_blank_log_joins_a_history(ulong own, bool hasEntries, ulong theirs, bool theyHaveEntries, string expected)
    {
        _known.Founders = new Founders(own);
        PeerIdentity told = new(MemberId.None, theirs, theyHaveEntries ? PeerStanding.Member : PeerStanding.Unknown);
        Assert.Equal(expected, $"{_known.Greet(Second, [told], hasEntries, 0)} {_known.Founders.Value}");
    }

    [Fact]
    public void A_blank_log_takes_no_founders_from_a_stranger() => Assert.Equal(GreetingVerdict.OtherFounders, Foreign(9, hasEntries: false));

    [Fact]
    public void A_member_must_stop_when_foreign_peers_outnumber_its_other_voters()
    {
        Assert.Equal((GreetingVerdict.OtherFounders, GreetingVerdict.StillOtherFounders), (Foreign(2), Foreign(2)));
        Assert.Equal((GreetingVerdict.OtherFounders, GreetingVerdict.Outnumbered), (Foreign(8), Foreign(9)));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_foreign_peer_counts_for_ten_seconds(long laterNs, bool counts)
    {
        Foreign(2, nowNs: 1000 * Ms);
        Assert.Equal(counts ? GreetingVerdict.Outnumbered : GreetingVerdict.OtherFounders, Foreign(3, (11_000 * Ms) + laterNs));
    }

    [Fact]
    public void At_most_a_hundred_foreign_peers_are_reported_and_each_once_while_it_keeps_connecting()
    {
        _known.Follow(Configuration.Of(Enumerable.Range(1, 101).Select(static id => new MemberId((ulong)id))), isCommitted: false);
        Assert.Equal(100, Enumerable.Range(200, 101).Count(id => Foreign((ulong)id) == GreetingVerdict.OtherFounders));
        Foreign(200, 9000 * Ms);
        Assert.Equal(GreetingVerdict.StillOtherFounders, Foreign(200, 18_000 * Ms));
    }

    [Fact]
    public void A_full_list_takes_no_new_id_but_still_learns_of_those_in_it()
    {
        PeerIdentity[] stored =
            [.. Enumerable.Range(4, PeerIdentities.MaxCount - 2).Select(static id => new PeerIdentity(new MemberId((ulong)id), 0, PeerStanding.Member))];
        var known = new PeerIdentities(Self, stored);
        Array.ForEach([Second, Third, Fourth], member => known.Admit(member, 1));
        Assert.Equal((false, true, false), (known.Matches(Second, 3), known.Matches(Third, 3), known.Matches(Fourth, 3)));
    }

    private GreetingVerdict Foreign(ulong from, long nowNs = 0, bool hasEntries = true) =>
        _known.Greet(new MemberId(from), new Founders(20).ToRecords(hasEntries: true), hasEntries, nowNs);

    private string Told() =>
        string.Join(' ', Founders.Without(_known.Tell(hasEntries: true)).Select(static peer => $"{peer.Member}:{peer.Incarnation}:{peer.Standing}"));
}
