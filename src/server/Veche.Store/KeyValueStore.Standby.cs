using Veche.Api.Replication;
using Veche.Raft;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using Veche.Store.Standby;

namespace Veche.Store;

/// <summary>The cluster's role, and what a change of it does to the store (docs/design/standby.md).</summary>
internal sealed partial class KeyValueStore
{
    private volatile StandbyState _standby = new();
    private StandbyWriter _standbyWriter = null!;

    /// <summary>The cluster's role, as of the applied index. Shared: the caller must not change it.</summary>
    public StandbyState Standby => _standby;

    /// <summary>
    /// For the replay of an archive to a revision: of a command that makes several revisions, nothing after this one is applied. Never set at a member.
    /// Default: <see cref="long.MaxValue"/>, for none.
    /// </summary>
    public long StopsAtRevision { get; set; } = long.MaxValue;

    /// <summary>Whether a lease has keys, and all of them were created at an etcd that accepted a keep-alive from any client.</summary>
    public bool AcceptsAnyKeepAlive(long lease)
    {
        if (!Auth.IsEnabled || _standby.History is not [_, { AcceptsAnyKeepAlive: true } cutover, ..])
        {
            return false;
        }

        return NewestKeyOf(lease) <= cutover.ForkRevision;
    }

    /// <summary>The highest create revision among a lease's keys; null when it has none.</summary>
    internal long? NewestKeyOf(long lease)
    {
        using OpenState state = OpenReading();
        return state.Caches.Leases.NewestKey(state, lease);
    }

    /// <summary>Ends the batch at a command that changed the role, so that watchers and the lessor hear of it before anything later. Returns the writer.</summary>
    private MvccWriter CarryOutStandbyEffects(MvccWriter writer, LogPosition at, LogPosition? before)
    {
        if (_standbyWriter.Effects.HasFlag(StandbyEffects.DropData))
        {
            if (before is { } position)
            {
                CommitBatch(writer, position);
            }

            DropData(at);
            _isHalfDone = true;
            writer = _writer = new MvccWriter(_engine, _leases, _recent, _caches);
        }
        else
        {
            CommitBatch(writer, at);
            if (_standbyWriter.Effects.HasFlag(StandbyEffects.RevisionJumped))
            {
                EventSink?.Reset();
            }
        }

        _standbyWriter.Effects = StandbyEffects.None;
        BeginBatch(writer);
        return writer;
    }

    /// <summary>
    /// A new copy first saves the revisions after this one; null for none. When an operator has asked for the copy, nothing proves that the source has any of
    /// them: a restored one may look merely compacted.
    /// </summary>
    internal static long? SavesAfter(StandbyState state) =>
        state.RollbackAfter > 0 ? state.RollbackAfter : state is { Role: ClusterRole.Standby, Source.MayReplace: true } ? FirstRevision : null;

    /// <summary>Replaces the state with one without keys, in one step and whatever its size.</summary>
    private void DropData(LogPosition at)
    {
        if (SavesAfter(_standby) is { } shared && CurrentRevision > shared)
        {
            RollingBack?.Invoke(shared);
        }

        using MemoryStream image = _standbyWriter.ImageWithoutData(_standby, at);
        Restore(image, at);
    }

    /// <summary>Leases expire only on a primary. When a cluster becomes one, each lease starts as if it had just been granted.</summary>
    private void TellOfLeases(MvccWriter writer, StandbyState before, long term)
    {
        if (before.Role == ClusterRole.Primary && _standby.Role == ClusterRole.Primary)
        {
            writer.TellLeases(LeaseObserver, term);
            return;
        }

        if (before.Role == ClusterRole.Primary)
        {
            LeaseObserver?.Reset([], term);
        }

        foreach (LeaseRecord lease in ExpiringLeases())
        {
            LeaseObserver?.Granted(lease);
        }

        LeaseObserver?.AppliedThrough(term);
    }

    private IReadOnlyList<LeaseRecord> ExpiringLeases() => _standby.Role == ClusterRole.Primary ? Leases() : [];

    private void AdoptStandby(StandbyState state, in StoreMeta meta)
    {
        _standby = state;
        _standbyWriter = new StandbyWriter(_engine, state, CutBatch, () => StopsAtRevision);
        _historyFloor = meta.CompactRevision;
        _fingerprint = null;
    }
}
