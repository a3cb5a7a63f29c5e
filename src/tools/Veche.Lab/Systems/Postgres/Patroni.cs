using System.Globalization;
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Lab.Systems.Coordination;

namespace Veche.Lab.Systems.Postgres;

/// <summary>
/// Looks after the server on its machine. Whoever holds the leader key in the coordination service has the primary; who cannot renew it makes its server
/// read-only before the key ends.
/// </summary>
internal sealed class Patroni(IReadOnlyList<int> agents, IReadOnlyList<int> servers, int keeper, int watchdog, int number, SettingValues settings) : Node
{
    private const int Loop = 0;
    private const int Decide = 1;
    private const string LeaderKey = "leader";
    private const string SyncKey = "sync";

    /// <summary>The watchdog bites so long before the leader key ends.</summary>
    private const long SafetyMarginMs = 5000;

    /// <summary>How long a question to another agent may take: the timeout of Patroni's request to a member's REST API.</summary>
    private const long QuestionMs = 2000;

    private readonly SortedDictionary<int, (ServerStatus? Status, long AtNs)> _answers = [];
    private readonly SortedDictionary<int, long> _failsafeNs = [];
    private KeeperSession _dcs = null!;
    private ServerStatus? _server;
    private long _serverNs;
    private long _heldBackUntilNs;
    private bool _isChanging;
    private bool _isAsking;

    /// <summary>The standby that is to be synchronous next, and how much of the log it needs for that.</summary>
    private int _candidate = -1;
    private int _candidateNeeds;

    private long LoopMs => settings[PostgresSystem.LoopWait] * 1000;

    private string Me => (number + 1).ToString(CultureInfo.InvariantCulture);

    private bool IsSynchronous => settings[PostgresSystem.SynchronousMode] != "false";

    private bool IsQuorum => settings[PostgresSystem.SynchronousMode] == "quorum";

    /// <summary>G9. A server gets its timeline with the copy.</summary>
    private bool AwaitsCopy => _server is { Timeline: 0 } && HasLostDisk;

    /// <summary>How many standbys synchronous_mode aims at.</summary>
    private int Wanted => (int)Math.Max(1, Math.Min(settings[PostgresSystem.NodeCount], Eligible - 1));

    /// <summary>So many of the first servers have no tag nosync. The first begins as primary if all have it.</summary>
    private int Eligible => IsSynchronous ? Math.Max(1, servers.Count - (int)settings[PostgresSystem.NoSync]) : servers.Count;

    private bool HoldsKey => _dcs[LeaderKey] == Me;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        _dcs = new KeeperSession(1 + Random.Below(1L << 30), settings[PostgresSystem.TimeToLive] * 1000, message => Send(keeper, message));
        SetTimer(Loop, 0);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case ServerStatus status:
                bool isNew = _server is null || status.IsPrimary != _server.IsPrimary;
                (_server, _serverNs) = (status, NowNs);
                if (isNew || (_dcs.HasView && NeedsOtherStandby()))
                {
                    LookAfterServer();
                }

                break;
            case HowIsIt question:
                // A primary that goes on without the service: nobody else may lead for as long as its key would have lasted.
                _heldBackUntilNs = question.IsFailsafe ? NowNs + (settings[PostgresSystem.TimeToLive] * 1000 * Millisecond) : _heldBackUntilNs;
                Send(from, new ItIs(IsServerThere && !AwaitsCopy && number < Eligible ? _server : null, question.IsFailsafe));
                break;
            case ItIs answer when answer.IsFailsafe:
                _failsafeNs[from] = NowNs;
                break;
            case ItIs answer:
                _answers[from] = (answer.Status, NowNs);
                if (_isAsking && agents.All(agent => agent == Self || _answers.ContainsKey(agent)))
                {
                    SetTimer(Decide, 0);
                }

