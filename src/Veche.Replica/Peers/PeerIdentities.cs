using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Replica.Peers;

/// <summary>How a peer's first members compare with a member's own.</summary>
internal enum Founders
{
    /// <summary>Or not known at one of the two.</summary>
    Same,

    /// <summary>The peer has no entries, and takes this member's founders if it is added.</summary>
    NotYetSame,

    Other,
}

/// <summary>
/// Which log each other member has, and which ids were removed, as far as the state machine does not replicate this itself.
/// A member that returns with another log has forgotten its votes and acknowledgements, so it is not admitted. Members tell each other what they know when
/// they connect. Thread-safe.
/// </summary>
/// <remarks>
/// The file beside the log: version (1 byte), a <see cref="PeerIdentity"/> for each id, CRC-32C (4).
/// Id 0 has a checksum of the first members' ids in place of an incarnation.
/// </remarks>
internal sealed class PeerIdentities
{
    public const string FileName = "peers";

    /// <summary>Peers cannot make the file grow beyond this many ids.</summary>
    public const int MaxCount = 1 << 16;

    private const string TemporaryName = "peers.tmp";
    private const byte Version = 1;

    private readonly IDisk? _disk;
    private readonly MemberId _self;
    private readonly Action<Exception>? _notSaved;
    private readonly RestoredFounders? _restored;
    private readonly Lock _lock = new();
    private readonly SortedDictionary<MemberId, PeerIdentity> _known = [];
    private Configuration _configuration = Configuration.Empty;
    private bool _isUnsaved;

    /// <param name="disk">The member's disk.</param>
    /// <param name="self">The member.</param>
    /// <param name="notSaved">Told when the file cannot be written. What is known stays in memory, and the next call tries again.</param>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public PeerIdentities(IDisk disk, MemberId self, Action<Exception> notSaved)
    {
        (_disk, _self, _notSaved, _restored) = (disk, self, notSaved, RestoredFounders.Read(disk));
        if (disk.Exists(FileName))
        {
            Load(disk);
        }

        if (_restored is not null && Of(MemberId.None).Incarnation == 0)
        {
            Found(_restored.Members);
        }
    }

    /// <summary>In memory alone, for the time until the state machine has replicated a member's incarnation.</summary>
    public PeerIdentities()
    {
    }

    /// <summary>Whether this member's log has, or has had, an entry.</summary>
    public Func<bool> HasEntries { get; init; } = static () => false;

    /// <summary>What this member tells its peers. Id 0 has the standing of a member when its log has entries.</summary>
    public IReadOnlyList<PeerIdentity> All
    {
        get
        {
            PeerStanding own = HasEntries() ? PeerStanding.Member : PeerStanding.Unknown;
            lock (_lock)
            {
                return [.. _known.Values.Select(known => known.Member.IsNone ? known with { Standing = own } : known)];
            }
        }
    }

    public bool IsRemoved(MemberId member)
    {
        lock (_lock)
        {
            return Of(member).Standing == PeerStanding.Removed;
        }
    }

    /// <summary>False when the member is known with another log.</summary>
    public bool Matches(MemberId member, ulong incarnation)
    {
        lock (_lock)
        {
            return Of(member).Incarnation is var known && (known == 0 ? _restored?.Admits(member, incarnation) != false : known == incarnation);
        }
    }

    /// <summary>Whether a peer that connects may send. Its incarnation is durable here before its first vote or acknowledgement arrives.</summary>
    public bool Admit(MemberId member, ulong incarnation)
    {
        lock (_lock)
        {
            if (Counts(member))
            {
                Pin(member, incarnation);
                Save();
            }

            return Matches(member, incarnation);
        }
    }

    /// <summary>The state machine knows this member's incarnation from now on.</summary>
    public void Forget(MemberId member)
    {
        lock (_lock)
        {
            _isUnsaved |= _known.Remove(member);
        }
    }

    /// <summary>Notes the first members of a log that is still blank; none for a member that joins.</summary>
    public void Found(IEnumerable<MemberId> founders)
    {
        byte[] ids = [.. founders.Order().SelectMany(static founder => BitConverter.GetBytes(founder.Value))];
        uint checksum = Checksum.Crc32C(ids) ^ (_restored?.Tag ?? 0);
        lock (_lock)
        {
            Set(new PeerIdentity(MemberId.None, ids.Length == 0 ? 0 : (1ul << 32) | checksum, PeerStanding.Unknown));
            Save();
        }
    }

