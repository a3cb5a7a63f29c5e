using System.CommandLine;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Keys;
using Veche.Cli.Past;
using Veche.Server.Options;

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
        return command.Does(async (context, cancellationToken) =>
        {
            try
            {
                return await RunAsync(context, range.ReadIfGiven(context.Parsed), cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is OptionException or IOException or UnauthorizedAccessException or InvalidDataException)
            {
                // An interruption removes the directory of a restore that is under way.
                cancellationToken.ThrowIfCancellationRequested();
                throw new CommandFailedException(exception is OptionException ? ExitCode.Usage : ExitCode.Refused, exception.Message);
            }
        });
    }

    private static async Task<int> RunAsync(ClientContext context, KeyRange? given, CancellationToken cancellationToken)
    {
        UndoOptions.Check(context.Parsed, hasKeys: given is not null);
        bool isDryRun = context.Parsed.GetValue(UndoOptions.DryRun);
        using var plan = new UndoPlan();
        KeyRange keys = given ?? KeyRange.All;
        UndoReport report;
        using (var sources = new UndoSources(context, cancellationToken))
        {
            UndoStates states = await sources.OpenAsync(keys).ConfigureAwait(false);
            long through = (states.After ?? states.Now).Revision;
            keys = given is null && !sources.IsBackup ? await KeysOfAsync(context.Connection, through, cancellationToken).ConfigureAwait(false) : keys;
            report = new UndoReport(context, states.Before.Revision, through);
            var planner = new UndoPlanner(context, report, cancellationToken);
            await planner.FillAsync(plan, states, keys).ConfigureAwait(false);
            report.WritePlan(plan, planner.DroppedLeases, listsAll: isDryRun);
        }

        if (plan.Counts is { Writes: 0, Left: 0 } && keys.End.IsEmpty)
        {
            context.Error.WriteLine("This key needs no change. For the keys that begin with it, add --prefix.");
        }

        if (isDryRun)
        {
            return ExitCode.Done;
        }

        if (plan.Counts.Writes > 0 && !context.Parsed.GetValue(UndoOptions.Yes)
            && !await Confirmation.AskAsync(context.Error, "Carry out this plan?", "Add --yes to carry out the plan.", cancellationToken).ConfigureAwait(false))
        {
            throw new CommandFailedException(ExitCode.Refused, "not confirmed: nothing was changed");
        }

        var writer = new UndoWriter(context.Connection, keys, report);
        bool isComplete = false;
        try
        {
            await writer.RunAsync(plan, cancellationToken).ConfigureAwait(false);
            isComplete = true;
        }
        finally
        {
            report.WriteResult(writer, isComplete, ArgumentsOf(keys));
        }

        return writer.Counts.Left == 0 ? ExitCode.Done : ExitCode.Refused;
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

    private static string ArgumentsOf(KeyRange keys)
    {
        static string Word(ByteString bytes) =>
            Texts.Utf8(bytes) == Texts.Safe(bytes) ? Texts.Quote(bytes) : $"$'{string.Concat(bytes.Select(static value => $"\\x{value:x2}"))}'";
        string key = (keys.Key.Span is [(byte)'-', ..] ? "-- " : null) + Word(keys.Key);
        return keys == KeyRange.All ? "--prefix ''"
            : keys.End.IsEmpty ? key
            : keys == KeyRange.Of(keys.Key, null, prefix: true, fromKey: false) ? $"--prefix {key}"
            : keys.End == KeyRange.All.End ? $"--from-key {key}"
            : $"{key} {Word(keys.End)}";
    }
}
