using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Keys;

namespace Veche.Cli.Undo;

/// <summary>A three-way merge of the keys before the mistake, after it, and now.</summary>
internal sealed class UndoPlanner(ClientContext context, UndoReport report, CancellationToken cancellationToken)
{
    private const int MaxKnownLeases = 10_000;

    private readonly bool _forces = context.Parsed.GetValue(UndoOptions.Force);
    private readonly bool _onlyDeleted = context.Parsed.GetValue(UndoOptions.OnlyDeleted);
    private readonly bool _dropsLeases = context.Parsed.GetValue(UndoOptions.WithoutLease);
    private readonly Dictionary<long, bool> _isAlive = [];

    /// <summary>Keys that the plan writes without the lease that they had.</summary>
    public long DroppedLeases { get; private set; }

    public async Task FillAsync(UndoPlan plan, UndoStates states, KeyRange keys)
    {
        KeyCursor before = new(states.Before, keys), now = new(states.Now, keys);
        KeyCursor? after = states.After is null ? null : new(states.After, keys, keysOnly: true);
        long compared = 0;
        while (Least(await before.PeekAsync().ConfigureAwait(false), await (after ?? now).PeekAsync().ConfigureAwait(false)) is { } key)
        {
            cancellationToken.ThrowIfCancellationRequested();
            report.Progress("compared", ++compared);
            KeyValue? old = await before.TakeAsync(key).ConfigureAwait(false), current = await now.TakeAsync(key).ConfigureAwait(false);
            KeyValue? mistaken = after is null ? current : await after.TakeAsync(key).ConfigureAwait(false);
            bool isUntouched = after is not null && old?.ModRevision == mistaken?.ModRevision;
            if (!isUntouched && await StepAsync(key, old, current, current?.ModRevision != mistaken?.ModRevision).ConfigureAwait(false) is { } step)
            {
                plan.Add(step);
            }
        }
    }

    private static ByteString? Least(ByteString? one, ByteString? other) =>
        one is null || (other is not null && other.Span.SequenceCompareTo(one.Span) < 0) ? other : one;

    /// <returns>Null for a key that needs no change, as after an earlier run.</returns>
    private async ValueTask<UndoStep?> StepAsync(ByteString key, KeyValue? old, KeyValue? current, bool hasChanged)
    {
        bool IsAsWanted(long? lease) => old?.Value == current?.Value && lease == current?.Lease;
        if (IsAsWanted(old?.Lease) || (_onlyDeleted && current is not null))
        {
            return null;
        }

        bool isLeaseGone = old is { Lease: not 0 } && !await IsAliveAsync(old.Lease).ConfigureAwait(false);
        if (isLeaseGone && IsAsWanted(0))
        {
            return null;
        }

        UndoAction action = hasChanged && !_forces ? UndoAction.Changed
            : isLeaseGone && !_dropsLeases ? UndoAction.LeaseGone
            : old is null ? UndoAction.Delete
            : current is null ? UndoAction.Restore
            : UndoAction.Revert;
        var step = new UndoStep(action, new KeyValue { Key = key, ModRevision = current?.ModRevision ?? 0 });
        if (step.IsWrite && old is not null)
        {
            (step.Wanted.Value, step.Wanted.Lease) = (old.Value, isLeaseGone ? 0 : old.Lease);
            DroppedLeases += isLeaseGone ? 1 : 0;
        }

        return step;
    }

    private async ValueTask<bool> IsAliveAsync(long lease)
    {
        if (_isAlive.Count == MaxKnownLeases)
        {
            _isAlive.Clear();
        }

        return _isAlive.TryGetValue(lease, out bool isAlive)
            ? isAlive
            : _isAlive[lease] = (await context.Connection.LeaseAsync(lease, cancellationToken).ConfigureAwait(false)).TTL >= 0;
    }
}
