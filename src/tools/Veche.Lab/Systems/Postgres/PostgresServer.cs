// PostgreSQL's streaming replication (with ShippingNode.cs), and failover by Patroni (Patroni.cs).
//
// References
//   docs/replication_modes.rst and docs/dynamic_configuration.rst in github.com/patroni/patroni.
//
// State
//   Server: the write-ahead log with each record's timeline, and how far it is flushed; at the primary, how far each standby is.
//   DCS:    the leader key, which expires after ttl; the sync key, which names the primary and its synchronous standbys.
//
// Invariant
//   With synchronous_mode, a standby that the sync key names has every acknowledged commit, and no other is promoted. Without it there is no such
//   invariant: a failover loses what was not shipped.
//
// Steps
//   G1  The primary flushes a commit and then ships it. From then on the commit stands on the primary, whatever the client is told.
//   G2  The commit becomes visible and is answered when enough synchronous standbys have it, or at once if there are none.
//   G3  A cancelled wait is answered with success and a warning.
//   G4  The Patroni that holds the leader key renews it every loop_wait, and runs its server as primary. The others follow it.
//   G5  If it cannot reach the DCS for retry_timeout, it demotes its server, unless in failsafe_mode every other member answers.
//   G6  When the key has expired, each Patroni asks the others, and takes the key if none is primary or further ahead.
//   G7  A standby is named in the sync key only while the primary waits for it and it has caught up.
//   G8  A watchdog resets the machine before the key expires if Patroni hangs.
//   G9  With an empty data directory Patroni gives up the leader key, does not race for it, and waits for a leader to copy from.
using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Postgres;

/// <summary>A PostgreSQL server. A commit is durable here, and will happen, before it waits for any standby.</summary>
internal sealed class PostgresServer(int agent, SettingValues settings) : ShippingNode
{
    private const int WalWriter = FirstOwnTimer;
    private const int Report = FirstOwnTimer + 1;
    private const int Cancel = FirstOwnTimer + 2;
    private const long ReportMs = 500;
    private const long CancelStepMs = 50;

    private readonly List<Commit> _waiting = [];

    /// <summary>Rows that a commit under way has changed, each with those who wait to change it next.</summary>
    private readonly SortedDictionary<string, Queue<Request>> _locks = new(StringComparer.Ordinal);
    private IReadOnlyList<int> _synchronous = [];
    private bool _needsStandby;
    private int _required = 1;
    private int _flushed;

    /// <inheritdoc/>
    protected override int Sendable => IsPrimary ? _flushed : End;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        Reload(kept);
        ApplyThrough(End);
        _flushed = End;
        Follow(-1, LastEpoch);
        SetTimer(WalWriter, settings[PostgresSystem.WalWriterDelay]);
        SetTimer(Report, 0);
        if (settings[PostgresSystem.CancelAfter] > 0)
        {
            SetTimer(Cancel, CancelStepMs);
        }
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        if (message is not Configure wanted)
        {
            base.Receive(from, message);
            return;
        }

        bool isNews = !_synchronous.SequenceEqual(wanted.SynchronousStandbys) || wanted.IsPrimary != IsPrimary;
        (_synchronous, _needsStandby, _required) = (wanted.SynchronousStandbys, wanted.NeedsStandby, wanted.Required);
        if (wanted.IsPrimary && !IsPrimary)
        {
            _flushed = End;
            ApplyThrough(End);
            Lead(wanted.Timeline);
        }
        else if (!wanted.IsPrimary && (IsPrimary || Primary != wanted.Primary))
        {
            foreach (Commit commit in _waiting)
            {
                Answer(commit.Request, Clients.Answer.Unknown("the session was ended while the commit waited"));
            }

            _waiting.Clear();
            foreach (Request request in _locks.Values.SelectMany(static behind => behind))
            {
                Answer(request, Clients.Answer.Refused("the session was ended while it waited for a row"));
            }

            _locks.Clear();
            Follow(wanted.Primary, Epoch);
        }

        Release();
        if (isNews)
        {
            Tell();
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        switch (timer)
        {
            case WalWriter:
                Flush(static () => { });
                SetTimer(WalWriter, settings[PostgresSystem.WalWriterDelay]);
                break;
            case Report:
                Tell();
                SetTimer(Report, ReportMs);
                break;
            case Cancel:
                CancelThoseWhoWait();
                SetTimer(Cancel, CancelStepMs);
                break;
            default:
                base.Ring(timer);
                break;
        }
    }

