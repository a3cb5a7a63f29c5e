using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Peers;
using Veche.Store.Members;

namespace Veche.Store.Tests;

/// <summary>What a member knows of its peers from log entries that its store has not applied.</summary>
public sealed class MemberRosterTests : IDisposable
{
    private static readonly MemberId A = new(1);
    private static readonly MemberId B = new(2);
    private static readonly MemberId C = new(3);

    private readonly KeyValueStore _store = KeyValueStore.Open(new StoreOptions());
    private readonly MemoryDisk _disk = new();
    private readonly List<Entry> _entries = [];
    private readonly MemberRoster _running;

    public MemberRosterTests()
    {
        _running = AfterRestart();
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void An_added_member_is_found_before_the_entry_is_applied()
    {
        Configure(Configuration.Of([A, B], [C]), new MembershipChange { Added = { new MemberAttributes { Id = 3, PeerUrls = { "http://c:1" } } } });
        Assert.All(Both(), roster => Assert.Equal(["http://c:1"], roster.PeerUrlsOf(C, null)));
    }

    [Fact]
    public void An_added_member_is_listed_only_when_its_entry_is_known_to_be_committed()
    {
        Configure(Configuration.Of([A, B], [C]), new MembershipChange { Added = { new MemberAttributes { Id = 3, PeerUrls = { "http://c:1" } } } });
        Assert.All(Both(), roster => Assert.Null(roster.Find(C)));
        Configure(Configuration.Of([A, B, C], outgoingVoters: [A, B]), new MembershipChange());
        Assert.All(Both(), roster => Assert.Equal("http://c:1", roster.Find(C)!.PeerUrls[0]));
    }

    [Fact]
    public void A_moved_member_is_looked_for_at_both_addresses_until_the_entry_is_applied()
    {
        Append(new Command { MemberUpdate = new MemberUpdate { Id = 2, PeerUrls = { "http://new:1" } } });
        Assert.All(Both(), roster => Assert.Equal(["http://new:1", "http://old:1"], roster.PeerUrlsOf(B, "http://old:1")));
        ApplyAll();
        Assert.All(Both(), roster => Assert.Equal(["http://new:1"], roster.PeerUrlsOf(B, "http://old:1")));
    }

    [Fact]
    public void An_entry_behind_many_large_ones_is_found_too()
    {
        for (int i = 0; i < 5; i++)
        {
            Append(StoreHarness.PutOf("k", new string('v', 600_000)));
        }

        Append(new Command { MemberUpdate = new MemberUpdate { Id = 2, PeerUrls = { "http://new:1" } } });
        Assert.Equal(["http://new:1"], AfterRestart().PeerUrlsOf(B, null));
    }

    [Fact]
    public void An_overwritten_entry_is_forgotten()
    {
        Append(new Command { MemberUpdate = new MemberUpdate { Id = 2, PeerUrls = { "http://new:1" } } });
        _running.Observe(new LogWrite { WriteId = 2, KeepThrough = 0 });
        Assert.Equal(["http://old:1"], _running.PeerUrlsOf(B, "http://old:1"));
    }

    [Fact]
    public void A_member_that_lost_its_disk_is_refused_although_its_publication_is_not_applied()
    {
        Append(new Command { Member = new MemberAttributes { Id = 2, Incarnation = 7 } });
        Append(new Command { Member = new MemberAttributes { Id = 2, Incarnation = 8 } });
        Assert.All(Both(), roster => Assert.Equal((HandshakeStatus.LostItsDisk, HandshakeStatus.Welcome), (roster.Admit(B, 8), roster.Admit(B, 7))));
    }

    [Fact]
    public void The_first_incarnation_is_trusted_until_another_is_published()
    {
        Assert.Equal((HandshakeStatus.Welcome, HandshakeStatus.LostItsDisk), (_running.Admit(B, 8), _running.Admit(B, 7)));
        Assert.Equal(HandshakeStatus.Welcome, _running.Admit(C, 5));
        Append(new Command { Member = new MemberAttributes { Id = 2, Incarnation = 7 } });
        Append(new Command { Member = new MemberAttributes { Id = 3, Incarnation = 5 } });
        Assert.Equal([B], _running.TakeWronglyAdmitted());
        Assert.Equal(HandshakeStatus.Welcome, _running.Admit(B, 7));
    }

    /// <summary>Of two voters, the one that stays cannot be elected without the other while the configuration is joint.</summary>
    [Fact]
    public void A_voter_is_refused_only_when_the_end_of_its_removal_is_committed()
    {
        Configure(Configuration.Of([A], outgoingVoters: [A, B]), new MembershipChange { Removed = { 2 } });
        ApplyAll();
        Assert.Contains(2ul, _store.RemovedMembers);
        Assert.All(Both(), roster => Assert.Equal(HandshakeStatus.Welcome, roster.Admit(B, 7)));

        Configure(Configuration.Of([A]), new MembershipChange());
        Assert.All(Both(), roster => Assert.Equal(HandshakeStatus.Welcome, roster.Admit(B, 7)));
        ApplyAll();
        Assert.All(Both(), roster => Assert.Equal(HandshakeStatus.Removed, roster.Admit(B, 7)));
    }

    [Fact]
    public void A_later_configuration_proves_a_removal_that_is_not_applied()
    {
        Configure(Configuration.Of([A], outgoingVoters: [A, B]), new MembershipChange { Removed = { 2 } });
        Configure(Configuration.Of([A]), new MembershipChange());
        Configure(Configuration.Of([A], [C]), new MembershipChange());
        Assert.All(Both(), roster => Assert.Equal((true, false), (roster.IsRemoved(B), roster.IsRemoved(C))));
    }

    [Fact]
    public void A_forced_entry_removes_founders_and_later_members_at_once()
    {
        Configure(Configuration.Of([A, B], [C]), new MembershipChange());
        Configure(Configuration.Of([A]), MemberRoster.ForcedChange(A, [A, B]));
        Assert.All(Both(), roster => Assert.Equal((false, true, true), (roster.IsRemoved(A), roster.IsRemoved(B), roster.IsRemoved(C))));
    }

    private static WriteAheadLog Open(IDisk disk, out RaftStart start)
    {
        var options = new LogOptions
        {
            Identity = new LogIdentity(42, A),
            SegmentBytes = 4 << 20,
            InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Of([A, B])),
        };
        (WriteAheadLog log, start, _) = WriteAheadLog.Open(disk, options);
        return log;
    }

