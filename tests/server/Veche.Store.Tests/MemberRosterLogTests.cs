using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Members;

namespace Veche.Store.Tests;

/// <summary>Which entries the roster keeps while the log is applied, cut or replaced by a snapshot.</summary>
public sealed class MemberRosterLogTests : IDisposable
{
    private static readonly MemberId Self = new(1);
    private static readonly MemberId Peer = new(2);
    private readonly KeyValueStore _store = KeyValueStore.Open(new StoreOptions());
    private readonly List<Entry> _entries = [];
    private readonly MemberRoster _roster;

    public MemberRosterLogTests() => _roster = new MemberRoster(_store);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_cut_keeps_the_entries_through_its_index_and_a_snapshot_keeps_none()
    {
        Publish(Peer, "http://kept");
        Publish(Peer, "http://cut");
        _roster.Observe(new LogWrite { WriteId = 1, KeepThrough = 1 });
        Assert.Equal(["http://kept"], _roster.PeerUrlsOf(Peer, null));
        _roster.Observe(new LogWrite { WriteId = 2, Reset = new SnapshotPoint(new LogPosition(9, 1), Configuration.Of([Self, Peer])) });
        Assert.Empty(_roster.PeerUrlsOf(Peer, null));
        Assert.False(_roster.IsRemoved(Peer));
    }

    [Fact]
    public void Only_commands_describe_members()
    {
        Publish(Peer, "http://peer");
        Assert.Null(MemberRecord.Of(new Entry(1, 1, EntryKind.NoOp, _entries[0].Data)));
    }

    [Fact]
    public void A_wrongly_admitted_peer_is_reported_once()
    {
        _roster.Admit(Peer, incarnation: 8);
        Publish(Peer, "http://peer");
        Assert.Equal([Peer], _roster.TakeWronglyAdmitted());
        Assert.Empty(_roster.TakeWronglyAdmitted());
    }

    [Fact]
    public void An_ordinary_configuration_removes_only_the_members_that_it_names()
    {
        Configure(new(), Self, Peer);
        Configure(new(), Self);
        ApplyAll();
        Assert.False(_roster.IsRemoved(Peer));
    }

    [Fact]
    public void Applied_entries_do_not_bring_a_removed_member_back()
    {
        Configure(new() { Added = { new MemberAttributes { Id = Peer.Value } } }, Self, Peer);
        Configure(new() { Removed = { Peer.Value } }, Self);
        ApplyAll();
        Publish(Peer, "http://late");
        Assert.Null(_roster.Find(Peer));
        ApplyAll();
        Configure(new(), Self);
        Configure(new(), Self);
        Assert.Null(_roster.Find(Peer));
    }

    [Fact]
    public void The_last_applied_configuration_outlasts_later_commands_and_a_restart()
    {
        Configure(new() { Removed = { Peer.Value } }, Self);
        Publish(Self, "http://applied");
        ApplyAll();
        Publish(Self, "http://logged");
        Assert.True(_roster.IsRemoved(Peer));

        var disk = new MemoryDisk();
        using (WriteAheadLog written = Open(disk, out _))
        {
            written.Write(new LogWrite { WriteId = 1, HardState = new HardState(1, Self), Entries = [.. _entries] });
            written.Sync();
        }

        using WriteAheadLog log = Open(disk, out RaftStart start);
        var restarted = new MemberRoster(_store);
        restarted.Recover(log, start);
        Assert.True(restarted.IsRemoved(Peer));
    }

    private static WriteAheadLog Open(IDisk disk, out RaftStart start)
    {
        var founded = new SnapshotPoint(LogPosition.Zero, Configuration.Of([Self, Peer]));
        var options = new LogOptions { Identity = new LogIdentity(42, Self), SegmentBytes = 4 << 20, InitialBase = founded };
        (WriteAheadLog log, start, _) = WriteAheadLog.Open(disk, options);
        return log;
    }

    private void Configure(MembershipChange change, params MemberId[] voters) =>
        Append(EntryKind.Configuration, ConfigurationEntry.Encode(Configuration.Of([.. voters]), change.ToByteArray()));

    private void Publish(MemberId member, string url)
    {
        var command = new Command { Member = new() { Id = member.Value, Incarnation = 7, PeerUrls = { url } } };
        Append(EntryKind.Command, CommandHeader.Wrap(Self, _entries.Count + 1, command.ToByteArray()));
    }

    private void Append(EntryKind kind, ReadOnlyMemory<byte> data)
    {
        _entries.Add(new Entry(_entries.Count + 1, 1, kind, data));
        _roster.Observe(new LogWrite { WriteId = 1, Entries = [_entries[^1]] });
    }

    private void ApplyAll()
    {
        var batch = new ApplyBatch();
        _entries.Skip((int)_store.AppliedIndex).ToList().ForEach(entry => ApplyBatches.Add(batch, entry, Self, static _ => false));
        _store.Apply(batch);
    }
}
