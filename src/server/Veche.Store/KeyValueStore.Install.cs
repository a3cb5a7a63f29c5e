using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica.Images;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Images;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>Another member's state in place of this one.</summary>
internal sealed partial class KeyValueStore : IStagingStateMachine
{
    private readonly Installer _installer;

    /// <inheritdoc/>
    public void Restore(Stream image, LogPosition applied)
    {
        (IKeyValueEngine next, StoreMeta meta, AuthView auth, StandbyState standby) = _installer.LoadSuccessor(image, applied);
        Watch(next);

        // Before the new users show: no old token may be recognised at their revision.
        AuthObserver?.Reset();
        IKeyValueEngine old;
        lock (_stateLock)
        {
            old = _engine;
            _engine = next;
            _meta = meta;
            _durableIndex = next.IsDurable ? meta.Applied.Index : 0;
            _state = StoreState.Of(next, meta);
            _writer?.Dispose();
            _writer = null;
            _recent = RecentKeyValues.Beside(_options.CacheBytes);
            _caches = new ReadCaches(meta.Revision, _options.ValueCacheBytes);

            // The next timeline of an archive may use a revision for another write.
            _fingerprint = null;
            _isHalfDone = false;
            _auth = auth;
            _authWriter = null;
            AdoptHash(meta);
            AdoptStandby(standby, meta);
            _reclaimer = new HistoryReclaimer(next);
        }

        try
        {
            LoadRestored(meta);
        }
        finally
        {
            _installer.Discard(old);
        }
    }

    /// <inheritdoc/>
    bool IStagingStateMachine.CanStage => _home.Staged is not null;

    /// <inheritdoc/>
    void IStagingStateMachine.Stage(Stream image, LogPosition applied, Stream receipt) => _installer.Stage(image, applied, receipt);

    /// <inheritdoc/>
    void IStagingStateMachine.RemoveStaged(Func<LogPosition, bool> isObsolete) => _installer.RemoveStaged(isObsolete);

    /// <inheritdoc/>
    void IStagingStateMachine.FitsLog() => _installer.RemoveLeftovers();

    private void LoadRestored(in StoreMeta meta)
    {
        LoadLeases();
        LoadMembers();
        LoadAlarms();
        LoadDowngrade();
        LoadSessions();
        StateReplaced?.Invoke();
        MembersChanged?.Invoke();
        Advanced?.Invoke();
        EventSink?.Reset();
        LeaseObserver?.Reset(ExpiringLeases(), meta.Applied.Term);
        StandbyChanged?.Invoke();
        Reclaimed?.Invoke(meta.ReclaimedRevision);
    }
}
