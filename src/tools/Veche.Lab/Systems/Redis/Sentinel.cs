using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Redis;

/// <summary>Watches the master with the other Sentinels, and promotes a replica when enough of them find it down and a majority votes for it.</summary>
internal sealed class Sentinel(IReadOnlyList<int> sentinels, IReadOnlyList<int> servers, SettingValues settings) : Node
{
    private const int EverySecond = 0;
    private const int Campaign = 1;
    private const long PeriodMs = 1000;

    /// <summary>An answer to "is the master down" counts for so long.</summary>
    private const long AnswerLastsMs = 5000;

    /// <summary>Sentinels begin within this time of each other, so that one of them gets all votes.</summary>
    private const long MaxDesyncMs = 1000;

    private const long ElectionTimeoutMs = 10_000;

    private readonly SortedDictionary<int, (Pong Pong, long AtNs)> _pongs = [];
    private readonly Dictionary<int, long> _foundDown = [];
    private readonly SortedSet<int> _votes = [];
    private int _master = servers[0];
    private long _configurationEpoch;
    private long _currentEpoch;
    private (int Candidate, long Epoch) _vote = (-1, 0);
    private Failover _failover;
    private int _promoted = -1;
    private long _startedNs = long.MinValue / 2;

    private enum Failover
    {
        None,
        AsksForVotes,
        Promotes,
    }

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        foreach (Configuration configuration in kept.Cast<Configuration>())
        {
            (_master, _configurationEpoch, _currentEpoch, _vote) = (configuration.Master, configuration.Epoch, configuration.CurrentEpoch, configuration.Vote);
        }

        foreach (int server in servers)
        {
            _pongs[server] = (new Pong(server == _master, _master, 0), NowNs);
        }

        SetTimer(EverySecond, PeriodMs);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Pong pong:
                _pongs[from] = (pong, NowNs);
                OnPong(from, pong);
                break;
            case Hello hello:
                OnHello(hello);
                break;
            case IsMasterDown question:
                OnQuestion(from, question);
                break;
            case MasterDownReply reply:
                OnReply(from, reply);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer == Campaign)
        {
            BeginFailover();
            return;
        }

        foreach (int server in servers)
        {
            Send(server, new Ping());
        }

        Send(sentinels, new Hello(_currentEpoch, _master, _configurationEpoch));
        if (IsDown)
        {
            Send(sentinels, new IsMasterDown(_master, _currentEpoch, _failover == Failover.AsksForVotes));
            if (_failover == Failover.None
                && FoundDown >= settings[RedisSystem.Quorum]
                && NowNs - _startedNs > 2 * settings[RedisSystem.FailoverTimeout] * Millisecond)
            {
                _startedNs = NowNs;
                SetTimer(Campaign, Random.Below(MaxDesyncMs));
            }
        }

        if (_failover == Failover.AsksForVotes && NowNs - _startedNs > Math.Min(ElectionTimeoutMs, settings[RedisSystem.FailoverTimeout]) * Millisecond)
        {
            _failover = Failover.None;
        }

        SetTimer(EverySecond, PeriodMs);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a database"));

    /// <summary>S4. Subjectively down.</summary>
    private bool IsDown => NowNs - _pongs[_master].AtNs > settings[RedisSystem.DownAfter] * Millisecond;

    /// <summary>S4. How many Sentinels find it down, this one counted; objectively down when they are enough.</summary>
    private int FoundDown => 1 + _foundDown.Values.Count(atNs => NowNs - atNs <= AnswerLastsMs * Millisecond);

    /// <summary>S5.</summary>
    private void BeginFailover()
    {
        if (!IsDown || _failover != Failover.None || _vote.Epoch > _currentEpoch)
        {
            return;
        }

        _currentEpoch++;
        _vote = (Self, _currentEpoch);
        _votes.Clear();
        _votes.Add(Self);
        _failover = Failover.AsksForVotes;
        Tell($"finds the master down, as {FoundDown} Sentinels do, and asks for votes in epoch {_currentEpoch}");
        Save(() => Send(sentinels, new IsMasterDown(_master, _currentEpoch, WantsVote: true)));
    }

    /// <summary>S5.</summary>
    private void OnQuestion(int from, IsMasterDown question)
    {
        if (question.WantsVote && question.Epoch > _vote.Epoch && question.Epoch >= _currentEpoch)
        {
            _currentEpoch = question.Epoch;
            _vote = (from, question.Epoch);

            // Whoever has voted does not begin by itself for a while.
            _startedNs = NowNs;
            StopTimer(Campaign);
        }

        (bool isDown, (int candidate, long epoch)) = (question.Master == _master && IsDown, _vote);
        Save(() => Send(from, new MasterDownReply(isDown, candidate, epoch)));
    }

    /// <summary>S5.</summary>
    private void OnReply(int from, MasterDownReply reply)
    {
        if (reply.IsDown)
        {
            _foundDown[from] = NowNs;
        }
        else
        {
            _foundDown.Remove(from);
        }

        if (_failover != Failover.AsksForVotes || reply.Vote != Self || reply.VoteEpoch != _currentEpoch)
        {
            return;
        }

        _votes.Add(from);
        if (_votes.Count * 2 > sentinels.Count && _votes.Count >= settings[RedisSystem.Quorum])
        {
            Promote();
        }
    }

    /// <summary>S6. Chooses a replica that answers: the one that has most, and of equal ones the first.</summary>
    private void Promote()
    {
        _promoted = _pongs.Where(server => server.Key != _master && NowNs - server.Value.AtNs < AnswerLastsMs * Millisecond)
            .OrderByDescending(static server => server.Value.Pong.Offset).Select(static server => server.Key).FirstOrDefault(-1);
        _failover = _promoted < 0 ? Failover.None : Failover.Promotes;
        if (_promoted >= 0)
        {
            Send(_promoted, new ReplicaOf(-1, _currentEpoch));
        }
    }

    /// <summary>S6 and S7.</summary>
    private void OnPong(int server, Pong pong)
    {
        if (_failover == Failover.Promotes && server == _promoted && pong.IsMaster)
        {
            (_master, _configurationEpoch, _failover) = (server, _currentEpoch, Failover.None);
            _foundDown.Clear();
            Save(() => Send(sentinels, new Hello(_currentEpoch, _master, _configurationEpoch)));
        }

        if (server != _master && server != _promoted && (pong.IsMaster || pong.Master != _master) && !IsDown && _failover == Failover.None)
        {
            // An old master that is back, or a replica of it: it follows the new one, and loses what that one does not have.
            Send(server, new ReplicaOf(_master, _configurationEpoch));
        }
    }

    /// <summary>S7.</summary>
    private void OnHello(Hello hello)
    {
        _currentEpoch = Math.Max(_currentEpoch, hello.CurrentEpoch);
        if (hello.ConfigurationEpoch > _configurationEpoch)
        {
            (_master, _configurationEpoch, _failover, _promoted) = (hello.Master, hello.ConfigurationEpoch, Failover.None, -1);
            _pongs[_master] = (_pongs[_master].Pong, NowNs);
            _foundDown.Clear();
            Save(static () => { });
        }
    }

    private void Save(Action then) => Sync(new Configuration(_master, _configurationEpoch, _currentEpoch, _vote), then);

    /// <summary>What a Sentinel writes into its configuration file.</summary>
    private sealed record Configuration(int Master, long Epoch, long CurrentEpoch, (int Candidate, long Epoch) Vote);
}
