// Viewstamped Replication, for 2f + 1 servers. There is no election: the view number says who is primary.
//
// References
//   Liskov and Cowling, "Viewstamped Replication Revisited", MIT-CSAIL-TR-2012-021.
//
// State
//   Volatile: view number, last normal view, status (normal, view change, recovering), log, commit number.
//   Durable:  nothing, as published: f + 1 servers that do not fail together stand in for the disk.
//
// Invariant
//   Every view starts with all operations that were committed in earlier views: f + 1 servers had them (V3), and the new primary hears from f + 1 (V6).
//
// Steps
//   V1  The primary appends a request and sends PREPARE.
//   V2  A backup accepts operations in order, and answers PREPAREOK.
//   V3  With f answers the operation is committed. Backups learn it from the next PREPARE or COMMIT.
//   V4  A backup that times out moves to the next view, stops accepting PREPARE, and sends STARTVIEWCHANGE.
//   V5  With f of these from others, it sends its log to the new primary in DOVIEWCHANGE.
//   V6  With f + 1 logs the new primary takes that of the latest normal view, and of those the longest, and sends STARTVIEW.
//   V7  A restarted server takes no part until f + 1 have answered its RECOVERY, among them the primary of the latest view, whose log it takes.
//   V8  A server that is behind asks for GETSTATE, and replaces its log only when NEWSTATE has come.
//   V9  With a disk a server restarts from its own log instead of V7. A primary does not resume its view then.
//   V10 An empty disk is no first start: the server recovers by V7, and trusts its disk again once that has the recovered log.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Viewstamped;

/// <summary>A replica. The primary of a view is the server whose number is the view modulo their count.</summary>
internal sealed class ViewstampedNode(IReadOnlyList<int> servers, SettingValues settings) : LogNode
{
    private const int Timeout = 0;
    private const int Idle = 1;

    private readonly SortedDictionary<int, Request> _requests = [];
    private readonly SortedDictionary<int, int> _prepared = [];
    private readonly SortedSet<int> _startViewChanges = [];
    private readonly SortedDictionary<int, DoViewChange> _doViewChanges = [];
    private readonly SortedDictionary<int, RecoveryResponse> _recoveries = [];
    private Status _status = Status.Normal;
    private long _view;
    private long _lastNormal;
    private long _durableView;
    private long _nonce;
    private int _committed;

    private enum Status
    {
        Normal,
        ViewChange,
        Recovering,
    }

    private int Primary => servers[(int)(_view % servers.Count)];

    private bool IsPrimary => _status == Status.Normal && Primary == Self;

    /// <summary>How many others make a quorum with this server.</summary>
    private int Others => servers.Count / 2;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        _durableView = kept.OfType<ViewRecord>().LastOrDefault()?.View ?? 0;
        if (settings[ViewstampedSystem.Disk])
        {
            Reload(kept);
            (_view, _lastNormal) = (_durableView, kept.OfType<ViewRecord>().LastOrDefault()?.LastNormal ?? 0);
            _status = kept.Count > 0 && _view > _lastNormal ? Status.ViewChange : Status.Normal;
        }

        if (settings[ViewstampedSystem.Disk] ? HasLostDisk && !kept.OfType<Recovered>().Any() : HasLostDisk || kept.Count > 0)
        {
            // V7 and V10: only the others know what this server has acknowledged.
            _status = Status.Recovering;
        }

        Sync(new ViewRecord(_durableView, _lastNormal), static () => { });
        SetTimer(Idle, 0);
        if (kept.Count > 0 && IsPrimary && servers.Count > 1)
        {
            // V9. Backups may have committed what this server sent and did not sync. In its old view it would give those numbers to other operations.
            BeginViewChange(_view + 1);
        }

        Wait();
        Report();
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        if (_status == Status.Recovering)
        {
            if (message is RecoveryResponse response && response.Nonce == _nonce)
            {
                OnRecoveryResponse(from, response);
            }

            return;
        }

