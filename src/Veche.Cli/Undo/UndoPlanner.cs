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
    private readonly bool _includesLocks = context.Parsed.GetValue(UndoOptions.IncludeLocks);
    private readonly Dictionary<long, bool> _isAlive = [];
    private long _droppedLeases;

    /// <summary>With a receipt, only its keys count, and it says what they were right after the mistake.</summary>
    public async Task FillAsync(UndoPlan plan, UndoStates states, KeyRange keys, UndoPlan? receipt)
    {
        KeyCursor before = new(states.Before, keys), now = new(states.Now, keys);
        KeyCursor? after = states.After is null ? null : new(states.After, keys, keysOnly: true);
        using IEnumerator<UndoStep>? written = receipt?.Read().GetEnumerator();
        async ValueTask<ByteString?> NextAsync() => written is null ? await before.PeekLeastAsync(after ?? now).ConfigureAwait(false)
            : written.MoveNext() ? written.Current.Wanted.Key
            : null;
        long compared = 0;
        while (await NextAsync().ConfigureAwait(false) is { } key)
        {
            cancellationToken.ThrowIfCancellationRequested();
            report.Progress("compared", ++compared);
            KeyValue? old = await before.TakeAsync(key).ConfigureAwait(false), current = await now.TakeAsync(key).ConfigureAwait(false);
            KeyValue? mistaken = written?.Current.Wanted ?? (after is null ? current : await after.TakeAsync(key).ConfigureAwait(false));
            bool isUntouched = after is not null && old?.ModRevision == mistaken?.ModRevision;
            bool hasChanged = (current?.ModRevision ?? 0) != (mistaken?.ModRevision ?? 0);
            if (!isUntouched && await StepAsync(key, old, current, hasChanged).ConfigureAwait(false) is { } step)
            {
                plan.Add(step);
            }
        }

        report.NoteIf(_droppedLeases > 0, $"Keys that come back without their lease, and never expire: {_droppedLeases}.");
        report.NoteIf(
            _onlyDeleted && receipt is null && context.Parsed.GetValue(UndoOptions.Revision) is null,
            $"Keys come back with their values of revision {states.Before.Revision}, and those created after it do not come back. "
            + "For their last values, use the revision right before the first deletion.");
    }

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

        UndoAction action = !_includesLocks && LockKeys.WouldChange(old, current) ? UndoAction.Lock
            : hasChanged && !_forces ? UndoAction.Changed
            : isLeaseGone && !_dropsLeases ? UndoAction.LeaseGone
            : old is null ? UndoAction.Delete
            : current is null ? UndoAction.Restore
            : UndoAction.Revert;
        var step = new UndoStep(action, new KeyValue { Key = key, ModRevision = current?.ModRevision ?? 0 });
        if (step.IsWrite && old is not null)
        {
            (step.Wanted.Value, step.Wanted.Lease) = (old.Value, isLeaseGone ? 0 : old.Lease);
            _droppedLeases += isLeaseGone ? 1 : 0;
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
