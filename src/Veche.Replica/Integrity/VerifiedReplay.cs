using Veche.Log;
using Veche.Raft;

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
    public static string? Run(IStateMachine stateMachine, WriteAheadLog log, long committedIndex, AppliedRecord record)
    {
        var code = (TypedStateMachine)stateMachine.Unwrapped;
        Func<LogPosition, ulong?> resultAt = record.ReadResults();
        (long hashedAt, Dictionary<string, ulong> parts) = record.ReadState();
        long through = log.Last.Index;
        while (through > Math.Max(committedIndex, code.Applied.Index) && resultAt(log.PositionAt(through)!.Value) is null)
        {
            through--;
        }

        while (code.Applied.Index < through)
        {
            long last = Math.Min(through, code.Applied.Index + MaxBatchEntries);
            ApplyBatch batch = Read(log, code.Applied.Index + 1, hashedAt > code.Applied.Index ? Math.Min(last, hashedAt) : last);
            stateMachine.Apply(batch);
            for (int i = 0; i < batch.Count; i++)
            {
                Committed entry = batch.Entries[i];
                ulong now = code.HashOfResult(entry, batch.ResultOf(i));
                if (resultAt(entry.Position) is { } then && then >> 32 == now >> 32 && then != now)
                {
                    return CodeChanges.Find(code, record.ReadTypes())
                        ?? $"the command '{code.HandlerOf(entry)!.Name}' at index {entry.Position.Index} gets another result than its caller got. {Advice}";
                }
            }

            if (code.Applied.Index == hashedAt && StateHasher.PartsOf(code) is { } replayed
                && StateDigest.FirstDifference(parts, replayed, code.SharedPaths()) is { } path)
            {
                return CodeChanges.Find(code, record.ReadTypes()) ?? $"{path} has other values at index {hashedAt} than it had. {Advice}";
            }
        }

        if (!code.IsUnused)
        {
            code.RequireRules();
        }

        return CodeChanges.Find(code, record.ReadTypes());
    }

    private static ApplyBatch Read(WriteAheadLog log, long first, long last)
    {
        List<Entry> entries = [];
        if (log.Read(first, last, 4 << 20, entries) == 0)
        {
            throw new InvariantBrokenException($"The log lacks entry {first}, which the state machine needs next.");
        }

        var batch = new ApplyBatch();
        entries.ForEach(entry => ApplyBatches.Add(batch, entry, MemberId.None, static _ => false));
        return batch;
    }
}