        switch (message)
        {
            case Prepare prepare when IsCurrent(from, prepare.View):
                OnPrepare(from, prepare);
                break;
            case PrepareOk ok when IsPrimary && ok.View == _view: // V3
                _prepared[from] = Math.Max(_prepared.GetValueOrDefault(from), ok.End);
                CommitWhatAQuorumHas();
                break;
            case CommitNumber commit when IsCurrent(from, commit.View): // V3
                Wait();
                if (commit.End > End)
                {
                    Send(from, new GetState(_view, End));
                }

                CommitThrough(commit.Committed);
                break;
            case StartViewChange start when start.View >= _view:
                OnStartViewChange(from, start.View);
                break;
            case DoViewChange change when change.View >= _view && !(change.View == _view && _status == Status.Normal): // V6
                BeginViewChange(change.View);
                _doViewChanges[from] = change;
                BeginView();
                break;
            case StartView start when start.View > _view || (start.View == _view && _status == Status.ViewChange): // V6
                Enter(start.View, 0, start.Log, start.Committed);
                Prepared();
                break;
            case Recovery recovery when _status == Status.Normal && recovery.Promised > _view: // V7
                // It may not go back behind what it has promised there, so the others come to it.
                BeginViewChange(recovery.Promised);
                break;
            case Recovery recovery when _status == Status.Normal: // V7
                Send(from, new RecoveryResponse(_view, recovery.Nonce, IsPrimary ? [.. Log] : null, _committed));
                break;
            case GetState get when _status == Status.Normal && get.View == _view: // V8
                Send(from, new NewState(_view, get.From, [.. Log.Skip(get.From)], _committed));
                break;
            case NewState state when state.View >= _view && state.From <= End && _status == Status.Normal: // V8
                Enter(state.View, state.From, state.Log, state.Committed);
                Prepared();
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer == Timeout)
        {
            if (_status == Status.Recovering)
            {
                AskToRecover();
            }
            else if (!IsPrimary)
            {
                BeginViewChange(_view + 1);
            }

            Wait();
            return;
        }

        if (_status == Status.Recovering && _nonce == 0)
        {
            AskToRecover();
        }
        else if (IsPrimary)
        {
            Send(servers, new CommitNumber(_view, End, _committed));
        }

