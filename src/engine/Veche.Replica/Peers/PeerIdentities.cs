using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Replica.Peers;

/// <summary>What follows from a peer's greeting. Unless it is accepted, the connection ends.</summary>
internal enum GreetingVerdict
{
    Accepted,

    /// <summary>The peer has other founders and no entries. It takes this member's founders if it is added.</summary>
    NotAddedYet,
    OtherFounders,

    /// <summary>As at its last connection, which was reported.</summary>
    StillOtherFounders,

    /// <summary>Such peers outnumber the rest of this member's voters. It must stop, or it would serve a cluster beside theirs.</summary>
    Outnumbered,
}

/// <summary>
/// Which log each other member has, and which ids were removed. A member that returns with another log has forgotten its votes and acknowledgements, so it is
/// not admitted. Members tell each other what they know when they connect. The host calls <see cref="PeerFile.Save"/> after each step, before it acts on it.
/// </summary>
/// <param name="self">The member.</param>
/// <param name="stored">What <see cref="Tell"/> said before the restart.</param>
/// <param name="restored">Null unless the member was restored from a backup.</param>
internal sealed class PeerIdentities(MemberId self, IReadOnlyList<PeerIdentity> stored, RestoredFounders? restored = null)
{
    /// <summary>Peers cannot make the file grow beyond this many ids.</summary>
    public const int MaxCount = 1 << 16;

    private const int MaxForeign = 100;

    /// <summary>A peer that is refused connects again much sooner.</summary>
    private const long ForeignForNs = 10_000_000_000;

    private readonly SortedDictionary<MemberId, PeerIdentity> _known = new(Founders.Without(stored).ToDictionary(static known => known.Member));
    private readonly SortedDictionary<MemberId, long> _foreignAtNs = [];
    private Configuration _configuration = Configuration.Empty;

    public Founders Founders
    {
        get;
        set
        {
            IsUnsaved |= field != value;
            field = value;
        }
    } = Founders.In(stored, out _);

    public bool IsUnsaved { get; set; }

    /// <summary>What this member tells its peers.</summary>
    /// <param name="hasEntries">Its log has, or has had, an entry.</param>
    public IReadOnlyList<PeerIdentity> Tell(bool hasEntries) => [.. Founders.ToRecords(hasEntries), .. _known.Values];

    public bool IsRemoved(MemberId member) => Of(member).Standing == PeerStanding.Removed;

    /// <summary>False when the member is known with another log.</summary>
    public bool Matches(MemberId member, ulong incarnation) =>
        Of(member).Incarnation is not 0 and var known ? known == incarnation : restored?.Admits(member, incarnation) != false;

    /// <summary>Whether a peer that connects may send.</summary>
    public HandshakeStatus Admit(MemberId member, ulong incarnation)
    {
        if (Counts(member))
        {
            Pin(member, incarnation);
        }

        return Matches(member, incarnation) ? HandshakeStatus.Welcome : HandshakeStatus.LostItsDisk;
    }

    /// <summary>The state machine knows this member's incarnation from now on.</summary>
    public void Forget(MemberId member) => IsUnsaved |= _known.Remove(member);

    /// <summary>Compares founders with a peer, and takes from it what is not known here: members that never connected, and earlier removals.</summary>
    public GreetingVerdict Greet(MemberId from, IReadOnlyList<PeerIdentity> told, bool hasEntries, long nowNs)
    {
        // A member with a blank log that waits to be added, with Join or with the others in its settings, becomes a part of their history.
        var theirs = Founders.In(told, out bool theyHaveEntries);
        if (theirs.AreKnown && !hasEntries && theyHaveEntries && Counts(from))
        {
            Founders = theirs;
        }

        if (Founders.AreKnown && theirs.AreKnown && Founders != theirs)
        {
            return hasEntries && !theyHaveEntries ? GreetingVerdict.NotAddedYet : Refuse(from, nowNs);
        }

        foreach (PeerIdentity identity in Counts(from) ? Founders.Without(told) : [])
        {
            Pin(identity.Member, identity.Incarnation);

            // The peer may have forced a new cluster. This member learns the removal of one of its own members from its log.
            if (identity.Standing == PeerStanding.Removed && !_configuration.Contains(identity.Member))
            {
                Set(Of(identity.Member) with { Standing = PeerStanding.Removed });
            }
        }

        return GreetingVerdict.Accepted;
    }

    /// <summary>Notes the configuration in force. Only a committed one removes ids: any other may be overwritten.</summary>
    public void Follow(Configuration configuration, bool isCommitted)
    {
        _configuration = configuration;
        if (isCommitted && configuration.AllMembers.Count > 0)
        {
            foreach (MemberId member in _known.Keys.Where(known => Of(known).Standing == PeerStanding.Member).Union(configuration.AllMembers).ToList())
            {
                Set(Of(member) with { Standing = configuration.Contains(member) ? PeerStanding.Member : PeerStanding.Removed });
            }
        }
    }

    private GreetingVerdict Refuse(MemberId peer, long nowNs)
    {
        _foreignAtNs.Where(seen => nowNs - seen.Value > ForeignForNs).ToList().ForEach(seen => _foreignAtNs.Remove(seen.Key));
        int before = _foreignAtNs.Count;
        if (before < MaxForeign || _foreignAtNs.ContainsKey(peer))
        {
            _foreignAtNs[peer] = nowNs;
        }

        GreetingVerdict refused = _foreignAtNs.Count > before ? GreetingVerdict.OtherFounders : GreetingVerdict.StillOtherFounders;
        return _foreignAtNs.Count > _configuration.Voters.Except(_foreignAtNs.Keys).Count() ? GreetingVerdict.Outnumbered : refused;
    }

    /// <summary>
    /// A process that is no member yet may still be emptied and started again. One that waits to be added knows no members, and only they call it.
    /// </summary>
    private bool Counts(MemberId peer) => _configuration.Contains(peer) || _configuration.AllMembers.Count == 0;

    private PeerIdentity Of(MemberId member) => _known.GetValueOrDefault(member, new PeerIdentity(member, 0, PeerStanding.Unknown));

    private void Pin(MemberId member, ulong incarnation)
    {
        if (Matches(member, incarnation))
        {
            Set(Of(member) with { Incarnation = incarnation });
        }
    }

    private void Set(PeerIdentity next)
    {
        // One record is the founders'.
        PeerIdentity known = Of(next.Member);
        if (next.Member == self || next == known || (_known.Count >= MaxCount - 1 && !_known.ContainsKey(next.Member)))
        {
            return;
        }

        bool changesLog = known.Incarnation != 0 && known.Incarnation != next.Incarnation;
        bool removesMember = next.Standing == PeerStanding.Removed && known.Standing != next.Standing && _configuration.Contains(next.Member);
        _known[next.Member] = changesLog || removesMember ? throw new InvariantBrokenException($"{known} must not become {next} in {_configuration}") : next;
        IsUnsaved = true;
    }
}