    /// <summary>
    /// Compares a peer's first members with this member's. If they differ, the two quorums need not intersect, and entries of both logs would pass for equal
    /// by index and term.
    /// </summary>
    public Founders Compare(MemberId from, IReadOnlyList<PeerIdentity> told)
    {
        bool hasEntries = HasEntries();
        PeerIdentity theirs = told.FirstOrDefault(static identity => identity.Member.IsNone);
        bool theyHaveEntries = theirs.Standing == PeerStanding.Member;
        lock (_lock)
        {
            ulong own = Of(MemberId.None).Incarnation;

            // A member with a blank log that waits to be added, with Join or with the others in its settings, becomes a part of their history.
            if (theirs.Incarnation != 0 && !hasEntries && theyHaveEntries && Counts(from))
            {
                Set(theirs with { Standing = PeerStanding.Unknown });
                Save();
                return Founders.Same;
            }

            return own == 0 || theirs.Incarnation == 0 || own == theirs.Incarnation ? Founders.Same
                : hasEntries && !theyHaveEntries ? Founders.NotYetSame
                : Founders.Other;
        }
    }

    /// <summary>Takes from a peer what is not known here: incarnations of members that never connected, and removals before this member's time.</summary>
    public void Learn(MemberId from, IReadOnlyList<PeerIdentity> told)
    {
        lock (_lock)
        {
            foreach (PeerIdentity identity in Counts(from) ? told.Where(static identity => !identity.Member.IsNone) : [])
            {
                Pin(identity.Member, identity.Incarnation);

                // The peer may have forced a new cluster. This member learns the removal of one of its own members from its log.
                if (identity.Standing == PeerStanding.Removed && !_configuration.Contains(identity.Member))
                {
                    Set(Of(identity.Member) with { Standing = PeerStanding.Removed });
                }
            }

            Save();
        }
    }

    /// <summary>Notes the configuration in force. Only a committed one removes ids: any other may be overwritten.</summary>
    public void Follow(Configuration configuration, bool isCommitted)
    {
        lock (_lock)
        {
            _configuration = configuration;
            if (isCommitted && configuration.AllMembers.Count > 0)
            {
                foreach (MemberId member in _known.Values.Where(static known => known.Standing == PeerStanding.Member).Select(static known => known.Member)
                    .Union(configuration.AllMembers).ToList())
                {
                    Set(Of(member) with { Standing = configuration.Contains(member) ? PeerStanding.Member : PeerStanding.Removed });
                }
            }

            Save();
        }
    }

    /// <summary>
    /// A process that is no member yet may still be emptied and started again. One that waits to be added knows no members, and only they call it.
    /// </summary>
    private bool Counts(MemberId peer) => _configuration.Contains(peer) || _configuration.AllMembers.Count == 0;

    private PeerIdentity Of(MemberId member) => _known.GetValueOrDefault(member, new PeerIdentity(member, 0, PeerStanding.Unknown));

    private void Pin(MemberId member, ulong incarnation)
    {
        if (Of(member) is { Incarnation: 0 } known && Matches(member, incarnation))
        {
            Set(known with { Incarnation = incarnation });
        }
    }

    private void Set(PeerIdentity identity)
    {
        if (identity.Member != _self && identity != Of(identity.Member) && (_known.Count < MaxCount || _known.ContainsKey(identity.Member)))
        {
            _known[identity.Member] = identity;
            _isUnsaved = true;
        }
    }

    private void Load(IDisk disk)
    {
        using IDiskFile file = disk.Open(FileName);
        byte[] bytes = new byte[Math.Min(file.Length, LengthOf(MaxCount))];
        if (file.Read(0, bytes) < LengthOf(0) || bytes.Length % PeerIdentity.Length != LengthOf(0) || bytes[0] != Version
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^4..)) != Checksum.Crc32C(bytes.AsSpan(..^4)))
        {
            throw new InvalidDataException(
                $"the file '{FileName}' in the data directory is damaged, or of a later version. Delete it while the other members run: they tell what it held.");
        }

        for (int offset = 1; offset < bytes.Length - sizeof(uint); offset += PeerIdentity.Length)
        {
            var identity = PeerIdentity.Read(bytes.AsSpan(offset));
            _known[identity.Member] = identity;
        }
    }

    private void Save()
    {
        if (!_isUnsaved || _disk is null)
        {
            return;
        }

        byte[] bytes = new byte[LengthOf(_known.Count)];
        bytes[0] = Version;
        foreach ((int index, PeerIdentity identity) in _known.Values.Index())
        {
            identity.Write(bytes.AsSpan(1 + (index * PeerIdentity.Length)));
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^4..), Checksum.Crc32C(bytes.AsSpan(..^4)));
        try
        {
            using (IDiskFile file = _disk.Open(TemporaryName))
            {
                file.Truncate(0);
                file.Write(0, bytes);
                file.Sync();
            }

            _disk.Rename(TemporaryName, FileName);
            _disk.SyncDirectory();
            _isUnsaved = false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _notSaved!(exception);
        }
    }

    private static int LengthOf(int count) => 1 + (count * PeerIdentity.Length) + sizeof(uint);
}
