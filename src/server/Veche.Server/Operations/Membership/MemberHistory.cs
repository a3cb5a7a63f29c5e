using Google.Protobuf;
using Veche.Api.Members;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Replica.Storage;
using Veche.Store;

namespace Veche.Server.Membership;

/// <summary>Lets a tool that asks several members tell whether they have one history. The members themselves may not know of each other.</summary>
internal static class MemberHistory
{
    /// <summary>A standby asks several times a second, so it has seen all earlier terms.</summary>
    private const int TermsInReport = 8;

    public static void Describe(MemberContext member, Api.Replication.SourceReport report)
    {
        var status = member.Host.Status;
        report.Lineage = ByteString.CopyFrom(status.Lineage.Through(status.AppliedIndex).Last(TermsInReport).Write());
        report.AppliedIndex = status.AppliedIndex;
    }

    public static void Describe(MemberContext member, DescribeReply reply)
    {
        if (member.Host is not Hosting.ReplicaHost host)
        {
            return;
        }

        Replica.Autopilot.MemberView view = host.View(Expulsion.None);
        reply.Lineage = ByteString.CopyFrom(view.Lineage.Write());
        reply.TermRevisions = ByteString.CopyFrom(member.IsWitness ? [] : member.Store.TermRevisions.Write());
        reply.CommitIndex = view.CommitIndex;
        reply.History = view.Summary;
        reply.RefusedForks.AddRange(host.RefusedForks.At(member.Clock.NowNs));
        if (view.HasMetFork && member.Options.AutopilotRunner is null && reply.Condition.Length == 0)
        {
            reply.Condition = "since its start it has met the leader of another history. See docs/runbooks.md#two-histories";
        }
    }

    public static bool AreForked(DescribeReply one, DescribeReply other) => Of(one).IsForkOf(Of(other));

    /// <summary>Whether a backup's history is a running member's past; null when the lineages do not say.</summary>
    public static bool? IsPastOf(DescribeReply member, History backup)
    {
        // A restored cluster and a standby share no entry with their source, but have its revisions.
        History live = Of(member);
        return live.Contains(backup) ? true : live.IsForkOf(backup) && live.SharedIndex(backup) > 0 ? false : null;
    }

    /// <summary>Whether a snapshot of this revision is of a running member's past; null when the lineages do not say.</summary>
    public static bool? IsPastOf(DescribeReply member, Store.Backups.BackupFile snapshot, long revision) =>
        snapshot.ReadHistory(revision) is { } history ? IsPastOf(member, history) : null;

    /// <summary>The last revision that two members of a fork share; null when that is not known.</summary>
    public static long? ForkRevision(DescribeReply one, DescribeReply other) => Of(one).SharedIndex(Of(other)) > 0
        ? new TermRevisions().Read(one.TermRevisions.Span).Read(other.TermRevisions.Span).Before(Of(one).ForkIndex(Of(other)))
        : null;

    /// <summary>The last revision that a copy shares with a running member; null when that is not known.</summary>
    /// <param name="copy">As <see cref="Snapshots.SnapshotSalvage.OpenStopped"/> has opened it.</param>
    /// <param name="directory">Of the copy.</param>
    /// <param name="walDirectory">Where its log is, if not there.</param>
    /// <param name="member">Of the cluster.</param>
    public static long? ForkRevision(KeyValueStore copy, string directory, string? walDirectory, DescribeReply member)
    {
        var data = DataFiles.OfServer(directory, walDirectory);
        Lineage saved = Directory.Exists(data.Log) ? LineageFile.Read(data.Files.ReadDisk(data.Log)) : Lineage.Empty;
        var own = new History(saved.EndingAt(copy.Applied), copy.AppliedIndex);
        if (Of(member).Contains(own))
        {
            return copy.CurrentRevision;
        }

        // A restored cluster shares no entry with the one before it, but has its backup's revisions.
        long? fork = own.SharedIndex(Of(member)) > 0 ? own.ForkIndex(Of(member)) : null;
        return copy.TermRevisions.Read(data).Before(fork) ?? new TermRevisions().Read(member.TermRevisions.Span).Before(fork);
    }

    public static History Of(DescribeReply member) => new(Lineage.TryRead(member.Lineage.Span) ?? Lineage.Empty, member.CommitIndex);
}