                break;
            default:
                if (_dcs.Take(message, NowNs) is { Count: > 0 })
                {
                    LookAfterServer();
                }

                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer == Decide)
        {
            _isAsking = false;
            Race();
            return;
        }

        _dcs.KeepAlive();
        if (!IsServerThere)
        {
            Launch(servers[number]);
        }

        if (settings[PostgresSystem.Failsafe] && _server is { IsPrimary: true } && !IsServiceThere(LoopMs))
        {
            Send(agents, new HowIsIt(IsFailsafe: true));
        }

        LookAfterServer();

        // While the service does not answer, it is tried more often.
        SetTimer(Loop, IsServiceThere(LoopMs) ? LoopMs : Math.Min(LoopMs, 1000));
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a database"));

    private bool IsServerThere => _server is not null && NowNs - _serverNs < 2000 * Millisecond;

    private bool IsServiceThere(long withinMs) => _dcs.HasView && NowNs - _dcs.HeardNs <= (withinMs + 500) * Millisecond;

    /// <summary>G4 to G6.</summary>
    private void LookAfterServer()
    {
        if (_server is null || !_dcs.HasView)
        {
            return;
        }

        if (!IsServiceThere(LoopMs + (settings[PostgresSystem.RetryTimeout] * 1000)))
        {
            WithoutService();
        }
        else if (HoldsKey && AwaitsCopy)
        {
            Change([new Condition(LeaderKey, _dcs.RevisionOf(LeaderKey))], [new Change(LeaderKey, null)], () => Tell("gives up the leader key")); // G9
        }
        else if (HoldsKey)
        {
            BePrimary();
        }
        else if (_dcs[LeaderKey] is { } leader)
        {
            Send(watchdog, new Pat(0));
            Send(servers[number], new Configure(IsPrimary: false, servers[int.Parse(leader, CultureInfo.InvariantCulture) - 1], 0, [], NeedsStandby: false));
        }
        else if (NowNs >= _heldBackUntilNs && !_isAsking && !AwaitsCopy && number < Eligible)
        {
            // No agent leads: this one asks how the others are. A loop_wait that is shorter than the question must not begin it again.
            _isAsking = true;
            _answers.Clear();
            Send(agents, new HowIsIt(IsFailsafe: false));
            SetTimer(Decide, QuestionMs);
        }
    }

    /// <summary>G5. The service does not answer: a primary cannot know whether it was replaced.</summary>
    private void WithoutService()
    {
        bool everyoneAnswers = settings[PostgresSystem.Failsafe]
            && agents.All(agent => agent == Self || NowNs - _failsafeNs.GetValueOrDefault(agent, long.MinValue / 2) < 3000 * Millisecond);
        if (_server!.IsPrimary && everyoneAnswers)
        {
            PatWatchdog();
        }
        else if (_server.IsPrimary)
        {
            Tell("cannot reach the coordination service, and makes its server read-only");
            Send(watchdog, new Pat(0));
            Send(servers[number], new Configure(IsPrimary: false, -1, 0, [], NeedsStandby: false));
        }
    }

    /// <summary>G6. Nobody holds the leader key: who has most, or as much as any other that answered, takes it.</summary>
    private void Race()
    {
        if (_dcs[LeaderKey] is not null || !IsServerThere || !IsServiceThere(LoopMs) || _isChanging)
        {
            return;
        }

        ServerStatus[] others = [.. _answers.Values.Where(static answer => answer.Status is not null).Select(static answer => answer.Status!)];
        bool mayLead = _dcs[SyncKey] is not { Length: > 0 } synchronous || synchronous.Split(' ').Contains(Me);

        // In quorum mode the standbys that are heard must overlap with any that can have confirmed the last commit.
        mayLead &= !IsQuorum || Named().Length == 0 || others.Length >= Eligible - 1 - Wanted;
        if (others.Any(static other => other.IsPrimary)
            || others.Any(other => other.Timeline > _server!.Timeline || (other.Timeline == _server.Timeline && other.End > _server.End))
            || !mayLead)
        {
            SetTimer(Loop, Math.Min(LoopMs, 1000));
            return;
        }

        Change([new Condition(LeaderKey, 0)], [new Change(LeaderKey, Me, IsOfSession: true)], BePrimary);
    }

    /// <summary>G4.</summary>
    private void BePrimary()
    {
        if (!HoldsKey)
        {
            // The news of the key come in a moment.
            return;
        }

        PatWatchdog();
        if (NeedsOtherStandby() && !_isChanging)
        {
            ChooseStandby();
        }

        int[] standbys = Synchronous();
        int required = !IsSynchronous ? StandbyList.RequiredBy(settings[PostgresSystem.StandbyNames]) : IsQuorum ? Wanted : standbys.Length;
        bool needsStandby = IsSynchronous ? settings[PostgresSystem.Strict] : required > 0;
        if (needsStandby && standbys.Length == 0)
        {
            // In Patroni 4.0 strict mode falls back to '*', which PostgreSQL also matches with a standby that has the tag nosync.
            (standbys, required) = ([.. servers.Skip(Eligible)], 1);
        }

        Send(servers[number], new Configure(IsPrimary: true, -1, _server!.Timeline + 1, standbys, needsStandby) { Required = required });
    }

    /// <summary>G8.</summary>
    private void PatWatchdog() =>
        Send(watchdog, new Pat((settings[PostgresSystem.TimeToLive] * 1000) - Math.Min(SafetyMarginMs, settings[PostgresSystem.TimeToLive] * 500)));

    /// <summary>The standbys that the server waits for: those that the service names, and the one that is to be named next.</summary>
    private int[] Synchronous() => !IsSynchronous ? Configured() : Named() switch
    {
        [] when _candidate < 0 => [],
        _ when IsQuorum => Others(),
        var named => named.Length < Wanted && _candidate >= 0 ? [.. named.Union([_candidate])] : named,
    };

    private int[] Others() => [.. servers.Take(Eligible).Where((_, other) => other != number)];

    /// <summary>Without synchronous_mode Patroni leaves synchronous_standby_names as it is configured, whoever of them lives.</summary>
    private int[] Configured() => settings[PostgresSystem.StandbyNames] switch
    {
        var any when any.StartsWith("ANY", StringComparison.Ordinal) => Others(),
        ['*', ..] connected => [.. Others().OrderByDescending(IsStreaming).Take(StandbyList.RequiredBy(connected))],
        var named => [.. Others().Take(StandbyList.RequiredBy(named))],
    };

    /// <summary>The synchronous standbys that the service knows of, by address.</summary>
    private int[] Named() => _dcs[SyncKey] is { Length: > 0 } names
        ? [.. names.Split(' ').Where(name => name != Me).Select(name => servers[int.Parse(name, CultureInfo.InvariantCulture) - 1])]
        : [];

    private bool NeedsOtherStandby() => IsSynchronous && HoldsKey && _server is { IsPrimary: true } && Named() switch
    {
        [] => true,
        var named when IsQuorum => !named.Any(IsStreaming),
        var named => !Synchronous().All(IsStreaming) || (named.Length < Wanted && Others().Except(named).Any(IsStreaming)),
    };

    private bool IsStreaming(int server) => _server!.Standbys.Any(known => known.Key == server);

    /// <summary>
    /// G7. Whoever the service names may be promoted, so it must have every commit that was answered. So the old standby is first taken out of the service,
    /// then the server waits for the new one, and only when that one has everything the service names it.
    /// </summary>
    private void ChooseStandby()
    {
        int[] named = Named();
        if (!named.All(IsStreaming) || _dcs[SyncKey] is null)
        {
            _candidate = -1;
            Name(named.Where(IsStreaming));
            return;
        }

        KeyValuePair<int, int>[] free = [.. _server!.Standbys.IntersectBy(Others().Except(named), static known => known.Key)];
        int[] caughtUp = [.. free.Where(known => known.Value >= _candidateNeeds).Select(static known => known.Key)];
        if (!free.Any(known => known.Key == _candidate))
        {
            _candidate = free.OrderByDescending(static known => known.Value).Select(static known => known.Key).FirstOrDefault(-1);
            _candidateNeeds = _server.End;
        }
        else if (caughtUp.Contains(_candidate) && _server.Synchronous.Contains(_candidate) && (!IsQuorum || caughtUp.Length >= Wanted))
        {
            Name(Synchronous());
        }
    }

    private void Name(IEnumerable<int> standbys)
    {
        string names = string.Join(' ', standbys.Select(standby => servers.ToList().IndexOf(standby) + 1).Prepend(number + 1));
        Change([new Condition(SyncKey, _dcs.RevisionOf(SyncKey))], [new Change(SyncKey, names)], LookAfterServer);
    }

    private void Change(IReadOnlyList<Condition> conditions, IReadOnlyList<Change> changes, Action then)
    {
        _isChanging = true;
        _dcs.Commit(conditions, changes, succeeded =>
        {
            _isChanging = false;
            if (succeeded)
            {
                then();
            }
        });
    }
}
