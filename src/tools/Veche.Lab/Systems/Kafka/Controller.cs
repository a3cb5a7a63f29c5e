using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Kafka;

/// <summary>Decides who leads the partition and who is in sync. What it decides is durable before anybody hears of it.</summary>
internal sealed class Controller(IReadOnlyList<int> brokers, SettingValues settings) : Node
{
    private const int Look = 0;
    private const long LookMs = 100;

    private readonly SortedDictionary<int, Registration> _registrations = [];
    private readonly SortedDictionary<int, long> _heardNs = [];
    private PartitionState _partition = new(brokers[0], 1, 1, brokers, [], brokers[0]);
    private long _lastBrokerEpoch;

    private bool RemembersEligible => settings[KafkaSystem.EligibleReplicas] == 1;

    /// <summary>The controller from before KIP-101 could miss a quick restart (KAFKA-1120).</summary>
    private bool NoticesRestarts => settings[KafkaSystem.Truncation] == "leader-epoch";

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        foreach (object record in kept)
        {
            if (record is PartitionState partition)
            {
                _partition = partition;
            }
            else if (record is Registration registration)
            {
                (_registrations[registration.Broker], _lastBrokerEpoch) = (registration, registration.Epoch);
            }
        }

        // Whoever was there before has a whole session to be heard again.
        foreach (int broker in brokers)
        {
            _heardNs[broker] = NowNs;
        }

        SetTimer(Look, LookMs);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Register register:
                OnRegister(from, register.StartedNs);
                break;
            case BrokerHeartbeat heartbeat when heartbeat.BrokerEpoch == _registrations.GetValueOrDefault(from)?.Epoch:
                bool wasFenced = IsFenced(from);
                _heardNs[from] = NowNs;
                if (wasFenced)
                {
                    Elect();
                }

                if (heartbeat.PartitionEpoch < _partition.PartitionEpoch)
                {
                    Send(from, new Metadata(_partition));
                }

                break;
            case AlterPartition proposal:
                OnProposal(from, proposal);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        FenceSilent();
        SetTimer(Look, LookMs);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a broker"));

    private bool IsFenced(int broker) => NowNs - _heardNs[broker] > settings[KafkaSystem.SessionTimeout] * Millisecond;

    private void FenceSilent()
    {
        foreach (int broker in brokers
            .Where(broker => IsFenced(broker) && (_partition.Leader == broker || (_partition.Isr.Contains(broker) && _partition.Isr.Count > 1)))
            .ToArray())
        {
            Leave(broker, "it has not reported");
        }
    }

    /// <summary>K6 and K9. A broker repeats its registration until it is answered, which is no new start.</summary>
    private void OnRegister(int broker, long startedNs)
    {
        bool isNew = !_registrations.TryGetValue(broker, out Registration? known) || startedNs > known.StartedNs;
        bool hasCrashed = isNew && startedNs > 0;
        if (isNew && known is not null && NoticesRestarts)
        {
            // The new process is refused until the session of the old one has ended.
            if (!IsFenced(broker))
            {
                return;
            }

            FenceSilent();
        }

        _heardNs[broker] = NowNs;

        // It may have lost what it had not synced.
        if (hasCrashed && RemembersEligible && (_partition.Isr.Contains(broker) || _partition.Elr.Contains(broker)))
        {
            Change(_partition with
            {
                Isr = [.. _partition.Isr.Where(other => other != broker)],
                Elr = [.. _partition.Elr.Where(other => other != broker)],
                Leader = _partition.Leader == broker ? -1 : _partition.Leader
            });
        }

        if (isNew)
        {
            Write(_registrations[broker] = new Registration(broker, startedNs, ++_lastBrokerEpoch));
        }

        Elect(mustChange: hasCrashed && _partition.Leader == broker);
        var registered = new Registered(_registrations[broker].StartedNs, _registrations[broker].Epoch, _partition);
        Sync(() => Send(broker, registered));
    }

    /// <summary>K6. A broker is no longer in sync. The last one stays, for nobody else has everything; with KIP-966 it is remembered apart.</summary>
    private void Leave(int broker, string why)
    {
        Tell($"fences broker {broker + 1}: {why}");
        int[] isr = [.. _partition.Isr.Where(other => other != broker)];
        bool isLast = isr.Length == 0;
        IReadOnlyList<int> elr = RemembersEligible && isr.Length < settings[KafkaSystem.MinInsync] && _partition.Isr.Contains(broker)
            ? [.. _partition.Elr, broker]
            : _partition.Elr;
        Change(_partition with
        {
            Isr = isLast && !RemembersEligible ? _partition.Isr : isr,
            Elr = elr,
            Leader = _partition.Leader == broker ? -1 : _partition.Leader
        });
        Elect();
    }

    /// <summary>K5.</summary>
    private void OnProposal(int from, AlterPartition proposal)
    {
        if (from == _partition.Leader
            && proposal.LeaderEpoch == _partition.LeaderEpoch
            && proposal.PartitionEpoch == _partition.PartitionEpoch
            && !proposal.Isr.Any(IsFenced))
        {
            IEnumerable<int> left = _partition.Isr.Where(broker => !proposal.Isr.Contains(broker));
            bool isEnough = proposal.Isr.Count >= settings[KafkaSystem.MinInsync];
            Change(_partition with
            {
                Isr = proposal.Isr,
                Elr = isEnough || !RemembersEligible ? [] : [.. _partition.Elr.Concat(left).Where(broker => !proposal.Isr.Contains(broker)).Distinct()]
            });
        }
        else
        {
            Send(from, new Metadata(_partition));
        }
    }

    /// <summary>
    /// K7. Looks for a leader where there is none: among those in sync, then the eligible, then whoever led last, and anybody only where that is allowed.
    /// </summary>
    private void Elect(bool mustChange = false)
    {
        if (_partition.Leader >= 0 && !mustChange)
        {
            return;
        }

        int[] there = [.. brokers.Where(broker => !IsFenced(broker) && _registrations.ContainsKey(broker))];
        int leader = there.Where(_partition.Isr.Contains).Concat(there.Where(_partition.Elr.Contains)).FirstOrDefault(-1);
        if (leader < 0 && RemembersEligible && _partition.Isr.Count == 0 && _partition.Elr.Count == 0 && there.Contains(_partition.LastKnownLeader))
        {
            leader = _partition.LastKnownLeader;
        }

        bool isClean = leader >= 0;
        if (!isClean && settings[KafkaSystem.Unclean])
        {
            leader = there.FirstOrDefault(-1);
        }

        if (leader >= 0)
        {
            Tell($"makes broker {leader + 1} leader{(isClean ? string.Empty : " although it was not in sync")}");
            Change(_partition with
            {
                Leader = leader,
                LeaderEpoch = _partition.LeaderEpoch + 1,
                Isr = isClean && _partition.Isr.Contains(leader) ? _partition.Isr : [leader],
                Elr = [.. _partition.Elr.Where(broker => broker != leader && isClean)],
                LastKnownLeader = leader,
            });
        }
    }

    private void Change(PartitionState partition)
    {
        _partition = partition with { PartitionEpoch = _partition.PartitionEpoch + 1 };
        PartitionState decided = _partition;
        Sync(decided, () => Send(brokers, new Metadata(decided)));
    }

    /// <summary>A record of the journal.</summary>
    private sealed record Registration(int Broker, long StartedNs, long Epoch);
}
