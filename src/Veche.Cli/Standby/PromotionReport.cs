using Veche.Api.Replication;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Standby;

/// <summary>Says how a promotion ended, and which side is writable. It calls a side writable only after a write has succeeded there.</summary>
internal static class PromotionReport
{
    private const string RunAgain = "This command can be run again.";

    public static int ExitCodeOf(PromotionShape report) => report.Outcome switch
    {
        "promoted" or "was-primary" when report.Writable == "unknown" => ExitCode.Refused,
        "promoted" or "was-primary" or "dry-run" => ExitCode.Done,
        "unknown" => ExitCode.OutcomeUnknown,
        _ => ExitCode.Refused,
    };

    /// <summary>The cluster has answered.</summary>
    public static PromotionShape Of(PromoteReply reply, bool isForced, StandbyStatus before)
    {
        StandbyStatus status = reply.Status;
        PromotionShape report = reply.Outcome switch
        {
            PromoteReply.Types.Outcome.WasPrimary => new("was-primary", "this", $"{Primary(status)} Nothing was changed."),
            PromoteReply.Types.Outcome.Promoted when isForced => Forced(reply),
            PromoteReply.Types.Outcome.Promoted => Planned(reply, before.State.Source),
            PromoteReply.Types.Outcome.Aborted => NotPromoted("aborted", $"The promotion was aborted: {status.State.AbortReason}", status, reply),
            _ => new("dry-run", SourceSide(reply), $"{(isForced ? Loss(reply) : Plan(reply))}\nThis was a dry run: nothing was changed."),
        };
        return Observed(report, status) with { Status = StandbyShape.Of(status, reply.Comparison), Warnings = reply.Warnings };
    }

    /// <summary>The call has failed, and the cluster was asked what became of it.</summary>
    /// <param name="why">How it failed.</param>
    /// <param name="isRefusal">The member has answered, so it will begin nothing more.</param>
    /// <param name="before">The status before the call.</param>
    /// <param name="after">A status that a quorum confirmed afterwards; null when there is none.</param>
    /// <param name="source">What the standby found when it asked the source; null when it did not.</param>
    public static PromotionShape AfterFailure(string why, bool isRefusal, StandbyStatus before, StandbyStatus? after, PromoteReply? source)
    {
        const string Settles = "The standby's leader completes or aborts an attempt by itself, and never leaves both sides writable in a planned one. "
            + $"`veche standby status` shows the outcome. {RunAgain}";
        PromotionShape report = after switch
        {
            null => new("unknown", "unknown", $"Which side is writable is unknown: {why}, and no quorum of the standby has answered since. {Settles}"),
            _ when isRefusal && before.IsPrimary() && after.IsPrimary() => new("refused", "this", $"Not promoted: {why}."),
            _ when after.IsPrimary() => new("promoted", "this", $"{Primary(after)} The reply was lost ({why}), but a quorum confirms this."),
            { State.Takeover.IsAborting: false } => new(
                "unknown", "unknown", $"Which side will be writable is unknown: {why}, and the attempt is under way. Neither may be for now. {Settles}"),
            { State.AbortReason.Length: > 0 } when after.State.Generation != before.State.Generation =>
                NotPromoted("aborted", $"The promotion was aborted: {after.State.AbortReason}", after, source),
            _ when isRefusal => NotPromoted("refused", $"Not promoted: {why}", after, source),
            _ => new("unknown", "unknown", $"The outcome is unknown: {why}. No attempt has begun so far, but the request may still arrive. {Settles}"),
        };
        return Observed(report, after) with { Status = after is null ? null : StandbyShape.Of(after) };
    }