    /// <summary>G1.</summary>
    protected internal override void Ask(Request request)
    {
        if (Epoch == 0 && HasLostDisk)
        {
            Answer(request, Clients.Answer.Refused("the data directory is empty", Primary)); // G9
            return;
        }

        string wanted = request.Settings[PostgresSystem.Reads];
        if (!request.IsWrite && (IsPrimary || wanted != "read-write"))
        {
            bool isPassedOn = IsPrimary && (wanted == "standby" || (wanted == "prefer-standby" && Streaming().Length > 0));
            Answer(request, isPassedOn ? Clients.Answer.Refused("server is not in hot standby mode") : ReadApplied(request));
            return;
        }

        if (!IsPrimary)
        {
            Answer(request, Clients.Answer.Refused("read-only transaction", Primary));
            return;
        }

        if (_locks.TryGetValue(request.Key, out Queue<Request>? others))
        {
            others.Enqueue(request);
            return;
        }

        if (!State.Fits(request))
        {
            Answer(request, Clients.Answer.Differs);
            return;
        }

        _locks.Add(request.Key, new Queue<Request>());
        int position = Ship(request.Key, request.Value);
        if (request.Settings[PostgresSystem.SynchronousCommit] == "off")
        {
            Finish(position, request, Clients.Answer.Done);
            return;
        }

        Flush(() =>
        {
            if (!IsPrimary)
            {
                Answer(request, Clients.Answer.Unknown("the session was ended while the commit waited"));
                return;
            }

            _waiting.Add(new Commit(position, request, request.Settings[PostgresSystem.SynchronousCommit], NowNs));
            Release();
        });
    }

    /// <inheritdoc/>
    protected override void OnPosition() => Release();

    /// <summary>G1. Syncs the log, and sends standbys what is durable.</summary>
    private void Flush(Action then)
    {
        int end = End;
        Sync(() =>
        {
            _flushed = Math.Max(_flushed, Math.Min(end, End));
            SendRest();
            then();
        });
    }

    private void Release()
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        // G2. Thousands of commits wait while a named standby is away, so the standbys are looked at once for all of them.
        (int written, int durable) = (Confirmed(static standby => standby.Written), Confirmed(static standby => standby.Durable));
        foreach (Commit commit in _waiting.FindAll(one => one.Level == "local" || one.Position <= (one.Level == "remote_write" ? written : durable)))
        {
            _waiting.Remove(commit);
            Finish(commit.Position, commit.Request, Clients.Answer.Done);
        }
    }

    /// <summary>The position that the required number of synchronous standbys have reached.</summary>
    private int Confirmed(Func<Standby, int> position) => _synchronous.Count == 0 && !_needsStandby
        ? int.MaxValue
        : _synchronous.Where(Standbys.ContainsKey).Select(address => position(Standbys[address])).OrderDescending().Skip(_required - 1).FirstOrDefault(-1);

    /// <summary>G2. The commit becomes visible, its client is answered, and whoever waited for the row goes on.</summary>
    private void Finish(int position, Request request, Answer answer)
    {
        // Only this one: another may have been written before it, and still wait for its standby.
        ApplyAlone(position);
        Answer(request, answer);
        if (_locks.Remove(request.Key, out Queue<Request>? others))
        {
            foreach (Request next in others)
            {
                Ask(next);
            }
        }
    }

    /// <summary>G3. The wait ends with a warning, and the commit stands: the client hears success.</summary>
    private void CancelThoseWhoWait()
    {
        long limitMs = settings[PostgresSystem.CancelAfter];
        foreach (Commit commit in _waiting.FindAll(one => limitMs > 0 && NowNs - one.SinceNs > limitMs * Millisecond))
        {
            _waiting.Remove(commit);
            Finish(commit.Position, commit.Request, Clients.Answer.Done with { Reason = "committed locally, but might not have been replicated" });
        }
    }

    private void Tell() => Send(agent, new ServerStatus(IsPrimary, Math.Max(Epoch, LastEpoch), End, Streaming(), _synchronous));

    /// <summary>pg_stat_replication: the standbys whose connection lives, each with what it has flushed.</summary>
    private KeyValuePair<int, int>[] Streaming() =>
        [.. Standbys.Where(standby => NowNs - standby.Value.HeardNs < 5000 * Millisecond)
            .Select(static standby => new KeyValuePair<int, int>(standby.Key, standby.Value.Durable))];

    /// <summary>A commit that waits for a standby, with its <c>synchronous_commit</c>.</summary>
    private readonly record struct Commit(int Position, Request Request, string Level, long SinceNs);
}
