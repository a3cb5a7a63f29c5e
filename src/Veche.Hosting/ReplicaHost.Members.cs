using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Peers;

namespace Veche.Hosting;

/// <summary>Who may speak with whom.</summary>
public sealed partial class ReplicaHost
{
    private readonly ForeignPeers _foreignPeers = new();

    /// <summary>A number that was made together with this member's log, and is lost together with it. In memory it is another one in every process.</summary>
    public ulong Incarnation => _storage.Incarnation.Value;

    /// <summary>Remembers that this member has taken part in its cluster: from now on it refuses to start when its log is missing.</summary>
    /// <exception cref="IOException">The disk does not take it.</exception>
    public void MarkEstablished() => _storage.Incarnation.MarkEstablished();

    /// <summary>
    /// Goes on under the number that the cluster knows this member by, when the file with it is gone. Only for the only member of a cluster: there is nobody
    /// who could have relied on what a lost log had promised.
    /// </summary>
    /// <param name="incarnation">The replicated number.</param>
    /// <returns>False when there are other members; then nothing changes.</returns>
    /// <exception cref="IOException">The disk does not take it.</exception>
    public bool TryResume(ulong incarnation)
    {
        if (_status.Current.Configuration.AllMembers.Any(member => member != Id))
        {
            return false;
        }

        _storage.Incarnation.Resume(incarnation);
        return true;
    }

    /// <summary>Closes the connections from a member that is not welcome any more, and gives up connecting to it once it is in no configuration.</summary>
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
    public void Expel(PeerVerdict verdict) => _life.Fail(new MemberExpelledException(
        verdict,
        verdict == PeerVerdict.Removed
            ? "the member has been permanently removed from the cluster; the data-dir used by this member must be removed."
            : _options.Roster is null
            ? $"the other members know member {Id.Value} with another log: its data directory was lost, replaced or emptied. It has forgotten its votes and "
                + "acknowledgements, so they do not admit it. Start it on its own directory. If that is lost, start a member with a new id and Join, "
                + "and call ReplaceMemberAsync. After a restore, this also means that this member was not restored from the same backup."
            : $"the other members know member {Id} with a log that is not here any more: its disk was lost, replaced or emptied, or only the file log/incarnation is missing. What it had promised them is forgotten, so they cannot trust it. Remove it ('etcdctl member remove {Id}') and add it anew with an empty directory ('etcdctl member add')."));

    private PeerIdentities OpenIdentities()
    {
        try
        {
            var identities = new PeerIdentities(_storage.Disk, Id, exception => _log.IdentitiesNotSaved(exception.Message))
            {
                HasEntries = () => Status.LastIndex > 0,
            };
            if (_storage.Start is { Entries.Count: 0, Base.Position.Index: 0, LostThroughTerm: null } blank)
            {
                identities.Found(blank.Base.Configuration.AllMembers);
            }

            return identities;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new HostStartException(exception.Message, exception);
        }
    }

    /// <summary>A member that has founded a cluster alone would go on serving it, beside the one that counts it as a member.</summary>
    private void OnOtherFounders(string remote, OtherFoundersException refusal)
    {
        (bool isNew, bool outnumber) = refusal.IsConflict ? _foreignPeers.Refused(refusal.Member, Status.Configuration) : default;
        if (outnumber)
        {
            _life.Fail(new MemberExpelledException(PeerVerdict.LostItsDisk, $"{refusal.Message}. Most members differ from this one, so it stops."));
        }
        else if (isNew)
        {
            _log.PeerRefused(remote, refusal.Message);
        }
    }

    private void FollowIdentities()
    {
        MemberStatus status = Status;
        _identities?.Follow(status.Configuration, status.IsConfigurationCommitted);
        _listener.Readmit();
    }

    private ReadOnlyMemory<byte> Introduce(Handshake leader)
    {
        MemberStatus status = Status;
        bool hasHistory = (status.Configuration.IsVoter(Id) && status.LastIndex > 0) || _identities?.Matches(leader.From, leader.Incarnation) == false;
        return new Newcomer(hasHistory, status.Configuration).Write();
    }
}
