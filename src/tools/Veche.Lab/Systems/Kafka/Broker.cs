// Kafka's replication. Consensus is used only for who leads and who is in sync (Controller.cs); a record waits for all of these.
//
// References
//   The Kafka manual, "Eligible Leader Replicas": kafka.apache.org/41/operations/eligible-leader-replicas.
//
// State
//   Broker:     the log with each record's leader epoch, not synced by default; the high watermark; at the leader, how far each follower has fetched.
//   Controller: leader, leader epoch, in-sync replicas (ISR) and eligible leader replicas (ELR), all durable.
//
// Invariant
//   Every replica in the ISR or the ELR has all records below the high watermark, unless it has lost power since. A clean election chooses among them.
//
// Steps
//   K1  The leader appends a record. With acks=1 it answers at once.
//   K2  Followers fetch from their own end, which acknowledges everything before it.
//   K3  The high watermark is what all of the ISR have fetched. It stands still while the ISR is below min.insync.replicas.
//   K4  acks=all is refused below min.insync.replicas, and otherwise answered at the high watermark. Consumers read up to it.
//   K5  The leader proposes to drop a follower that lags, or to add one that has caught up. The controller refuses proposals from old epochs.
//   K6  The controller fences a silent broker. One that leaves an ISR below the minimum stays eligible, until it restarts after a crash.
//   K7  The next leader is from the ISR, then the ELR, then the last known leader; any other only in an unclean election.
//   K8  A follower whose log has diverged cuts it back to where its last epoch ended at the leader.
//   K9  A broker takes no role until it has registered and has the metadata as of then. An empty disk counts as a crash (K6).
//       After a crash it can register only when its old session has ended, so it has been fenced by then.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Kafka;

/// <summary>
/// A broker with a replica of the partition. It leads or follows as the controller says; followers fetch, and by what they ask for
/// the leader knows what they have.
/// </summary>
internal sealed class Broker(IReadOnlyList<int> brokers, int controller, SettingValues settings) : LogNode
{
    private const int Heartbeat = 0;
    private const int FetchAgain = 1;
    private const int LookAtIsr = 2;
    private const int FirstHeld = 10;
    private const long RetryMs = 100;

