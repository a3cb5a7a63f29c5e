using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Replica.Peers;
using Veche.Replica.Recovery;

namespace Veche.Hosting;

/// <summary>Peer identity and admission.</summary>
public sealed partial class ReplicaHost
{
    private const string RemovedMessage = "the member has been permanently removed from the cluster";

    private readonly Lock _refusalsLock = new();
    private Refusals? _refusals;

    internal IPeerRoster Roster => _opened.Roster;

    internal RefusedForks RefusedForks { get; } = new();

    /// <inheritdoc cref="ForcedCluster.LastTerm"/>
    internal long ForcedTerm => ForcedCluster.LastTerm(_storage.Disk);

    /// <summary>A number that identifies this member's log, and is created and lost with it. An in-memory member gets a new one in every process.</summary>
    public ulong Incarnation => _storage.Incarnation.Value;

    /// <summary>Remembers that this member has taken part in its cluster: from now on it refuses to start when its log is missing.</summary>
    /// <exception cref="IOException">The write to disk failed.</exception>
    public void MarkEstablished() => _storage.Incarnation.MarkEstablished();

    /// <summary>
    /// Adopts the incarnation that the cluster has recorded for this member, when its own file is gone. Allowed only in a single-member cluster, where no peer
    /// can have relied on the lost log.
    /// </summary>
    /// <param name="incarnation">The incarnation from the replicated state.</param>
    /// <returns>False when there are other members; then nothing changes.</returns>
    /// <exception cref="IOException">The write to disk failed.</exception>
    public bool TryResume(ulong incarnation)
    {
        if (_status.Current.Configuration.AllMembers.Any(member => member != Id))
        {
            return false;
        }

        _storage.Incarnation.Resume(incarnation);
        return true;
    }

    /// <summary>Closes the connections from a peer that is no longer accepted, and stops connecting to it once it is in no configuration.</summary>
    public void Disconnect(MemberId member)
    {
        _listener.Disconnect(member);
        if (!_status.Current.Configuration.Contains(member))
        {
            _links.Remove(member);
        }
    }

    /// <inheritdoc/>
    public TimeSpan? ConnectedFor(MemberId member) =>
        _links.Find(member)?.ConnectedSinceNs is > 0 and long since
            ? TimeSpan.FromTicks((Clock.NowNs - since) / 100)
            : null;

    /// <inheritdoc/>
    public bool IsConnected(MemberId member) => _links.Find(member)?.IsConnected == true;

    /// <summary>Stops this member: the others do not accept it, or the log says that it was removed.</summary>
    /// <remarks>With autopilot it stops voting and serving at once, and gives up its id when a member whose history continues its own confirms that.</remarks>
    public void Expel(PeerVerdict verdict)
    {
        if (_options.Autopilot is { } autopilot)
        {
            _loop.Post(new ReplicaInput.Suspend(true) { IsFinal = true });
            autopilot.Expelled(verdict);
        }
        else
        {
            Leave(verdict);
        }
    }

    internal void Leave(PeerVerdict verdict) => _life.Fail(new MemberExpelledException(
        verdict, verdict == PeerVerdict.Removed ? $"{RemovedMessage}; the data-dir used by this member must be removed." : Roster.LostLogMessage));

    /// <summary>True when the connection to a member goes to the address that is tried first, which is the stored one in a server.</summary>
    internal bool IsConnectedAtFirstAddress(MemberId member) =>
        _links.Find(member) is { IsConnected: true, Address: { } address } && address.Equals(_addresses.CandidatesOf(member).FirstOrDefault());

    /// <inheritdoc cref="PeerLinks.ForbidsFounding"/>
    internal bool ForbidsFounding => _links.ForbidsFounding;

    private byte[] DescribeHistory() => PeerRefusal.Write(View(Expulsion.None), ForcedTerm);

    /// <summary>Autopilot looks for its own proof. Without it an operator decides, and must not be told to delete what may be the last copy.</summary>
    private void OnRefused(PeerRefusal refusal)
    {
        MemberView own = View(Expulsion.None);
        lock (_refusalsLock)
        {
            _refusals ??= new Refusals(_options.ElectionTimeoutMs * 1_000_000L, member => _links.Find(member)?.ConnectedSinceNs);
            if (!_refusals.Stops(own, refusal.Member, refusal.Committed, !refusal.IsLeaderless, Clock.NowNs, refusal.ForcedTerm))
            {
                if (RefusedForks.Add(refusal.Member, refusal.Summary, Clock.NowNs) is not null)
                {
                    _log.RefusalIgnored(refusal.Peer);
                }

                return;
            }
        }

        try
        {
            if (refusal.Supersedes(own))
            {
                Superseded.Mark(_storage.Disk);
                _options.OnSuperseded?.Invoke();
            }
        }
        finally
        {
            StopRefused(refusal, own);
        }
    }

    private void StopRefused(PeerRefusal refusal, MemberView own)
    {
        if (_options.Autopilot is null && refusal.WhyKeep(own) is { } warning)
        {
            string reason = refusal.Verdict == PeerVerdict.Removed
                ? $"{RemovedMessage}."
                : "this member's disk was lost or replaced, is an older copy, or was not restored together with the others from the same backup.";
            _life.Fail(new MemberExpelledException(refusal.Verdict, $"{warning} As the other side sees it, {reason}"));
        }
        else
        {
            Expel(refusal.Verdict);
        }
    }

    private void OnRefusedFork(MemberId peer, string summary)
    {
        if (RefusedForks.Add(peer, summary, Clock.NowNs) is { } other)
        {
            _log.ForkRefused(other);
        }
    }

    /// <summary>Only this leader knows what the member has acknowledged. After an election, nothing else would keep it from voting.</summary>
    private void OnOlderCopy()
    {
        try
        {
            if (HasEntries())
            {
                _storage.Incarnation.Renounce(_storage.Settings.Random());
            }
        }
        finally
        {
            Expel(PeerVerdict.LostItsDisk);
        }
    }

    private bool HasEntries() => Status.LastIndex > 0;

    private void OnOtherFounders(string remote, OtherFoundersException refusal)
    {
        if (refusal.Verdict == GreetingVerdict.Outnumbered && _options.Autopilot is not null)
        {
            Expel(PeerVerdict.LostItsDisk);
        }
        else if (refusal.Verdict == GreetingVerdict.Outnumbered)
        {
            _life.Fail(new MemberExpelledException(PeerVerdict.LostItsDisk, $"{refusal.Message}. Most members differ from this one, so it stops."));
        }
        else if (refusal.Verdict == GreetingVerdict.OtherFounders)
        {
            _log.PeerRefused(remote, refusal.Message);
        }
    }

    private void FollowIdentities()
    {
        MemberStatus status = Status;
        Roster.Follow(status.Configuration, status.IsConfigurationCommitted);
        _listener.Readmit();
    }

    private ReadOnlyMemory<byte> Introduce(Handshake leader)
    {
        MemberStatus status = Status;
        bool hasHistory = (status.Configuration.IsVoter(Id) && status.LastIndex > 0) || !Roster.Matches(leader.From, leader.Incarnation);
        return new Newcomer(hasHistory, status.Configuration).Write();
    }
}
