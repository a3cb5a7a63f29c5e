using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Store.Standby;
using Kind = Veche.Api.Replication.RemoteCluster.Types.Kind;
using Outcome = Veche.Api.Replication.PromoteReply.Types.Outcome;

namespace Veche.Server.Standby;

/// <summary>An operator's promotion: the checks before it, the command, and the wait for its outcome. The leader's driver carries out a planned one.</summary>
internal sealed class Promotion(MemberContext member, Sources sources, StandbyCommands commands)
{
    /// <summary>A lease of 10 s that is renewed after each third of that outlives the pause.</summary>
    private const long DefaultTimeoutMs = 4000;
    private const long MaxTimeoutMs = 600_000;

    /// <summary>More than a primary writes in a day at 10,000 writes a second.</summary>
    private const long DefaultBump = 1_000_000_000;
    private const long MaxBump = 1L << 48;

    /// <summary>A store that hashes faster is compared by hash once more while writes are paused.</summary>
    private const long MaxHashMsInPause = 200;

    private static readonly TimeSpan MaxCatchUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <exception cref="SourceException">The two cannot be compared now.</exception>
    public async Task<Comparison> VerifyAsync(CancellationToken cancellationToken)
    {
        await using ISource source = sources.Open(SourceOf(member.Store.Standby));
        return await new SourceComparison(member, source).RunAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="SourceException">It was refused, and nothing has changed.</exception>
    public async Task<PromoteReply> RunAsync(PromoteRequest request, CancellationToken cancellationToken)
    {
        if (request.TimeoutMs is < 0 or > MaxTimeoutMs || request.Bump is < 0 or > MaxBump)
        {
            throw Errors.BadRequest($"the timeout is at most {MaxTimeoutMs / 1000} s, and the bump at most {MaxBump}; neither is negative");
        }

        StandbyState state = member.Store.Standby;
        if (state is { Role: ClusterRole.Primary, History.Count: 0 })
        {
            throw new SourceException("this cluster has never followed a source, so there is nothing to take over; run 'veche standby follow' first");
        }

        PromoteReply reply = state.Role == ClusterRole.Primary ? new PromoteReply { Outcome = Outcome.WasPrimary }
            : request.Force ? await ForceAsync(state, request, cancellationToken).ConfigureAwait(false)
            : await TakeOverAsync(state, request, cancellationToken).ConfigureAwait(false);
        if (reply.Outcome == Outcome.Promoted && state.Source.Kind == Kind.Etcd)
        {
            await CloseEtcdAsync(state.Source, reply, cancellationToken).ConfigureAwait(false);
        }

        reply.Status = await commands.ProbeAsync(member.Standby.Status(), cancellationToken).ConfigureAwait(false);
        return reply;
    }

    private static RemoteCluster SourceOf(StandbyState state) => state switch
    {
        { Role: ClusterRole.Primary } => throw new SourceException("this cluster is a primary, and follows no source"),
        { Source: null } => throw new SourceException("this cluster is fenced, and follows no source; 'veche standby status' says what to do"),
        { Role: ClusterRole.Copying } => throw new SourceException("the copy of the source is not complete; 'veche standby status' shows its progress"),
        _ => state.Source,
    };

    private async Task<PromoteReply> ForceAsync(StandbyState state, PromoteRequest request, CancellationToken cancellationToken)
    {
        var reply = new PromoteReply { Bump = request.Bump > 0 ? request.Bump : DefaultBump };
        RemoteCluster remote = SourceOf(state);
        Task<string[]> asking = Task.WhenAll(state.Standbys.Select(other => WhyNotWritableAsync(other, cancellationToken)));
        await ProbeAsync(remote, reply, cancellationToken).ConfigureAwait(false);
        foreach ((RemoteCluster primary, _) in state.Standbys.Zip(await asking.ConfigureAwait(false)).Where(static other => other.Second.Length == 0))
        {
            reply.IsSourceWritable = true;
            reply.Warnings.Add($"the primary is now {primary.Describe()}, which accepts writes. "
                + $"To keep those, run 'veche standby follow --source {string.Join(',', primary.Endpoints)}' instead of this");
        }

        if ((reply.IsSourceWritable ? await WhyTakenAsync(remote, cancellationToken).ConfigureAwait(false) : member.Standby.StaleRegistration) is { } taken)
        {
            reply.Warnings.Add(taken);
        }

        if (!request.DryRun)
        {
            if (RelatedClusters.BeforeFailover(state) is { } note)
            {
                await commands.ProposeAsync(note, cancellationToken).ConfigureAwait(false);
            }

            var promote = new StandbyCommand.Types.Promote { EpochId = StandbyCommands.NewEpochId(), Bump = reply.Bump };
            await commands.ProposeAsync(new StandbyCommand { Generation = state.Generation, Promote = promote }, cancellationToken).ConfigureAwait(false);
            reply.Outcome = Outcome.Promoted;
        }

        if (!request.DryRun && remote.Kind == Kind.Etcd && reply.IsSourceWritable)
        {
            // etcd never asks its standbys.
            var demote = new StandbyCommand.Types.Demote { Attempt = state.Generation + 1 };
            await sources.ProbeAsync(remote, (source, _, token) => source.FenceAsync(demote, token), cancellationToken).ConfigureAwait(false);
            await ProbeAsync(remote, reply, cancellationToken).ConfigureAwait(false);
        }

        return reply;
    }

    private async Task<PromoteReply> TakeOverAsync(StandbyState state, PromoteRequest request, CancellationToken cancellationToken)
    {
        RemoteCluster remote = SourceOf(state);
        var reply = new PromoteReply();
        if (state.Takeover is null)
        {
            await CheckAsync(state, request, reply, cancellationToken).ConfigureAwait(false);
        }

        if (request.DryRun)
        {
            await ProbeAsync(remote, reply, cancellationToken).ConfigureAwait(false);
            return reply;
        }

        long beganMs = member.Clock.NowMs;
        if (state.Takeover is null)
        {
            var begin = new StandbyCommand.Types.BeginTakeover
            {
                TimeoutMs = request.TimeoutMs > 0 ? request.TimeoutMs : DefaultTimeoutMs,
                ComparesHashes = reply.Comparison.HashMs <= MaxHashMsInPause,
            };
            await commands.ProposeAsync(new StandbyCommand { Generation = state.Generation, BeginTakeover = begin }, cancellationToken).ConfigureAwait(false);
        }

        // An abort is final, though its fence may take long to lift while the source is down.
        await UntilAsync(static now => now.Takeover is null or { IsAborting: true }, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
        await UntilAsync(static now => now.Takeover is null, MaxCatchUp, cancellationToken).ConfigureAwait(false);
        reply.PauseMs = member.Clock.NowMs - beganMs;
        reply.Outcome = member.Store.Standby.History.Count > state.History.Count ? Outcome.Promoted : Outcome.Aborted;
        for (int tries = 0; reply is { Outcome: Outcome.Aborted, IsSourceWritable: false } && tries < 3; tries++)
        {
            // A Veche source resumes when it next asks.
            await Pause.ForAsync(PollInterval, cancellationToken).ConfigureAwait(false);
            await ProbeAsync(remote, reply, cancellationToken).ConfigureAwait(false);
        }

        return reply;
    }

    /// <summary>The gateways do this too, in case the command has ended before the promotion.</summary>
    private async Task CloseEtcdAsync(RemoteCluster remote, PromoteReply reply, CancellationToken cancellationToken)
    {
        await using var etcd = (Etcd.EtcdSource)sources.Open(remote);
        try
        {
            await etcd.CloseAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (SourceException exception)
        {
            reply.Warnings.Add($"etcd could not be closed to clients that bypass the gateways, so keep it stopped: {exception.Message}");
        }
    }

    private async Task CheckAsync(StandbyState state, PromoteRequest request, PromoteReply reply, CancellationToken cancellationToken)
    {
        Require(PromotionChecks.OfStandby(state, member.Store.Alarms));
        await using ISource source = sources.Open(state.Source);
        try
        {
            Require(await WhyTakenAsync(state.Source, cancellationToken).ConfigureAwait(false));
            reply.Warnings.AddRange(await source.PrepareTakeoverAsync(request.AllowsDirectClients, cancellationToken).ConfigureAwait(false));
            Comparison comparison = reply.Comparison = await new SourceComparison(member, source).RunAsync(cancellationToken).ConfigureAwait(false);
            string differs = comparison.Differences.FirstOrDefault() ?? $"HashKV at revision {comparison.Revision}";
            Require(comparison.IsEqual() ? null : $"{differs} differs from the source's. {SourceChecks.ChooseASide}");

            // Late, because a gateway may die during the comparison.
            var members = (await new Readiness(member, sources).AskAllAsync(state.Source, cancellationToken).ConfigureAwait(false)).Values;
            Require(PromotionChecks.OfMembers(members) ?? PromotionChecks.OfGateways(member.Store.Standby, members).FirstOrDefault());
            reply.Warnings.AddRange(members.Where(static one => one.IsUnknown).Select(static one => $"member {one.Name} did not answer, and was not checked"));
            await CatchUpAsync(source, cancellationToken).ConfigureAwait(false);
        }
        catch (SourceException exception)
        {
            throw new SourceException($"nothing was changed: {exception.Message}", exception);
        }
    }

    private async Task<string?> WhyTakenAsync(RemoteCluster remote, CancellationToken cancellationToken) =>
        remote.Kind == Kind.Veche && (await sources.ProbeAsync(remote, then: null, cancellationToken).ConfigureAwait(false)).Report is { } report
            ? Registrations.WhyTaken(report, commands.Self())
            : null;

    private static void Require(string? obstacle)
    {
        if (obstacle is not null)
        {
            throw new SourceException(obstacle);
        }
    }

    /// <summary>Writes are paused only for a standby that is close behind.</summary>
    private async Task CatchUpAsync(ISource source, CancellationToken cancellationToken)
    {
        long revision = (await source.FetchAsync(new FetchRequest(), cancellationToken).ConfigureAwait(false)).Revision;
        long deadlineMs = member.Clock.NowMs + (long)MaxCatchUp.TotalMilliseconds;
        while (member.Store.CurrentRevision < revision)
        {
            if (member.Clock.NowMs > deadlineMs)
            {
                string cause = member.Standby.Status().WhyNotFollowing() ?? "wait until it has caught up";
                throw new SourceException($"the standby is {StandbyHealth.Revisions(revision - member.Store.CurrentRevision)} behind; {cause}");
            }

            await member.Standby.Contacted.WithinAsync(PollInterval, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Tries a write at another cluster. Returns why it failed; empty when it succeeded.</summary>
    private async Task<string> WhyNotWritableAsync(RemoteCluster remote, CancellationToken cancellationToken) => remote.Kind == Kind.Archive
        ? "an archive does not say whether its cluster still runs"
        : (await sources.ProbeAsync(
            remote,
            static (source, report, token) => report.State.Role == ClusterRole.Primary ? source.ProbeWriteAsync(token)
                : throw new SourceException(report.State is { Source: { } next, YieldedToAttempt: 0 } ? $"it follows {next.Describe()}" : "it is fenced"),
            cancellationToken).ConfigureAwait(false)).Problem;

    /// <summary>Finds out whether the source's clients can write now.</summary>
    private async Task ProbeAsync(RemoteCluster remote, PromoteReply reply, CancellationToken cancellationToken)
    {
        string problem = await WhyNotWritableAsync(remote, cancellationToken).ConfigureAwait(false);
        string[] holding = [.. member.Store.Standby.Gateways.Where(static gateway => gateway.HeldAttempt != 0).Select(static gateway => gateway.Name)];
        reply.SourceProblem = problem.Length == 0 && remote.Kind == Kind.Etcd && holding.Length > 0
            ? $"etcd accepts writes, but these gateways have not said that they released their clients: {string.Join(", ", holding)}"
            : problem;
        reply.IsSourceWritable = reply.SourceProblem.Length == 0;
    }

    private async Task UntilAsync(Func<StandbyState, bool> holds, TimeSpan time, CancellationToken cancellationToken)
    {
        using Deadline limit = member.Clock.Limit(time, cancellationToken);
        for (Task changed = member.Standby.Changed; !holds(member.Store.Standby) && !limit.IsCancellationRequested; changed = member.Standby.Changed)
        {
            await changed.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }
}
