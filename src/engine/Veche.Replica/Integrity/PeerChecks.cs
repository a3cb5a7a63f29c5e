using Veche.Raft;

namespace Veche.Replica.Integrity;

/// <summary>
/// The <see cref="RepairDriver{TCursor}"/>'s adapter for an application's state machine, whose log has no place for reports: they travel as calls between
/// members. An empty call asks the leader for a check. Any other is a report, and is answered with the callee's of the same check. Not thread-safe.
/// </summary>
/// <param name="self">The member.</param>
/// <param name="startNs">When it started.</param>
/// <param name="lastIndexAtStart">Checks through here are only replayed.</param>
/// <param name="intervalNs">Between a leader's checks; null for never.</param>
internal sealed class PeerChecks(MemberId self, long startNs, long lastIndexAtStart, long? intervalNs)
{
    /// <summary>Members of an earlier version never answer, nor do those that are down.</summary>
    private const long FirstVerdictNs = 5_000_000_000;

    /// <summary>The answer of a leader whose budget has no check left. Earlier versions ignore it.</summary>
    private static readonly byte[] Deferred = [1];

    /// <summary>Other code may have replayed the log, so a member asks for a check a second after its start.</summary>
    private long _askAtNs = intervalNs is null ? long.MaxValue : startNs + 1_000_000_000;
    private long _verdictDueSinceNs = startNs;
    private bool _isHashing;

    /// <summary>Call a member, and pass its answer to <see cref="Answered"/>.</summary>
    public sealed record Call(MemberId To, byte[] Request) : RepairEffect;

    /// <summary>Append <see cref="StateHasher.Check"/>.</summary>
    public sealed record Append : RepairEffect;

    public RepairDriver<byte> Driver { get; } = new(self.Value, state: 0, first: 0, intervalNs);

    public bool AwaitsFirstVerdict { get; private set; } = intervalNs is not null;

    public void Tick(StepContext context, long appliedIndex, long commitIndex)
    {
        if (context.Leader.IsNone || _isHashing || appliedIndex < Math.Min(commitIndex, lastIndexAtStart))
        {
            _verdictDueSinceNs = context.NowNs;
            return;
        }

        AwaitsFirstVerdict &= context.NowNs - _verdictDueSinceNs < FirstVerdictNs;
        Driver.Tick(context.NowNs, context.Leads);
        if (context.NowNs >= _askAtNs)
        {
            _askAtNs = context.NowNs + RepairDriver<byte>.AskAgainNs;
            Driver.Effects.Enqueue(new RepairEffect.Check<byte>(0));
        }
    }

    /// <summary>The next effect; null when there is none. A check becomes a call of the leader, also at the leader, so that each passes its budget.</summary>
    public RepairEffect? Take(StepContext context)
    {
        Driver.Effects.TryDequeue(out RepairEffect? effect);
        AwaitsFirstVerdict &= effect is not RepairEffect.Verdict<byte>;
        return effect is RepairEffect.Check<byte> ? new Call(context.Leader, []) : effect;
    }

    /// <summary>The state stands at a check. True when it is to be hashed, which ends with <see cref="Hashed"/>.</summary>
    public bool BeginHash(long index, StepContext context)
    {
        if (index <= lastIndexAtStart || _isHashing)
        {
            return false;
        }

        Driver.Opened(index, from: 0, context.Leads);
        _isHashing = true;
        _askAtNs = long.MaxValue;
        return true;
    }

    /// <summary>The report is null when the state could not be saved.</summary>
    public void Hashed(HashReport<byte>? own, long tookNs, StepContext context)
    {
        _isHashing = false;
        Driver.Budget.Spend(tookNs, context.NowNs);
        if (own is not null)
        {
            Driver.Reported(own, context.Voters, context.Leads, context.NowNs);
            Array.ForEach(context.Others, other => Driver.Effects.Enqueue(new Call(other, Write(own))));
        }
    }

    /// <summary>Another member's state has replaced this one's, for whatever reason.</summary>
    public void Installed(long index, StepContext context)
    {
        Driver.Renew();
        Driver.Replaced(index, context.NowNs);
    }

    public byte[] Answer(MemberId from, byte[] request, StepContext context)
    {
        if (request.Length > 0)
        {
            return Driver.Vote.OwnReport(Count(from, request, context)) is { } own ? Write(own) : [];
        }

        if (_isHashing || !Driver.Budget.AllowsRequested(context.NowNs))
        {
            return Deferred;
        }

        if (context.Leads && context.Others.Length > 0)
        {
            Driver.Effects.Enqueue(new Append());
        }

        return [];
    }

    public void Answered(MemberId from, byte[] answer, StepContext context)
    {
        _verdictDueSinceNs = answer.AsSpan().SequenceEqual(Deferred) ? context.NowNs : _verdictDueSinceNs;
        Count(from, answer, context);
    }

    private static byte[] Write(HashReport<byte> report)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        Array.ForEach([(ulong)report.Index, report.Format, report.Stored, report.AppliedFormat, (ulong)report.AppliedSince, report.Applied], writer.Write);

        // Earlier versions read no further.
        foreach ((string path, ulong hash) in report.Parts ?? Enumerable.Empty<KeyValuePair<string, ulong>>())
        {
            writer.Write(path);
            writer.Write(hash);
        }

        return bytes.ToArray();
    }

    private static Dictionary<string, ulong>? ReadParts(BinaryReader reader)
    {
        try
        {
            Dictionary<string, ulong> parts = [];
            while (reader.BaseStream.Position < reader.BaseStream.Length && parts.Count < StateDigest.MaxParts)
            {
                parts[reader.ReadString()] = reader.ReadUInt64();
            }

            return parts.Count > 0 ? parts : null;
        }
        catch (Exception exception) when (exception is IOException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Returns the index of the report's check; 0 when the bytes are no report.</summary>
    private long Count(MemberId from, byte[] bytes, StepContext context)
    {
        if (bytes.Length < 6 * sizeof(long))
        {
            return 0;
        }

        using var reader = new BinaryReader(new MemoryStream(bytes));
        var report = new HashReport<byte>(
            from.Value, 0, reader.ReadInt64(), reader.ReadUInt64(), reader.ReadUInt64(), 0, reader.ReadUInt64(), reader.ReadInt64(), reader.ReadUInt64());
        Driver.Reported(report with { Parts = ReadParts(reader) }, context.Voters, context.Leads, context.NowNs);
        return report.Index;
    }
}
