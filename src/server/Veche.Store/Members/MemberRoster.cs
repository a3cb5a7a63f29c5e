using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Store.Members;

/// <summary>
/// What a member needs to find and admit its peers: the members in the store, and on top of them what the log says beyond the store's position.
/// A configuration takes effect when it is appended, and the store learns of it only when it is applied. Applying takes a leader, and after a crash the store
/// is back at its last flush. So the store alone is not enough to elect that leader. Thread-safe.
/// </summary>
/// <param name="store">The member's store.</param>
internal sealed class MemberRoster(KeyValueStore store)
{
    private const long ReadBytes = 1 << 20;

    private readonly Lock _lock = new();

    /// <summary>In log order. The first is a committed configuration.</summary>
    private readonly List<MemberRecord> _records = [new(0, Configuration.Empty, new MembershipChange())];

    /// <summary>Until the log names a peer's incarnation, the first one that connects counts.</summary>
    private readonly PeerIdentities _unpublished = new(MemberId.None, []);

    /// <summary>The context of the entry that makes a member the only one.</summary>
    /// <param name="self">That member.</param>
    /// <param name="founders">The first members. One that never published its name is not in the store, and is removed too.</param>
    public static MembershipChange ForcedChange(MemberId self, IEnumerable<MemberId> founders) =>
        new() { Only = self.Value, Removed = { founders.Where(founder => founder != self).Select(static founder => founder.Value) } };

    /// <summary>The context of any other change: what the store is to learn from it.</summary>
    internal static byte[] ContextOf(ConfigurationChange change, Func<string, string> urlOf)
    {
        IEnumerable<ulong> Of(ConfigurationOperation kind) => change.Operations.Where(one => one.Operation == kind).Select(static one => one.Member.Value);
        MembershipChange context = MembershipChange.Parser.ParseFrom(change.Context.Span);
        context.Added.Add(change.Addresses.Select(added => new MemberAttributes { Id = added.Key.Value, PeerUrls = { urlOf(added.Value) } }));
        context.Promoted.Add(Of(ConfigurationOperation.Promote));
        context.Removed.Add(Of(ConfigurationOperation.Remove));
        return context.ToByteArray();
    }

    /// <summary>Reads the entries that the store lacks from a log that was just opened.</summary>
    /// <exception cref="LogDamagedException">An entry cannot be read.</exception>
    public void Recover(WriteAheadLog log, RaftStart start)
    {
        long applied = Math.Max(store.AppliedIndex, start.Base.Position.Index);
        EntrySummary last = start.Entries.LastOrDefault(entry => entry.Index <= applied && entry.Configuration is not null);
        Reset(applied, last.Configuration ?? start.Base.Configuration);
        List<Entry> entries = [];
        for (long next = applied + 1; log.Read(next, long.MaxValue, ReadBytes, entries) > 0; entries.Clear())
        {
            Append(entries);
            next += entries.Count;
        }
    }

    /// <summary>Follows a write to the log. Call it before the messages of the same step are sent.</summary>
    public void Observe(LogWrite write)
    {
        if (write.Reset is { } reset)
        {
            Reset(reset.Position.Index, reset.Configuration);
        }

        if (write.KeepThrough is { } keep)
        {
            lock (_lock)
            {
                _records.RemoveAll(record => record.Index > keep);
            }
        }

        Append(write.Entries);
    }

    /// <summary>
    /// A member as the store has it, or else as the committed entry that adds it does; null when neither knows it. A joining member takes its id from this
    /// for good, so an entry that a crash may still undo does not count.
    /// </summary>
    public MemberAttributes? Find(MemberId member)
    {
        lock (_lock)
        {
            return Stored(member)
                ?? _records.Take(LastCommittedConfiguration() + 1)
                    .SelectMany(static record => record.Change.Added)
                    .FirstOrDefault(known => known.Id == member.Value);
        }
    }

    /// <summary>
    /// A peer's URLs, newest first. An entry that is not applied yet may still be overwritten, so older URLs stay behind newer ones until it is.
    /// </summary>
    /// <param name="member">The peer.</param>
    /// <param name="initialUrl">Its URL when this member first started; null when it was no member then.</param>
    public List<string> PeerUrlsOf(MemberId member, string? initialUrl)
    {
        lock (_lock)
        {
            List<string> urls = [.. Logged(member, store.AppliedIndex).Reverse().SelectMany(static logged => logged.PeerUrls.Take(1))];
            if ((Stored(member)?.PeerUrls.FirstOrDefault() ?? initialUrl) is { } url)
            {
                urls.Add(url);
            }

            return urls;
        }
    }