    private readonly SortedDictionary<int, Follower> _followers = [];
    private readonly List<(int Position, Request Request)> _waiting = [];
    private PartitionState _partition = new(-1, 0, 0, [], [], -1);
    private IReadOnlyList<int>? _proposed;
    private long _startedNs;
    private long _brokerEpoch;
    private int _highWatermark;
    private int _epochStart;
    private int _acknowledged;
    private int _flushed;
    private bool Leads => _partition.Leader == Self;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        _startedNs = NowNs;
        int highWatermark = Reload(kept).OfType<int>().LastOrDefault();
        _highWatermark = Math.Min(highWatermark, End);
        ApplyThrough(_highWatermark);
        SetTimer(Heartbeat, 0);
        SetTimer(LookAtIsr, settings[KafkaSystem.LagTimeMax] / 2);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Registered registered when registered.StartedNs == _startedNs: // K9
                _brokerEpoch = registered.BrokerEpoch;
                OnMetadata(registered.Partition);
                SetTimer(Heartbeat, 0);
                break;
            case Metadata metadata when _brokerEpoch > 0:
                OnMetadata(metadata.Partition);
                break;
            case Fetch fetch when Leads && fetch.LeaderEpoch == _partition.LeaderEpoch:
                OnFetch(from, fetch);
                break;
            case FetchAnswer answer when !Leads && answer.LeaderEpoch == _partition.LeaderEpoch && answer.From == End:
                OnRecords(answer);
                break;
            case Diverges diverges when !Leads && diverges.LeaderEpoch == _partition.LeaderEpoch:
                CutBack(Math.Min(diverges.EndOffset, EndOf(diverges.Epoch)));
                AskForRecords();
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        switch (timer)
        {
            case Heartbeat:
                Send(controller, _brokerEpoch == 0 ? new Register(_startedNs) : new BrokerHeartbeat(_brokerEpoch, _partition.PartitionEpoch));
                Write(_highWatermark);
                SetTimer(Heartbeat, _brokerEpoch == 0 ? RetryMs * 5 : settings[KafkaSystem.HeartbeatInterval]);
                break;
            case FetchAgain:
                AskForRecords();
                break;
            case LookAtIsr:
                ProposeIsr();
                SetTimer(LookAtIsr, settings[KafkaSystem.LagTimeMax] / 2);
                break;
            default:
                if (Leads && _followers.TryGetValue(timer - FirstHeld, out Follower? follower))
                {
                    AnswerFetch(timer - FirstHeld, follower);
                }

                break;
        }
    }

    /// <summary>K1 and K4.</summary>
    protected internal override void Ask(Request request)
    {
        if (!Leads)
        {
            Answer(request, Clients.Answer.Refused("NotLeaderOrFollower", _partition.Leader));
            return;
        }

        if (request.Kind == RequestKind.CompareAndSet)
        {
            Answer(request, Clients.Answer.Missing("Kafka has no compare-and-set"));
            return;
        }

        if (!request.IsWrite)
        {
            // Consumers see what is below the high watermark.
            Answer(request, ReadApplied(request));
            return;
        }

        string acks = request.Settings[KafkaSystem.Acks];
        if (acks == "all" && _partition.Isr.Count < settings[KafkaSystem.MinInsync])
        {
            Answer(request, Clients.Answer.Refused("NotEnoughReplicas"));
            return;
        }

        Append(new LogRecord(_partition.LeaderEpoch, request.Key, request.Value));
        int position = End;
        Flushed(() =>
        {
            if (acks == "all")
            {
                _waiting.Add((position, request));
            }
            else
            {
                Answer(request, Clients.Answer.Done);
            }

            foreach ((int address, Follower follower) in _followers.ToArray())
            {
                if (follower.IsHeld)
                {
                    AnswerFetch(address, follower);
                }
            }

            AdvanceHighWatermark();
        });
    }

    /// <summary>K1. Goes on at once, as Kafka does, or after a sync where the setting says so.</summary>
    private void Flushed(Action then)
    {
        long interval = settings[KafkaSystem.FlushMessages];
        if (interval == 1 || (interval > 1 && End - _flushed >= interval))
        {
            _flushed = End;
            Sync(then);
        }
        else
        {
            then();
        }
    }

    /// <summary>K7.</summary>
    private void OnMetadata(PartitionState partition)
    {
        if (partition.PartitionEpoch < _partition.PartitionEpoch)
        {
            return;
        }

        bool isNewEpoch = partition.LeaderEpoch != _partition.LeaderEpoch;
        _partition = partition;
        _proposed = null;
        if (isNewEpoch)
        {
            foreach ((_, Request request) in _waiting)
            {
                Answer(request, Clients.Answer.Unknown("another broker leads"));
            }

            _waiting.Clear();
            _followers.Clear();
            _acknowledged = 0;
            if (Leads)
            {
                _epochStart = End;
            }
            else if (settings[KafkaSystem.Truncation] == "high-watermark")
            {
                CutBack(_highWatermark);
            }

            AskForRecords();
        }

        if (Leads)
        {
            AdvanceHighWatermark();
        }

        Report();
    }

    /// <summary>K2.</summary>
    private void AskForRecords()
    {
        if (!Leads && _partition.Leader >= 0)
        {
            Send(_partition.Leader, new Fetch(End, LastEpoch, _partition.LeaderEpoch, _brokerEpoch, Acknowledges: End > _acknowledged));
            _acknowledged = End;

            // Should the answer be lost.
            SetTimer(FetchAgain, settings[KafkaSystem.FetchWaitMax] + RetryMs);
        }
    }

    /// <summary>K2, K5 and K8.</summary>
    private void OnFetch(int from, Fetch fetch)
    {
        bool isPart = fetch.Offset > End || (settings[KafkaSystem.Truncation] == "leader-epoch" && EpochBefore(fetch.Offset) != fetch.LastEpoch);
        if (isPart && settings[KafkaSystem.Truncation] == "leader-epoch")
        {
            long epoch = Log.Take(Math.Min(fetch.Offset, End))
                .Select(static record => record.Epoch)
                .Where(epoch => epoch <= fetch.LastEpoch)
                .DefaultIfEmpty(0)
                .Max();
            Send(from, new Diverges(epoch, EndOf(epoch), _partition.LeaderEpoch));
            return;
        }

        if (!_followers.TryGetValue(from, out Follower? follower))
        {
            _followers.Add(from, follower = new Follower { CaughtUpNs = NowNs });
        }

        // It had everything when it asked last, or has it now.
        follower.CaughtUpNs = fetch.Offset >= End ? NowNs : fetch.Offset >= follower.EndAtFetch ? follower.FetchedNs : follower.CaughtUpNs;
        (follower.Offset, follower.EndAtFetch, follower.FetchedNs, follower.IsHeld) = (fetch.Offset, End, NowNs, true);
        if (!_partition.Isr.Contains(from) && fetch.Offset >= Math.Max(_highWatermark, _epochStart))
        {
            ProposeIsr(from);
        }

        AdvanceHighWatermark();
        if (fetch.Offset < End)
        {
            AnswerFetch(from, follower);
        }
        else
        {
            SetTimer(FirstHeld + from, settings[KafkaSystem.FetchWaitMax]);
        }
    }

    private void AnswerFetch(int to, Follower follower)
    {
        follower.IsHeld = false;
        StopTimer(FirstHeld + to);
        Send(to, new FetchAnswer(follower.Offset, [.. Log.Skip(follower.Offset)], _highWatermark, _partition.LeaderEpoch));
    }

    /// <summary>K2.</summary>
    private void OnRecords(FetchAnswer answer)
    {
        foreach (LogRecord record in answer.Records)
        {
            Append(record);
        }

        _highWatermark = Math.Max(_highWatermark, Math.Min(answer.HighWatermark, End));
        ApplyThrough(_highWatermark);
        Flushed(AskForRecords);
        Report();
    }

    /// <summary>
    /// K3. Committed is what every replica in sync has fetched, and also those that are about to be: the controller may have said yes already.
    /// </summary>
    private void AdvanceHighWatermark()
    {
        IEnumerable<int> maximal = _partition.Isr.Concat(_proposed ?? []).Where(broker => broker != Self);
        int fetched = maximal.Select(broker => _followers.TryGetValue(broker, out Follower? follower) ? follower.Offset : 0).Append(End).Min();
        if (fetched <= _highWatermark || _partition.Isr.Count < settings[KafkaSystem.MinInsync])
        {
            return;
        }

        _highWatermark = fetched;
        ApplyThrough(_highWatermark);
        foreach ((int position, Request request) in _waiting.Where(write => write.Position <= _highWatermark).ToArray())
        {
            _waiting.Remove((position, request));
            Answer(request, Clients.Answer.Done);
        }

        Report();
    }

    /// <summary>K5. Asks the controller to take those out who have not caught up for too long, or one in who has.</summary>
    private void ProposeIsr(int joins = -1)
    {
        if (!Leads || _proposed is not null)
        {
            return;
        }

        long lagNs = settings[KafkaSystem.LagTimeMax] * Millisecond;
        int[] isr = [.. brokers.Where(broker =>
            broker == Self
            || broker == joins
            || (_partition.Isr.Contains(broker) && _followers.TryGetValue(broker, out Follower? follower) && NowNs - follower.CaughtUpNs <= lagNs))];
        if (!isr.SequenceEqual(_partition.Isr.Order()))
        {
            _proposed = isr;
            Send(controller, new AlterPartition(isr, _partition.LeaderEpoch, _partition.PartitionEpoch));
        }
    }

    /// <summary>K8.</summary>
    private void CutBack(int length)
    {
        Cut(
            length,
            settings[KafkaSystem.Truncation] == "high-watermark" ? "it had not heard that it was committed" : "the leader's log goes on differently there");
        _highWatermark = Math.Min(_highWatermark, End);
        _acknowledged = Math.Min(_acknowledged, End);
        _flushed = Math.Min(_flushed, End);
    }

    /// <summary>The position behind the last record of an epoch, or of one before it.</summary>
    private int EndOf(long epoch)
    {
        int end = End;
        while (end > 0 && EpochBefore(end) > epoch)
        {
            end--;
        }

        return end;
    }

    private void Report() => Show(Leads ? TraceRole.Leader : TraceRole.Follower, _partition.LeaderEpoch, _partition.Leader, End, _highWatermark);

    /// <summary>What a leader knows of a follower.</summary>
    private sealed class Follower
    {
        public int Offset { get; set; }

        public int EndAtFetch { get; set; }

        public long FetchedNs { get; set; }

        public long CaughtUpNs { get; set; }

        public bool IsHeld { get; set; }
    }
}
