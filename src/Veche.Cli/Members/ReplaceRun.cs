using System.Diagnostics;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Membership;
using static Veche.Server.Membership.ReplaceStep;

namespace Veche.Cli.Members;

/// <summary>
/// Takes one <see cref="ReplaceStep"/> at a time, and looks at the members again after each: an answer that is missing does no harm.
/// It uses etcd's API alone, so it works with members of every version.
/// </summary>
internal sealed class ReplaceRun(ClientContext context, string oldName, bool wasRemoved, TimeSpan patience) : IDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);

    private readonly long _started = Stopwatch.GetTimestamp();
    private Connection _connection = context.Connection;
    private string _stands = "nothing was changed";
    private string _last = string.Empty;
    private bool _oldIsRemoved;
    private ReplaceRequest _wanted = new();

    public async Task RunAsync(string newName, IEnumerable<string> newUrls, CancellationToken cancellationToken)
    {
        _oldIsRemoved = wasRemoved;
        try
        {
            _wanted = Wanted(0, newName, newUrls);
            _wanted.OldId = FindOldId((await MemberFinder.ListAsync(_connection, cancellationToken).ConfigureAwait(false)).Members);
            while (await StepAsync(cancellationToken).ConfigureAwait(false))
            {
                if (Stopwatch.GetElapsedTime(_started) > patience)
                {
                    throw new CommandFailedException(ExitCode.Refused, $"not done after {patience.TotalSeconds:0.#} s ({_last.Split('\n')[0].TrimEnd(':')})");
                }
            }
        }
        catch (CommandFailedException failure)
        {
            throw new CommandFailedException(failure.Code, $"{failure.Message}\n{Stands()}");
        }
        catch (RpcException refusal)
        {
            throw new CommandFailedException(ExitCode.Refused, $"{refusal.Status.Detail}\n{Stands()}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(ExitCode.Refused, $"interrupted.\n{Stands()}");
        }
    }

    public void Dispose()
    {
        if (_connection != context.Connection)
        {
            _connection.Dispose();
        }
    }

    private string Stands() => $"Where it stands: {_stands}. The same command{(_oldIsRemoved ? " with --removed" : string.Empty)} goes on from there.";

    /// <summary>Once, at the start: later the new member may have the old one's name. 0 when the old one is gone.</summary>
    private ulong FindOldId(IReadOnlyList<Member> members)
    {
        bool IsNew(Member member) => PeerUrls.Are(member, _wanted.PeerUrls) && (member.IsLearner || wasRemoved) && Texts.Id(member.ID) != oldName;
        return MemberFinder.Find(members.Where(member => !IsNew(member)), oldName)?.ID
            ?? (wasRemoved || members.Any(member => PeerUrls.Are(member, _wanted.PeerUrls)) ? 0UL : throw new CommandFailedException(
                ExitCode.Refused,
                $"no member has the id or name '{oldName}', and none is at {string.Join(',', _wanted.PeerUrls)}: `veche member list` shows them. "
                    + "If an earlier run has removed it already, add --removed"));
    }

    /// <returns>Whether there is more to do.</returns>
    private async Task<bool> StepAsync(CancellationToken cancellationToken)
    {
        MemberListResponse list = await MemberFinder.ListAsync(_connection, cancellationToken).ConfigureAwait(false);
        Dictionary<ulong, StatusResponse> statuses = await ProbeAsync(list.Members, cancellationToken).ConfigureAwait(false);
        bool IsHealthy(ulong id) => statuses.GetValueOrDefault(id) is { } status && IsFit(status.Leader, status.Errors, id == _wanted.OldId);
        ReplaceStep step = Next(_wanted, list.Members, IsHealthy, oldLeads: statuses.GetValueOrDefault(_wanted.OldId)?.Leader == _wanted.OldId);
        _stands = Describe(step.Old, step.New);
        UseOthers(list.Members, step.Old, statuses);
        try
        {
            switch (step)
            {
                case { Request.Add: not null }:
                    await AddAsync(step.Old, cancellationToken).ConfigureAwait(false);
                    break;
                case { AwaitsStart: true }:
                    Say(StartLine(list.Members, step.New!));
                    await Task.Delay(BetweenLooks, cancellationToken).ConfigureAwait(false);
                    break;
                case { Request.HasPromote: true }:
                    await PromoteAsync(step.New!, statuses, cancellationToken).ConfigureAwait(false);
                    break;
                case { Request.HasRemove: true }:
                    await RemoveAsync(step, step.Old!, cancellationToken).ConfigureAwait(false);
                    break;
                default:
                    Say($"done: {_wanted.Name} votes, and {oldName} is no member any more");
                    return false;
            }
        }
        catch (CommandFailedException failure) when (failure.Code is ExitCode.OutcomeUnknown or ExitCode.Unreachable
            || MembershipErrors.IsTransient(failure.Message))
        {
            // What became of it shows at the next look. No step can be done twice: ids are new each time, and so is a peer URL.
            Say($"not yet: {failure.Message.Split(". ")[0]}");
            cancellationToken.ThrowIfCancellationRequested();
            await Task.Delay(BetweenLooks, cancellationToken).ConfigureAwait(false);
        }

        return true;
    }

    private async Task AddAsync(Member? old, CancellationToken cancellationToken)
    {
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { _wanted.PeerUrls } };
        MemberAddResponse added = await _connection.WriteAsync(
            (member, options) => new Cluster.ClusterClient(member).MemberAddAsync(request, options), Need.Root, cancellationToken).ConfigureAwait(false);
        _stands = Describe(old, added.Member);
        Say($"{_wanted.Name} is added as a learner, with the id {Texts.Id(added.Member.ID)}");
        Say(StartLine(added.Members, added.Member));
    }

    private async Task PromoteAsync(Member come, Dictionary<ulong, StatusResponse> statuses, CancellationToken cancellationToken)
    {
        ulong newest = statuses.Values.Select(static status => status.RaftIndex).DefaultIfEmpty().Max();
        string applied = statuses.TryGetValue(come.ID, out StatusResponse? status) ? $"{status.RaftAppliedIndex} of {newest} entries" : "does not answer yet";
        Say($"{_wanted.Name} catches up: {applied}");
        try
        {
            // The leader decides whether it has caught up: it knows best.
            await _connection.WriteAsync(
                (member, options) => new Cluster.ClusterClient(member).MemberPromoteAsync(new MemberPromoteRequest { ID = come.ID }, options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
        }
        catch (CommandFailedException failure) when (failure.Message.StartsWith(MembershipErrors.LearnerNotReady.Detail, StringComparison.Ordinal))
        {
            await Task.Delay(BetweenLooks, cancellationToken).ConfigureAwait(false);
            return;
        }

        Say($"{_wanted.Name} has caught up, and votes");
    }

    private async Task RemoveAsync(ReplaceStep step, Member old, CancellationToken cancellationToken)
    {
        if (step.RemovesOldFirst)
        {
            Say($"{Display(old)} does not answer: it is removed first");
        }

        foreach (string url in step.HandsOver ? old.ClientURLs : [])
        {
            try
            {
                await context.Connection.AskAsync(
                    url,
                    (member, options) => new Maintenance.MaintenanceClient(member).MoveLeaderAsync(new MoveLeaderRequest { TargetID = step.New!.ID }, options),
                    ProbeTimeout,
                    cancellationToken).ConfigureAwait(false);
                Say($"{Display(old)} led; {_wanted.Name} leads now");
                break;
            }
            catch (RpcException exception)
            {
                // A leader can be removed, too; it is only that the others then have to notice.
                Say($"{Display(old)} leads, and did not hand it on ({CallFailure.Describe(exception)})");
            }
        }

        await _connection.WriteAsync(
            (member, options) => new Cluster.ClusterClient(member).MemberRemoveAsync(new MemberRemoveRequest { ID = old.ID }, options),
            Need.Root,
            cancellationToken).ConfigureAwait(false);
        _oldIsRemoved = true;
        _stands = $"{Display(old)} is removed";
        Say(_stands);
    }

    private async Task<Dictionary<ulong, StatusResponse>> ProbeAsync(IReadOnlyList<Member> members, CancellationToken cancellationToken)
    {
        (ulong ID, StatusResponse? Status)[] answers = await Task.WhenAll(
            members.Select(async member => (member.ID, await ProbeAsync(member, cancellationToken).ConfigureAwait(false)))).ConfigureAwait(false);
        return answers.Where(static answer => answer.Status is not null).ToDictionary(static answer => answer.ID, static answer => answer.Status!);
    }

    private async Task<StatusResponse?> ProbeAsync(Member member, CancellationToken cancellationToken)
    {
        foreach (string url in member.ClientURLs)
        {
            try
            {
                StatusResponse status = await context.Connection.AskAsync(
                    url,
                    static (called, options) => new Maintenance.MaintenanceClient(called).StatusAsync(new StatusRequest(), options),
                    ProbeTimeout,
                    cancellationToken).ConfigureAwait(false);
                if (status.Header.MemberId == member.ID)
                {
                    return status;
                }
            }
            catch (RpcException)
            {
                // That it does not answer is what was to be found out.
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        return null;
    }

    /// <summary>Changes go through members that stay: the one that goes could not answer any more.</summary>
    private void UseOthers(IReadOnlyList<Member> members, Member? old, Dictionary<ulong, StatusResponse> statuses)
    {
        List<string> endpoints = [.. members
            .Where(member => member != old && !member.IsLearner && statuses.ContainsKey(member.ID))
            .SelectMany(static member => member.ClientURLs)];
        endpoints.AddRange(context.Connection.Settings.Endpoints.Except(endpoints));
        if (endpoints.SequenceEqual(_connection.Settings.Endpoints))
        {
            return;
        }

        Dispose();
        _connection = new Connection(context.Connection.Settings with { Endpoints = endpoints });
    }

    private string StartLine(IEnumerable<Member> members, Member come) =>
        $"waiting for {_wanted.Name} to be started:\n  veche serve {string.Join(' ', MemberOutput.StartFlags(_wanted.Name, come.ID, members))}"
        + (_wanted.PeerUrls.Any(static url => Urls.IsSecured(Urls.Parse(url)))
            ? "\nAdd its TLS settings, as the other members have them: --peer-cert-file, --peer-key-file, --peer-trusted-ca-file, and those for clients."
            : string.Empty);

    private string Describe(Member? old, Member? come) => (old, come) switch
    {
        (null, null) => $"{oldName} is no member, and {_wanted.Name} is not added yet",
        ({ }, null) => "nothing was changed",
        (_, { IsLearner: true }) => $"{_wanted.Name} is a learner ({Texts.Id(come.ID)}){(old is null ? string.Empty : $", and {Display(old)} still votes")}",
        ({ }, { }) => $"{_wanted.Name} votes, and {Display(old)} is still to be removed",
        _ => $"{_wanted.Name} votes, and {oldName} is no member",
    };

    /// <summary>Progress goes to the error stream, each line once.</summary>
    private void Say(string line)
    {
        if (line != _last)
        {
            _last = line;
            context.Error.WriteLine(line);
        }
    }
}
