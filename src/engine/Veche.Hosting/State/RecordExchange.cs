using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>
/// A new member has no <see cref="AppliedRecord"/>, so its code proves itself against another member's while it catches up. A call has positions (16 bytes each).
/// The answer has the callee's applied index (8), a hash for each position (8; 0 for none), and the active code's types.
/// </summary>
internal sealed class RecordExchange(ReplicaHost host, ReplayGuard own, HostLog log, Lifetime life) : IEngineCalls
{
    private const int MaxPositions = 1 << 16;

    /// <summary>Later entries are covered by the comparison of states.</summary>
    private long? _verifiesThrough;

    /// <summary>The new member may have applied a command whose skip it has not received. It then takes another's state, and no result tells of its code.</summary>
    private bool _hasMissedSkip;

    private sealed record Record(long AppliedIndex, Dictionary<LogPosition, ulong> Results, Dictionary<string, string> Types);

    public ReadOnlySpan<byte> Magic => "\0veche.record.1\0"u8;

    public byte[] Answer(MemberId from, Stream request)
    {
        if (own.IsNewcomer || host.Status.Trust != StateTrust.Trusted || request.Length > 16 * MaxPositions)
        {
            return [];
        }

        using var reader = new BinaryReader(request);
        using var answer = new MemoryStream();
        using var writer = new BinaryWriter(answer);
        writer.Write(host.Status.AppliedIndex);
        while (request.Position < request.Length)
        {
            writer.Write(own.ResultAt(new LogPosition(reader.ReadInt64(), reader.ReadInt64())) ?? 0);
        }

        writer.Write(AppliedRecord.Encode(own.ActiveTypes()));
        return answer.ToArray();
    }

    /// <summary>Called by the thread that applies, before the batch counts as applied. The batch is empty after a snapshot.</summary>
    /// <exception cref="InvalidDataException">The code reads or applies something differently.</exception>
    public void Verify(ApplyBatch batch)
    {
        if (!own.IsNewcomer)
        {
            return;
        }

        Task<Record?> asked = AskAsync([.. batch.Entries.Select(static entry => entry.Position)]).WaitAsync(life.Stopping);
        ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        if (life.IsStopping)
        {
            return;
        }

        if (asked.GetAwaiter().GetResult() is not { } record)
        {
            log.NewcomerNotVerified();
            own.Admit(activeTypes: []);
            return;
        }

        _verifiesThrough ??= record.AppliedIndex;
        bool hasCaughtUp = own.Code.Applied.Index >= _verifiesThrough;
        if ((ResultDifference(batch, record) ?? (hasCaughtUp ? CodeChanges.Find(own.Code, record.Types) : null)) is { } change)
        {
            throw new InvalidDataException(
                $"{own.Code.GetType().Name} cannot take over the cluster's data: {change}. Remove this member, and add one with the others' build.");
        }

        if (hasCaughtUp)
        {
            own.Admit(record.Types);
        }
    }

    private static Record? Read(Stream answer, LogPosition[] positions)
    {
        using var reader = new BinaryReader(answer);
        return answer.Position == answer.Length ? null : new Record(
            reader.ReadInt64(),
            positions.ToDictionary(static position => position, _ => reader.ReadUInt64()),
            AppliedRecord.Decode(reader.ReadBytes((int)(answer.Length - answer.Position))));
    }

    private string? ResultDifference(ApplyBatch batch, Record record)
    {
        _hasMissedSkip |= own.Code.RollsBack
            && batch.Entries.Any(entry => entry.Kind == EntryKind.Command && record.Results[entry.Position] == AppliedRecord.Skipped);
        string? difference = _hasMissedSkip ? null : VerifiedReplay.FirstDifference(own.Code, batch, position => record.Results[position]);
        if (difference is not null && own.Code.IsBuildOf(record.Types))
        {
            // The others run this build too. They have these entries in their snapshots, and will never replay them.
            host.Repair("this build replays old commands differently than the one that applied them");
            return null;
        }

        return difference;
    }

    private Task<Record?> AskAsync(MemberId member, LogPosition[] positions)
    {
        using var request = new MemoryStream();
        using var writer = new BinaryWriter(request);
        foreach (LogPosition position in positions)
        {
            writer.Write(position.Index);
            writer.Write(position.Term);
        }

        return this.TryAskAsync(host, host.Options, member, request.ToArray(), answer => Read(answer, positions));
    }

    private async Task<Record?> AskAsync(LogPosition[] positions)
    {
        // The turn that has handed over the batch may not have published its leader yet.
        await host.TakeTurnAsync().ConfigureAwait(false);
        StepContext context = host.Context;
        foreach (MemberId member in context.Others.Prepend(context.Leader).Distinct())
        {
            if (await AskAsync(member, positions).ConfigureAwait(false) is { } record)
            {
                return record;
            }
        }

        return null;
    }
}
