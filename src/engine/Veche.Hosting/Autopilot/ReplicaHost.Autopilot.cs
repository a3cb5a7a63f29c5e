using System.Globalization;
using System.Net;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;

namespace Veche.Hosting;

/// <summary>What autopilot sees of a member, and does to it.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>Configuration and commit index are of one turn of the loop, which <see cref="Status"/> does not promise.</summary>
    internal MemberView View(Expulsion expulsion)
    {
        MemberStatus status = _status.Current;
        MemberAddress[] members = [.. status.Configuration.AllMembers.Select(member => new MemberAddress(
            member, StoredAddressOf(member) is { } address ? SocketFileEndPoint.NameOf(address) : $"member {member}"))];
        return new MemberView(status.Configuration, members, status.Leader, status.Term, status.CommitIndex)
        {
            IsCommitted = status.IsConfigurationCommitted,
            HasEntries = status.LastIndex > 0 || status.IsRecovering,
            AppliedIndex = status is { Trust: StateTrust.Trusted, IsRecovering: false } && Failure is null ? status.AppliedIndex : -1,
            Lineage = status.Lineage,
            LastIndex = status.LastIndex,
            SettledIndex = status.SettledIndex,
            IsSuspended = status.IsSuspended,
            HasMetFork = !status.ForkedLeader.IsNone,
            Expulsion = expulsion,
            Summary = Summarize(status, members),
            HasRemoved = Roster.IsRemoved,
        };
    }

    /// <summary>Carries out all of a step but its change of members. Ends when the next view shows it.</summary>
    internal async Task FollowAutopilotAsync(MemberView view, AutopilotStep step)
    {
        step.Departed.Where(Roster.MayDial).ToList().ForEach(Disconnect);
        foreach ((MemberId member, string address) in step.Moved)
        {
            if (PeerAddresses.Parse(address) is { } found)
            {
                _addresses.Found(member, found);
            }
        }

        if (step.Suspends != view.IsSuspended)
        {
            _loop.Post(new ReplicaInput.Suspend(step.Suspends));
            await TakeTurnAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Without the probes of <see cref="ChangeConfigurationAsync"/>: a spare is no member yet, and the survey has just asked the others.</summary>
    internal Task ChangeForAutopilotAsync(ConfigurationChange change, CancellationToken cancellationToken) => change.Operations.Count == 0
        ? Roster.StoreAddressesAsync(this, change, cancellationToken)
        : CheckAndChangeAsync(Roster.Complete(change, StoredAddressOf), new MembershipChecks([], []), cancellationToken);

    private string Summarize(MemberStatus status, MemberAddress[] members)
    {
        // A restore may skip a billion revisions, and would look like the side that has more. Its log begins at entry 1.
        string revision = _options.Revision is { } read ? $"revision {read()} at log entry {status.AppliedIndex}" : $"the state of entry {status.AppliedIndex}";
        string later = status.LastIndex > status.AppliedIndex ? $" plus {status.LastIndex - status.AppliedIndex} log entries that may be later writes" : string.Empty;
        string voters = AutopilotStep.List(members.Where(member => status.Configuration.IsVoter(member.Id)).Select(static member => member.Address));
        string data = _opened.LastWritten is { } time ? string.Create(CultureInfo.InvariantCulture, $"on a log last written {time:u}") : "without a log";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{revision}{later}, and the voters {voters}, started {_opened.Opened:u} {data}");
    }

    private DnsEndPoint? StoredAddressOf(MemberId member) =>
        PeerAddresses.Parse(_status.Current.Configuration.AddressOf(member) ?? string.Empty) ?? _addresses.CandidatesOf(member).FirstOrDefault();
}
