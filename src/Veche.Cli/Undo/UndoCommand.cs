using System.CommandLine;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Backups;
using Veche.Cli.Client;
using Veche.Cli.Keys;
using Veche.Cli.Past;
using Veche.Remote;
using Veche.Server.Membership;

namespace Veche.Cli.Undo;

/// <summary><c>veche undo</c>.</summary>
internal static class UndoCommand
{
    public const string Name = "undo";

    /// <summary>After an interruption: for the transaction that is under way.</summary>
    public static readonly TimeSpan TimeToReport = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var command = new Command(
            Name, "Take back a revision, or return keys to a revision or a time. It shows its plan, asks, and writes new revisions to the running cluster.");
        var range = new KeyRangeArguments(command, isOptional: true);
        Array.ForEach(UndoOptions.All, command.Options.Add);
        return command.Does((context, cancellationToken) =>
            BackupStores.ExplainAsync(RunAsync(context, range.ReadIfGiven(context.Parsed), cancellationToken), cancellationToken));
    }

    private static async Task<int> RunAsync(ClientContext context, KeyRange? given, CancellationToken cancellationToken)
    {
        UndoOptions.Check(context.Parsed, hasKeys: given is not null);
        bool isDryRun = context.Parsed.GetValue(UndoOptions.DryRun);
        string? kept = context.Parsed.GetValue(UndoOptions.Resume);
        using UndoPlan plan = kept is null ? await PlanAsync(context, given, cancellationToken).ConfigureAwait(false) : UndoPlan.Open(kept, isReceipt: false);
        if (kept is not null)
        {
            await RequireSameClusterAsync(context.Connection, plan.Scope, cancellationToken).ConfigureAwait(false);
        }

        var report = new UndoReport(context, plan.Scope);
        report.WritePlan(plan, listsAll: isDryRun);
        if (isDryRun)
        {
            return ExitCode.Done;
        }

        if (plan.Counts.Writes > 0 && kept is null && !context.Parsed.GetValue(UndoOptions.Yes)
            && !await Confirmation.AskAsync(context.Error, "Carry out this plan?", "Add --yes to carry out the plan.", cancellationToken).ConfigureAwait(false))
        {
            throw new CommandFailedException(ExitCode.Refused, "not confirmed: nothing was changed");
        }

        using UndoPlan receipt = UndoPlan.Create(plan.Scope);
        var writer = new UndoWriter(context.Connection, plan, receipt, report, isResumed: kept is not null);
        kept ??= plan.Keep();
        report.WriteStart(plan, kept);
        try
        {
            await writer.RunAsync(cancellationToken).ConfigureAwait(false);
            File.Delete(kept);
            kept = null;
        }
        finally
        {
            await report.WriteResultAsync(writer, receipt, kept).ConfigureAwait(false);
        }

        return writer.Counts.Left == 0 ? ExitCode.Done : ExitCode.Refused;
    }

    private static async Task<UndoPlan> PlanAsync(ClientContext context, KeyRange? given, CancellationToken cancellationToken)
    {
        using UndoPlan? receipt = context.Parsed.GetValue(UndoOptions.TakeBack) is { } path ? UndoPlan.Open(path, isReceipt: true) : null;
        if (receipt is not null)
        {
            await RequireSameClusterAsync(context.Connection, receipt.Scope, cancellationToken).ConfigureAwait(false);
            given = receipt.Scope.Keys;
        }

        KeyRange keys = given ?? KeyRange.All;
        ResponseHeader now = await HeaderAsync(context.Connection, given, cancellationToken).ConfigureAwait(false);
        using var sources = new UndoSources(context, keys, cancellationToken);
        UndoStates states = await sources.OpenAsync(now, receipt?.Scope.ToRevision).ConfigureAwait(false);
        long through = receipt?.Scope.ThroughRevision ?? (states.After ?? states.Now).Revision;
        keys = given is null && !sources.IsBackup ? await KeysOfAsync(context.Connection, through, cancellationToken).ConfigureAwait(false) : keys;
        var planned = new ResponseHeader { ClusterId = now.ClusterId, Revision = states.Now.Revision };
        var history = await context.Connection.HistoryAsync(cancellationToken).ConfigureAwait(false);
        var plan = UndoPlan.Create(
            new UndoScope(keys, states.Before.Revision, through, planned, history) { IncludesLocks = context.Parsed.GetValue(UndoOptions.IncludeLocks) });
        try
        {
            var planner = new UndoPlanner(context, new UndoReport(context, plan.Scope), cancellationToken);
            await planner.FillAsync(plan, states, keys, receipt).ConfigureAwait(false);
            return plan;
        }
        catch
        {
            plan.Dispose();
            throw;
        }
    }

    private static async Task<ResponseHeader> HeaderAsync(Connection connection, KeyRange? given, CancellationToken cancellationToken)
    {
        try
        {
            return await connection.HeaderAsync(given ?? KeyRange.All, cancellationToken).ConfigureAwait(false);
        }
        catch (CommandFailedException exception) when (given is null && exception.Refusal?.StatusCode == Grpc.Core.StatusCode.PermissionDenied)
        {
            throw new CommandFailedException(
                exception.Code, "permission denied: without a KEY, undo reads all keys. Add those that this user may write, such as app/ --prefix");
        }
    }

    private static async Task RequireSameClusterAsync(Connection connection, UndoScope scope, CancellationToken cancellationToken)
    {
        ResponseHeader now = await connection.HeaderAsync(scope.Keys, cancellationToken).ConfigureAwait(false);
        if (now.ClusterId != scope.Planned.ClusterId || now.Revision < scope.Planned.Revision
            || MemberHistory.AreForked(scope.History, await connection.HistoryAsync(cancellationToken).ConfigureAwait(false)))
        {
            throw new CommandFailedException(
                ExitCode.Refused, "this plan was made for another cluster or history, and nothing was changed. Check --endpoints, or make a new plan");
        }
    }

    /// <summary>The longest prefix of a revision's keys that can be typed, so that the plan need not read all keys.</summary>
    private static async Task<KeyRange> KeysOfAsync(Connection connection, long revision, CancellationToken cancellationToken)
    {
        // etcd has no event for a deletion at the very revision of its compaction, so the watch begins before.
        ReadOnlyMemory<byte>? common = null;
        var feed = new ChangeFeed(connection, KeyRange.All, wantsPrevious: false) { WatchesAllKeys = true };
        return await feed.ReadAsync(revision - 1, revision, Narrow, cancellationToken).ConfigureAwait(false) > 0
            ? throw UndoSources.Compacted(revision - 1)
            : KeyRange.Of(ByteString.CopyFrom([.. common.GetValueOrDefault().ToArray().TakeWhile(IsPlain)]), null, prefix: true, fromKey: false);

        void Narrow(Event change)
        {
            ReadOnlyMemory<byte> key = change.Kv.Key.Memory;
            common = change.Kv.ModRevision == revision ? key[..key.Span.CommonPrefixLength((common ?? key).Span)] : common;
        }
    }

    private static bool IsPlain(byte value) => value is >= 0x20 and < 0x7f;
}