    private MemberRoster AfterRestart()
    {
        using WriteAheadLog log = Open(_disk, out RaftStart start);
        var roster = new MemberRoster(_store);
        roster.Recover(log, start);
        return roster;
    }

    private MemberRoster[] Both() => [_running, AfterRestart()];

    private void Configure(Configuration configuration, MembershipChange change) =>
        Append(EntryKind.Configuration, ConfigurationEntry.Encode(configuration, change.ToByteArray()));

    private void Append(Command command) => Append(EntryKind.Command, CommandHeader.Wrap(A, _entries.Count + 1, command.ToByteArray()));

    private void Append(EntryKind kind, ReadOnlyMemory<byte> data)
    {
        _entries.Add(new Entry(_entries.Count + 1, 1, kind, data));
        var write = new LogWrite { WriteId = 1, HardState = new HardState(1, A), Entries = [_entries[^1]] };
        using WriteAheadLog log = Open(_disk, out _);
        log.Write(write);
        log.Sync();
        _running.Observe(write);
    }

    private void ApplyAll()
    {
        var batch = new ApplyBatch();
        _entries.Skip((int)_store.AppliedIndex).ToList().ForEach(entry => ApplyBatches.Add(batch, entry, A, static _ => false));
        _store.Apply(batch);
    }
}