    /// <summary>What a forced promotion may lose, by its dry run.</summary>
    public static string Loss(PromoteReply dryRun)
    {
        StandbyStatus status = dryRun.Status;
        string subject = status.State.Source?.Kind == RemoteCluster.Types.Kind.Archive ? "the archive" : "the source";
        string known = status.State.Source is { Divergence.Length: > 0 }
            ? "The source's history differs from this cluster's: everything that it wrote since it was restored is lost, whatever the revision."
            : status.Lag is not { } lag
            ? "This member has not heard from the source since it started, so how much is lost is unknown."
            : $"At the last contact, {StandbyHealth.Seconds(lag.ContactMs)} ago, {subject} was at revision {Texts.Number(lag.SourceRevision)}: "
                + $"{StandbyHealth.Revisions(lag.Revisions)} ahead. "
                + (lag.HasAgeMs ? $"Writes of the last {StandbyHealth.Seconds(lag.AgeMs)} may be missing here. " : "The age of the data is unknown. ")
                + "What the source wrote after that revision is unknown, and is lost as well.";
        known += status is { IsBroken: true, State.Source.Divergence.Length: 0 } ? $"\nThe standby has stopped: {Sentence(status.Problem)}" : null;
        string source = dryRun.IsSourceWritable
            ? $"WARNING: {(dryRun.SourceProblem.Length > 0 ? "the primary" : "the source")} still answers and accepts writes. "
                + "Both sides are writable until it is fenced; etcd gets a NOSPACE alarm."
                + (status.IsBroken ? null : " While the standby follows it, a promotion without --force loses nothing.")
            : $"The source is not known to be writable: {Sentence(dryRun.SourceProblem)} Make sure that no client can still write to it.";
        string kept = status.State.NeedsCopy
            ? "This cluster was about to copy the source, and has not done so. "
                + $"A forced promotion keeps its own data, through revision {Texts.Number(status.Revision)}, and loses every write that only the source has."
            : $"A forced promotion keeps the source's writes through revision {Texts.Number(status.Revision)}, and loses all later ones.\n{known}";
        return $"{kept}\n{StandbyHealth.Revisions(dryRun.Bump)} are skipped and the history is compacted, so that watchers notice and list again.\n{source}";
    }

    private static PromotionShape Forced(PromoteReply reply) => new(
        "promoted",
        reply.IsSourceWritable ? "both" : "this",
        $"{Primary(reply.Status)} The old primary {(reply.IsSourceWritable ? "was still writable just now" : "may still accept writes if it runs")}: "
        + "a Veche cluster is fenced once it can call this one at the addresses that it has registered, with its --veche-source-* settings; "
        + "stop an etcd cluster yourself. "
        + "`veche standby status` here says so while it is not.")
    {
        SkippedRevisions = reply.Bump,
    };

    private static string Plan(PromoteReply reply) =>
        $"A promotion would fence {reply.Status.State.Source?.Describe()}, fetch the last changes, compare, and make this cluster the primary.\n"
        + $"The standby is {reply.Status.Lag.Describe()}{(reply.Comparison is { } hashes ? $", and {StandbyLines.Describe(hashes)}" : null)}.\n"
        + SourceSentence(reply);

    private static PromotionShape Planned(PromoteReply reply, RemoteCluster? source)
    {
        string fenced = source?.Kind == RemoteCluster.Types.Kind.Etcd
            ? "etcd is fenced: the gateways send its clients here, and it has a NOSPACE alarm. Stop etcd, and do not disarm the alarm."
            : "The old primary refuses writes, and is now the standby of this cluster.";
        string pause = $"Nothing was lost, and writes were paused for {StandbyHealth.Seconds(reply.PauseMs)}.";
        return new PromotionShape("promoted", "this", $"{Primary(reply.Status)} {pause}\n{fenced}") { PauseMs = reply.PauseMs };
    }

    private static PromotionShape NotPromoted(string outcome, string what, StandbyStatus status, PromoteReply? source) => new(
        outcome,
        SourceSide(source),
        $"{Sentence(what)} This cluster is not writable. {SourceSentence(source)} "
        + (status.State.Takeover is null ? RunAgain : $"The standby keeps trying to lift the source's fence. {RunAgain}"));

    private static string SourceSide(PromoteReply? reply) => reply is { IsSourceWritable: true } ? "source" : "unknown";

    private static string SourceSentence(PromoteReply? reply) => reply switch
    {
        { IsSourceWritable: true } => "The source is writable.",
        { SourceProblem.Length: > 0 } => $"The source is not known to be writable: {Sentence(reply.SourceProblem)}",
        _ => "The source could not be asked whether it is writable.",
    };

    private static PromotionShape Observed(PromotionShape report, StandbyStatus? status) =>
        status is { WriteProblem.Length: > 0 } ? report with { Writable = "unknown" } : report;

    private static string Primary(StandbyStatus status) => status.WriteProblem.Length > 0
        ? $"Cluster {Texts.Id(status.ClusterId)} is the primary, but a write failed there: {Sentence(status.WriteProblem)} Run `veche doctor`."
        : $"Cluster {Texts.Id(status.ClusterId)} is the primary, and writable at revision {Texts.Number(status.Revision)}.";

    private static string Sentence(string text) => text.TrimEnd('.', ' ') + ".";
}
