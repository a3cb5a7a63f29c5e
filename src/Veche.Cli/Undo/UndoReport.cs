using System.Diagnostics;
using Veche.Cli.Client;

namespace Veche.Cli.Undo;

/// <summary>What becomes of a key, as JSON.</summary>
internal sealed record UndoStepShape(string Action, string? Key, string? KeyBase64, string? Reason);

/// <summary>The sums of a plan or of its writes, as JSON. The state is planned, done or stopped.</summary>
internal sealed record UndoShape(
    string State, long ToRevision, long ThroughRevision, long Restore, long Revert, long Delete, long Leave, long? FirstRevision, long? LastRevision);

/// <summary>Tells the operator the plan, the progress and the result.</summary>
internal sealed class UndoReport(ClientContext context, long toRevision, long throughRevision)
{
    private const int ShownPerAction = 20;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    private long _progressAt = Stopwatch.GetTimestamp();

    private bool IsJson => context.Output.Format == OutputFormat.Json;

    public void Progress(string verb, long keys, long? total = null)
    {
        if (keys >= 100 && Stopwatch.GetElapsedTime(_progressAt) >= ProgressInterval)
        {
            _progressAt = Stopwatch.GetTimestamp();
            context.Error.WriteLine($"{verb} {keys}{(total is null ? null : $" of {total}")} keys");
        }
    }

    public void Write(UndoStep step)
    {
        (string Action, string? Reason, string? Advice) words = step.Action switch
        {
            UndoAction.Restore => ("restore", null, null),
            UndoAction.Revert => ("revert", null, null),
            UndoAction.Delete => ("delete", null, null),
            UndoAction.Changed => ("leave", "changed", "  (changed since; --force returns it too)"),
            UndoAction.LeaseGone => ("leave", "leaseGone", "  (its lease is gone; --without-lease brings it back, never to expire)"),
            _ => ("leave", "tooLarge", "  (too large for a transaction; raise --max-request-bytes)"),
        };
        if (IsJson)
        {
            var shape = new UndoStepShape(words.Action, Texts.Utf8(step.Wanted.Key), KeyShape.Base64(step.Wanted.Key), words.Reason);
            context.Output.WriteJson(shape, OutputJson.Lines.UndoStepShape);
        }
        else
        {
            context.Output.WriteLine($"{words.Action,-7}  {Texts.Safe(step.Wanted.Key)}{words.Advice}");
        }
    }

    public void WritePlan(UndoPlan plan, long droppedLeases, bool listsAll)
    {
        UndoCounts listed = new(), all = plan.Counts;
        foreach (UndoStep step in plan.Read().Where(step => listsAll || IsJson || !step.IsWrite || listed[step.Action] < ShownPerAction))
        {
            listed[step.Action]++;
            Write(step);
        }

        NoteIf(listed.Writes < all.Writes, $"... and {all.Writes - listed.Writes} more; --dry-run lists all.");
        NoteIf(droppedLeases > 0, $"Keys that come back without their lease, and never expire: {droppedLeases}.");
        Sum("planned", all, null, $"Plan, back to revision {toRevision}: restore {all[UndoAction.Restore]}, revert {all[UndoAction.Revert]}, "
            + $"delete {all[UndoAction.Delete]}, leave {all.Left}.");
    }

    /// <param name="writer">Has run.</param>
    /// <param name="isComplete">To the plan's end.</param>
    /// <param name="keys">Arguments that name the keys.</param>
    public void WriteResult(UndoWriter writer, bool isComplete, string keys)
    {
        Sum(isComplete ? "done" : "stopped", writer.Counts, writer, $"{(isComplete ? "Done" : "Stopped")}: {writer.Counts.Writes} written, {writer.Counts.Left} left.");
        (long? first, long? last) = (writer.FirstRevision, writer.LastRevision);
        string points = first == last ? $"--revision {first}" : $"--to-revision {first - 1} --through-revision {last}";
        NoteIf(first is not null, $"To take this back: veche undo {points} {keys}");
        NoteIf(last - first >= writer.Transactions, "Other clients wrote in between. That plan includes their changes of these keys, so read it first.");

        bool hasEnd = (context.Parsed.GetValue(UndoOptions.Revision) ?? context.Parsed.GetValue(UndoOptions.Through)) is not null;
        NoteIf(!isComplete, $"To continue, run the command again{(hasEnd ? null : $" with --through-revision {throughRevision}")}. It skips what is done.");
    }

    private void NoteIf(bool applies, string note)
    {
        if (applies)
        {
            context.Error.WriteLine(note);
        }
    }

    private void Sum(string state, UndoCounts counts, UndoWriter? writer, string line)
    {
        if (!IsJson)
        {
            context.Output.WriteLine(line);
            return;
        }

        var shape = new UndoShape(
            state, toRevision, throughRevision, counts[UndoAction.Restore], counts[UndoAction.Revert], counts[UndoAction.Delete], counts.Left,
            writer?.FirstRevision, writer?.LastRevision);
        context.Output.WriteJson(shape, OutputJson.Lines.UndoShape);
    }
}