    /// <summary>
    /// True when a member's removal is known to be committed and complete. A removed member is told to stop for good, so an entry that may be overwritten is
    /// not enough. Nor is a joint configuration, which may still need the member's vote.
    /// </summary>
    public bool IsRemoved(MemberId member)
    {
        lock (_lock)
        {
            int committed = LastCommittedConfiguration();
            return !_records[committed].Configuration!.Contains(member)
                && (store.RemovedMembers.Contains(member.Value) || _records.Take(committed + 1).Any(record => record.Change.Removed.Contains(member.Value)));
        }
    }

    /// <summary>Whether a peer that connects may send.</summary>
    /// <remarks>
    /// The store forgets a leaving voter when it applies the joint configuration. Until that ends, the voter is admitted on trust and found by the address that
    /// it advertises. This is safe even if it has lost its disk: from here on every decision also needs a quorum without it.
    /// </remarks>
    /// <param name="member">The peer.</param>
    /// <param name="incarnation">The number that was made with its log.</param>
    public HandshakeStatus Admit(MemberId member, ulong incarnation)
    {
        lock (_lock)
        {
            if (IsRemoved(member))
            {
                return HandshakeStatus.Removed;
            }

            ulong known = IncarnationOf(member);
            HandshakeStatus published = known == incarnation ? HandshakeStatus.Welcome : HandshakeStatus.LostItsDisk;
            return known == 0 ? _unpublished.Admit(member, incarnation) : published;
        }
    }

    /// <summary>The peers that were admitted on trust and whose incarnation has turned out to be another. Each is returned once.</summary>
    public List<MemberId> TakeWronglyAdmitted()
    {
        lock (_lock)
        {
            List<MemberId> published = [.. _unpublished.Tell(hasEntries: false).Select(static peer => peer.Member).Where(member => IncarnationOf(member) != 0)];
            List<MemberId> wrong = published.FindAll(member => !_unpublished.Matches(member, IncarnationOf(member)));
            published.ForEach(_unpublished.Forget);
            return wrong;
        }
    }

    /// <summary>The first that was published counts, as in the store; 0 for none.</summary>
    private ulong IncarnationOf(MemberId member) =>
        Logged(member, afterIndex: 0).Prepend(Stored(member)).FirstOrDefault(static known => known is { Incarnation: not 0 })?.Incarnation ?? 0;

    private MemberAttributes? Stored(MemberId member) => store.Members.FirstOrDefault(known => known.Id == member.Value);

    private IEnumerable<MemberAttributes> Logged(MemberId member, long afterIndex) =>
        _records.Where(record => record.Index > afterIndex).SelectMany(static record => record.Change.Added).Where(known => known.Id == member.Value);

    /// <summary>A leader appends a configuration only when the one before is committed (Raft §6). A forced one is committed by decree.</summary>
    private int LastCommittedConfiguration()
    {
        int last = _records.FindLastIndex(static record => record.Configuration is not null);
        return last == 0 || _records[last].Index <= store.AppliedIndex || _records[last].Change.Only != 0
            ? last
            : _records.FindLastIndex(last - 1, static record => record.Configuration is not null);
    }

    private void Reset(long index, Configuration configuration)
    {
        lock (_lock)
        {
            _records.Clear();
            _records.Add(new MemberRecord(index, configuration, new MembershipChange()));
        }
    }

    private void Append(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (MemberRecord.Of(entries[i]) is { } record)
            {
                Append(record);
            }
        }
    }

    private void Append(MemberRecord record)
    {
        lock (_lock)
        {
            // At index 0 the configuration comes from flags, and may name members that are added later.
            if (record.Change.Only != 0 && _records.FindLast(static known => known.Configuration is not null) is { Index: > 0 } before)
            {
                record.Change.Removed.AddRange(before.Configuration!.AllMembers.Select(static member => member.Value).Where(id => id != record.Change.Only));
            }

            long applied = store.AppliedIndex;
            _records.RemoveRange(0, Math.Max(0, _records.FindLastIndex(known => known.Configuration is not null && known.Index <= applied)));
            _records.RemoveAll(known => known.Configuration is null && known.Index <= applied);
            _records.Add(record);
        }
    }
}
