using System.Net;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

public sealed class PeerIdentitiesTests
{
    private static readonly MemberId Self = new(1), Second = new(2), Third = new(3), Stranger = new(9);
    private static readonly Configuration Three = Configuration.Of([Self, Second, Third]), Two = Configuration.Of([Self, Second]);

    private MemoryDisk _disk = new(canCrash: true);

    [Fact]
    public void An_incarnation_is_durable_when_its_member_is_admitted()
    {
        Assert.True(Admits(Open(), Second, 20));
        _disk = _disk.Crash(static () => false);
        Assert.False(Admits(Open(), Second, 21));
        Assert.True(Admits(Open(), Second, 20));
    }

    [Fact]
    public void A_process_that_is_no_member_may_be_emptied_and_is_not_believed()
    {
        PeerFileRoster identities = Open();
        Assert.True(Admits(identities, Stranger, 90));
        Assert.True(Admits(identities, Stranger, 91));
        identities.Greet(Stranger, [new(Second, 21, PeerStanding.Member), new(new MemberId(8), 0, PeerStanding.Removed)], hasEntries: true);
        Assert.True(Admits(identities, Second, 20));
        Assert.False(identities.IsRemoved(new MemberId(8)));
    }

    [Fact]
    public void A_peer_adds_to_what_is_known_and_overrules_nothing()
    {
        PeerFileRoster identities = Open();
        Assert.True(Admits(identities, Third, 30));
        identities.Greet(Second, [new(Third, 31, PeerStanding.Removed), new(Stranger, 90, PeerStanding.Removed)], hasEntries: true);
        Assert.Equal((true, false), (Admits(identities, Third, 30), identities.IsRemoved(Third)));
        Assert.Equal((false, true), (Admits(Open(), Stranger, 91), Open().IsRemoved(Stranger)));
    }

    [Fact]
    public void Only_a_committed_configuration_removes_an_id()
    {
        PeerFileRoster identities = Open();
        identities.Follow(Two, isCommitted: false);
        Assert.False(identities.IsRemoved(Third));
        identities.Follow(Two, isCommitted: true);
        Assert.True(identities.IsRemoved(Third));
    }

    [Fact]
    public void A_failed_save_is_reported_and_tried_again()
    {
        List<string> logged = [];
        PeerFileRoster identities = Open(new Lines(logged));
        _disk.SyncFailure = "no space";
        Assert.True(Admits(identities, Second, 20));
        Assert.Contains("no space", Assert.Single(logged), StringComparison.Ordinal);
        _disk.SyncFailure = null;
        Assert.False(Admits(identities, Second, 21));
        Assert.False(Admits(Open(), Second, 21));
    }

    [Fact]
    public void Damage_to_any_byte_of_the_file_is_refused_with_what_to_do()
    {
        Open();
        using IDiskFile file = _disk.Open(PeerFile.Name);
        byte[] intact = new byte[file.Length];
        file.Read(0, intact);
        for (int offset = 0; offset < intact.Length; offset++)
        {
            file.Write(0, intact);
            file.Write(offset, [(byte)~intact[offset]]);
            Assert.Contains("Delete it", Assert.Throws<InvalidDataException>(() => Open()).Message, StringComparison.Ordinal);
            file.Write(0, intact);
            file.Truncate(offset);
            Assert.Throws<InvalidDataException>(() => Open());
        }
    }

    [Fact]
    public void The_founders_are_the_record_of_id_0()
    {
        Admits(Open(), Second, 0x21);
        using IDiskFile file = _disk.Open(PeerFile.Name);
        byte[] bytes = new byte[file.Length - 4];
        file.Read(0, bytes);
        Assert.Equal(
            "01 0000000000000000 04C4040401000000 00 0200000000000000 2100000000000000 01 0300000000000000 0000000000000000 01".Replace(" ", "", StringComparison.Ordinal),
            Convert.ToHexString(bytes));
    }

    [Theory]
    [InlineData(true, true, nameof(GreetingVerdict.OtherFounders))]
    [InlineData(false, false, nameof(GreetingVerdict.OtherFounders))]
    [InlineData(true, false, nameof(GreetingVerdict.NotAddedYet))]
    [InlineData(false, true, nameof(GreetingVerdict.Accepted))]
    public void Only_a_blank_log_takes_other_founders(bool hasEntries, bool peerHasEntries, string verdict) =>
        Assert.Equal(verdict, $"{Open().Greet(Second, Founders.Of([Second], 0).ToRecords(peerHasEntries), hasEntries)}");

    [Fact]
    public void A_member_stops_when_most_voters_have_shown_other_founders_lately()
    {
        var identities = new PeerIdentities(Self, Founders.Of([Self], 0).ToRecords(hasEntries: false));
        identities.Follow(Three, isCommitted: true);
        GreetingVerdict Greet(MemberId peer, long second) => identities.Greet(peer, Founders.Of([Second], 0).ToRecords(true), true, second * 1_000_000_000);
        Assert.Equal(GreetingVerdict.OtherFounders, Greet(Second, 0));
        Assert.Equal(GreetingVerdict.StillOtherFounders, Greet(Second, 1));
        Assert.Equal(GreetingVerdict.OtherFounders, Greet(Third, 12));
        Assert.Equal(GreetingVerdict.Outnumbered, Greet(Second, 13));
    }

    [Fact]
    public void Whatever_peers_say_a_member_is_admitted_with_one_log_only()
    {
        var random = new Random(1);
        MemberId Any() => new((ulong)random.Next(6));
        for (int run = 0; run < 200; run++)
        {
            _disk = new MemoryDisk(canCrash: true);
            HashSet<ulong> admitted = [];
            for (int step = 0; step < 20; step++, _disk = _disk.Crash(static () => false))
            {
                PeerFileRoster roster = Open();
                roster.Follow(random.Next(2) == 0 ? Two : Three, isCommitted: random.Next(2) == 0);
                roster.Greet(Any(), [new(Any(), (ulong)random.Next(4), (PeerStanding)random.Next(4))], hasEntries: random.Next(2) == 0);
                admitted.UnionWith(new[] { (ulong)random.Next(1, 4) }.Where(incarnation => Admits(roster, Second, incarnation)));
                Assert.False(admitted.Count > 1 || roster.IsRemoved(Second));
            }
        }
    }

    private static bool Admits(PeerFileRoster roster, MemberId member, ulong incarnation) => roster.Admit(member, incarnation) == HandshakeStatus.Welcome;

    private PeerFileRoster Open(ILogger? logger = null)
    {
        var options = new ReplicaHostOptions { Id = Self, ClusterId = 1, InitialMembers = new Dictionary<MemberId, DnsEndPoint>(), Listen = [] };
        var roster = new PeerFileRoster(options, _disk, new HostLog(logger, Self));
        roster.Recover(log: null!, new RaftStart { HardState = default, Base = new SnapshotPoint(LogPosition.Zero, Three) });
        roster.Follow(Three, isCommitted: true);
        return roster;
    }

    private sealed class Lines(List<string> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Add(formatter(state, exception));
    }
}