        SetTimer(Idle, settings[ViewstampedSystem.CommitInterval]);
    }

    /// <summary>V1.</summary>
    protected internal override void Ask(Request request)
    {
        if (!IsPrimary)
        {
            Answer(request, Clients.Answer.Refused("not the primary", _status == Status.Normal ? Primary : -1));
            return;
        }

        // A read is an operation that changes nothing.
        Append(request.IsWrite ? LogRecord.Of(_view, request) : LogRecord.Nothing(_view));
        _requests.Add(End, request);
        Send(servers, new Prepare(_view, End - 1, [Log[^1]], _committed));
        int end = End;
        Durably(() =>
        {
            _prepared[Self] = Math.Max(_prepared.GetValueOrDefault(Self), end);
            CommitWhatAQuorumHas();
        });
    }

    private void Durably(Action then)
    {
        if (settings[ViewstampedSystem.Disk])
        {
            Sync(then);
        }
        else
        {
            then();
        }
    }

    private void Wait()
    {
        long timeoutMs = settings[ViewstampedSystem.ViewTimeout];
        SetTimer(Timeout, timeoutMs + Random.Below(timeoutMs));
    }

    /// <summary>V8. True for a message of the view that this server is in. Of a later one it needs the state first.</summary>
    private bool IsCurrent(int from, long view)
    {
        if (view > _view && _status == Status.Normal)
        {
            if (settings[ViewstampedSystem.CutEarly])
            {
                Cut(_committed, "it hears of a later view");
                (_view, _lastNormal) = (view, view);
            }

            Send(from, new GetState(view, _committed));
        }

        return view == _view && _status == Status.Normal;
    }

    /// <summary>V2.</summary>
    private void OnPrepare(int from, Prepare prepare)
    {
        Wait();
        if (prepare.From > End)
        {
            Send(from, new GetState(_view, End));
            return;
        }

        foreach (LogRecord operation in prepare.Operations.Skip(End - prepare.From))
        {
            Append(operation);
        }

        CommitThrough(prepare.Committed);
        Prepared();
    }

    private void Prepared()
    {
        (long view, int end) = (_view, End);
        Durably(() => Send(servers[(int)(view % servers.Count)], new PrepareOk(view, end)));
    }

    /// <summary>V3.</summary>
    private void CommitWhatAQuorumHas()
    {
        if (IsPrimary)
        {
            CommitThrough(_prepared.Values.OrderDescending().ElementAtOrDefault(Others));
        }
    }

    private void CommitThrough(int end)
    {
        _committed = Math.Max(_committed, Math.Min(end, End));
        ApplyThrough(_committed);
        foreach ((int position, Request request) in _requests.Where(request => request.Key <= _committed).ToArray())
        {
            _requests.Remove(position);
            Answer(request, request.IsWrite ? OutcomeAt(position) : State.Read(request));
        }
    }

    /// <summary>V4.</summary>
    private void BeginViewChange(long view)
    {
        if (view == _view && _status == Status.ViewChange)
        {
            return;
        }

        (_view, _status) = (view, Status.ViewChange);
        _startViewChanges.Clear();
        _doViewChanges.Clear();
        LeaveRequests();
        Wait();
        Report();
        Remember(() => Send(servers, new StartViewChange(view)));
    }

    /// <summary>Whether the new view has these operations is not known here.</summary>
    private void LeaveRequests()
    {
        foreach (Request request in _requests.Values)
        {
            Answer(request, Clients.Answer.Unknown("the view has changed"));
        }

        _requests.Clear();
    }

    /// <summary>V5.</summary>
    private void OnStartViewChange(int from, long view)
    {
        if (view == _view && _status == Status.Normal)
        {
            return;
        }

        BeginViewChange(view);
        _startViewChanges.Add(from);
        if (_startViewChanges.Count == Others)
        {
            var change = new DoViewChange(view, [.. Log], _lastNormal, _committed);
            if (Primary == Self)
            {
                _doViewChanges[Self] = change;
                BeginView();
            }
            else
            {
                Remember(() => Send(servers[(int)(view % servers.Count)], change));
            }
        }
    }

    /// <summary>V6. The new primary takes the log of the latest normal view, and of those the longest.</summary>
    private void BeginView()
    {
        if (_doViewChanges.Count <= Others || !_doViewChanges.ContainsKey(Self))
        {
            return;
        }

        DoViewChange best = _doViewChanges.Values
            .OrderByDescending(static change => change.LastNormal)
            .ThenByDescending(static change => change.Log.Count)
            .First();
        Enter(_view, 0, best.Log, _doViewChanges.Values.Max(static change => change.Committed));
        _prepared.Clear();
        int end = End;
        Durably(() =>
        {
            _prepared[Self] = Math.Max(_prepared.GetValueOrDefault(Self), end);
            Send(servers, new StartView(_view, [.. Log], _committed));
        });
    }

    /// <summary>V6 to V8. This server is in a view, with the log that the view has from a position on.</summary>
    private void Enter(long view, int from, IReadOnlyList<LogRecord> log, int committed)
    {
        LeaveRequests();
        Adopt(from, log, "the new view has another operation there");
        Cut(from + log.Count, "the new view does not have it");
        (_view, _lastNormal, _status) = (view, view, Status.Normal);
        Write(new ViewRecord(view, view));
        CommitThrough(committed);
        Wait();
        Report();
    }

    /// <summary>V4. Goes on with a message of a view change; where settings say so, once the view number is on disk.</summary>
    private void Remember(Action then)
    {
        if (settings[ViewstampedSystem.Disk] || settings[ViewstampedSystem.SyncView])
        {
            Sync(new ViewRecord(_view, _lastNormal), then);
        }
        else
        {
            then();
        }
    }

    /// <summary>V7.</summary>
    private void AskToRecover()
    {
        _nonce = 1 + Random.Below(1L << 40);
        _recoveries.Clear();
        Send(servers, new Recovery(_nonce, settings[ViewstampedSystem.SyncView] ? _durableView : 0));
    }

    /// <summary>V7.</summary>
    private void OnRecoveryResponse(int from, RecoveryResponse response)
    {
        _recoveries[from] = response;
        long latest = _recoveries.Values.Max(static other => other.View);
        RecoveryResponse? primary = _recoveries.Where(other => other.Value.View == latest && other.Key == servers[(int)(latest % servers.Count)])
            .Select(static other => other.Value)
            .FirstOrDefault();

        // With a view number that was kept it does not go back behind what it has promised there.
        if (_recoveries.Count > Others && primary?.Log is { } log && latest >= (settings[ViewstampedSystem.SyncView] ? _durableView : 0))
        {
            Tell($"has recovered into view {latest}");
            Enter(latest, 0, log, primary.Committed);
            Write(new Recovered());
            Prepared();
        }
    }

    private void Report() => Show(
        _status == Status.Recovering ? TraceRole.Ruined
            : _status == Status.ViewChange ? TraceRole.Candidate
            : IsPrimary ? TraceRole.Leader
            : TraceRole.Follower,
        _view, Primary, End, _committed);

    /// <summary>A record of the journal.</summary>
    private sealed record ViewRecord(long View, long LastNormal);

    /// <summary>V10. A record of the journal: the recovered log is complete before it.</summary>
    private sealed record Recovered;
}
