using System.Diagnostics;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Undo;

/// <summary>What becomes of a key, as JSON.</summary>
internal sealed record UndoStepShape(string Action, string? Key, string? KeyBase64, string? Reason);

/// <summary>The sums of a plan or of its writes, as JSON. The state is planned, done or stopped.</summary>
internal sealed record UndoShape(
    string State, long ToRevision, long ThroughRevision, long Restore, long Revert, long Delete, long Leave, long? FirstRevision, long? LastRevision,
    long? InDoubt);

/// <summary>Tells the operator the plan, the progress and the result.</summary>
internal sealed class UndoReport(ClientContext context, UndoScope scope)
{
    private const int ShownPerAction = 20;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    private readonly UndoAdvice _advice = new(context);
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
            UndoAction.Lock => ("leave", "lock", "  (a lock, an election or a leader key; --include-locks changes it too)"),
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

    public void WritePlan(UndoPlan plan, bool listsAll)
    {
        UndoCounts listed = new(), all = plan.Counts;
        foreach (UndoStep step in plan.Read().Where(step => listsAll || IsJson || !step.IsWrite || listed[step.Action] < ShownPerAction))
        {
            listed[step.Action]++;
            Write(step);
        }

        NoteIf(listed.Writes < all.Writes, $"... and {all.Writes - listed.Writes} more; --dry-run lists all.");
        NoteIf(all is { Writes: 0, Left: 0 } && scope.Keys.End.IsEmpty, "This key needs no change. For the keys that begin with it, add --prefix.");
        Sum("planned", all, null, $"Plan, back to revision {scope.ToRevision}: restore {all[UndoAction.Restore]}, revert {all[UndoAction.Revert]}, "
            + $"delete {all[UndoAction.Delete]}, leave {all.Left}.");
    }

    /// <summary>A process that is killed cannot name its plan afterwards.</summary>
    public void WriteStart(UndoPlan plan, string kept) => NoteIf(plan.Counts.Writes > 1, $"If this run is interrupted: {_advice.Resume(kept)}");

    /// <param name="writer">Has run.</param>
    /// <param name="receipt">What it has written.</param>
    /// <param name="kept">The file of a plan that is not finished.</param>
    public async Task WriteResultAsync(UndoWriter writer, UndoPlan receipt, string? kept)
    {
        string counts = $"{writer.Counts.Writes} written, {(writer.InDoubt > 0 ? $"{writer.InDoubt} perhaps written, " : null)}{writer.Counts.Left} left.";
        Sum(kept is null ? "done" : "stopped", writer.Counts, writer, $"{(kept is null ? "Done" : "Stopped")}: {counts}");
        if (kept is not null)
        {
            context.Error.WriteLine($"To continue: {_advice.Resume(kept)}");
            context.Error.WriteLine("That file holds the old values. Delete it if you do not continue.");
        }

        NoteIf(writer.InDoubt > 0, "Only that run can tell what was written, and print the command that takes all of it back.");
        if (writer is not { InDoubt: 0, FirstRevision: { } first, LastRevision: { } last })
        {
            return;
        }

        // A span of revisions would take other clients' writes back too.
        bool hasLocks = writer.HasWrittenLease || scope.IncludesLocks;
        string command = writer.WasAlone
            ? _advice.TakeBack(first, last, scope.Keys, hasLocks)
            : _advice.TakeBack(receipt.KeepAs(scope with { ToRevision = first - 1, ThroughRevision = last }), hasLocks);
        context.Error.WriteLine($"To take this back: {command}");
        NoteIf(!writer.WasAlone, "That file lists the keys of this run, without values. Delete it when you no longer need it.");
        NoteIf(await IsKnownCompactedAsync(first - 1).ConfigureAwait(false), $"Revision {first - 1} is compacted, so that command needs a backup.");
    }

    public void NoteIf(bool applies, string note)
    {
        if (applies)
        {
            context.Error.WriteLine(note);
        }
    }

    private async Task<bool> IsKnownCompactedAsync(long revision)
    {
        try
        {
            return await context.Connection.IsCompactedAsync(scope.Keys, revision, CancellationToken.None).ConfigureAwait(false);
        }
        catch (CommandFailedException)
        {
            return false;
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
            state, scope.ToRevision, scope.ThroughRevision, counts[UndoAction.Restore], counts[UndoAction.Revert], counts[UndoAction.Delete], counts.Left,
            writer?.FirstRevision, writer?.LastRevision, writer?.InDoubt > 0 ? writer.InDoubt : null);
        context.Output.WriteJson(shape, OutputJson.Lines.UndoShape);
    }
}
