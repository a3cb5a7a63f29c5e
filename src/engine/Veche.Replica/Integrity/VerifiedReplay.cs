using Veche.Log;
using Veche.Raft;
using Veche.Replica.Failures;

namespace Veche.Replica.Integrity;

/// <summary>Applies a member's log again before the member starts, and compares what comes of it with the <see cref="AppliedRecord"/>. Writes nothing.</summary>
internal static class VerifiedReplay
{
    private const int MaxBatchEntries = 1024;
    private const string Advice = "Raise CodeVersion, keep the old rule under the old ActiveVersion, and look for a handler that is not deterministic";

    /// <summary>What differs, and what to do; null when nothing does.</summary>
    /// <param name="stateMachine">Typed, and as its snapshot or checkpoint has left it.</param>
    /// <param name="log">The member's.</param>
    /// <param name="committedIndex">Known to be committed. So is every entry that has a recorded result.</param>
    /// <param name="record">Of the runs before.</param>
    /// <param name="failures">Null unless the member isolates failures.</param>
    public static string? Run(IStateMachine stateMachine, WriteAheadLog log, long committedIndex, AppliedRecord record, FailureDriver? failures)
    {
        var code = (TypedStateMachine)stateMachine.Unwrapped;
        Func<LogPosition, ulong?> resultAt = record.ReadResults();
        (long hashedAt, Dictionary<string, ulong> parts) = record.ReadState();
        long through = log.Last.Index;
        while (through > Math.Max(committedIndex, code.Applied.Index) && resultAt(log.PositionAt(through)!.Value) is null)
        {
            through--;
        }

        failures?.Skips.Commit(through);
        while (code.Applied.Index < through)
        {
            long last = Math.Min(through, code.Applied.Index + MaxBatchEntries);
            List<Entry> entries = Read(log, code.Applied.Index + 1, hashedAt > code.Applied.Index ? Math.Min(last, hashedAt) : last);
            ApplyBatch batch = Prepare(entries, resultAt, failures);
            if (batch.Count == 0)
            {
                break;
            }

            stateMachine.Apply(batch);
            failures?.Applied(entries[..batch.Count]);
            if (FirstDifference(code, batch, resultAt) is { } difference)
            {
                return CodeChanges.Find(code, record.ReadTypes()) ?? difference;
            }

            if (code.Applied.Index == hashedAt && StateDifference(code, parts) is { } changed)
            {
                return CodeChanges.Find(code, record.ReadTypes()) ?? changed;
            }
        }

        if (!code.IsUnused)
        {
            code.RequireRules();
        }

        return CodeChanges.Find(code, record.ReadTypes());
    }

    /// <summary>The first result of a batch that is not the recorded one, and what to do; null when there is none.</summary>
    public static string? FirstDifference(TypedStateMachine code, ApplyBatch batch, Func<LogPosition, ulong?> resultAt)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            Committed entry = batch.Entries[i];
            ulong now = code.HashOfResult(entry, batch.ResultOf(i));
            if (resultAt(entry.Position) is not { } then || then == now)
            {
                continue;
            }

            if (then == AppliedRecord.Skipped)
            {
                return $"entry {entry.Position.Index} was skipped, and would be applied now. Keep {nameof(code.IsolatesFailures)} on";
            }

            if (then >> 32 == now >> 32 && now != AppliedRecord.Skipped)
            {
                return $"the command '{code.HandlerOf(entry)!.Name}' at index {entry.Position.Index} gets another result than its caller got. {Advice}";
            }
        }

        return null;
    }

    private static string? StateDifference(TypedStateMachine code, Dictionary<string, ulong> parts)
    {
        if (code.StateShape is null || parts.ContainsKey(StateDigest.Whole))
        {
            return code.SaveProof?.Differs(parts) == true ? $"Save writes other values at index {code.Applied.Index} than it did. {SaveProof.Advice}" : null;
        }

        return StateDigest.FirstDifference(parts, StateHasher.PinParts(code, spillTo: null, CancellationToken.None)()!, code.SharedPaths()) is { } path
            ? $"{path} has other values at index {code.Applied.Index} than it had. {Advice}"
            : null;
    }

    private static ApplyBatch Prepare(List<Entry> entries, Func<LogPosition, ulong?> resultAt, FailureDriver? failures)
    {
        var batch = new ApplyBatch();
        foreach (Entry entry in entries)
        {
            ApplyBatches.Add(batch, entry, MemberId.None, static _ => false);
            if (resultAt(entry.Position) == AppliedRecord.Skipped)
            {
                failures?.Skips.WasObeyed(entry.Index);
            }
        }

        failures?.Prepare(batch);
        return batch;
    }

    private static List<Entry> Read(WriteAheadLog log, long first, long last)
    {
        List<Entry> entries = [];
        return log.Read(first, last, 4 << 20, entries) > 0
            ? entries
            : throw new InvariantBrokenException($"The log lacks entry {first}, which the state machine needs next.");
    }
}
