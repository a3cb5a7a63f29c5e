using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems;

/// <summary>A primary that sends its log to standbys as it grows, or one of these: what PostgreSQL, MySQL and Redis have in common.</summary>
internal abstract class ShippingNode : LogNode
{
    /// <summary>Numbers of timers below this are the base's own.</summary>
    protected const int FirstOwnTimer = 10;

    private const int KeepAlive = 0;
    private const long KeepAliveMs = 1000;

    private readonly SortedDictionary<int, Standby> _standbys = [];

    /// <summary>It takes writes.</summary>
    protected bool IsPrimary { get; private set; }

    /// <summary>The timeline in which it leads or follows.</summary>
    protected long Epoch { get; private set; }

    /// <summary>Whom it follows; -1 for nobody.</summary>
    protected int Primary { get; private set; } = -1;

    /// <summary>Those who follow it, by address.</summary>
    protected IReadOnlyDictionary<int, Standby> Standbys => _standbys;

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case StartReplication start when IsPrimary && TakesStandbys:
                OnStart(from, start);
                break;
            case Records records when from == Primary:
                OnRecords(from, records);
                break;
            case Position position when IsPrimary && _standbys.TryGetValue(from, out Standby? standby):
                (standby.Written, standby.Durable, standby.HeardNs) =
                    (Math.Max(standby.Written, position.Written), Math.Max(standby.Durable, position.Durable), NowNs);
                OnPosition();
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer != KeepAlive)
        {
            return;
        }

        if (IsPrimary)
        {
            foreach (int standby in _standbys.Keys)
            {
                Send(standby, new Records(Epoch, Sendable, [], IsCopy: false));
            }
        }
        else if (Primary >= 0)
        {
            // Also asks again after a connection that had broken.
            Send(Primary, new StartReplication(End, LastEpoch, IsAgain: true));
        }

        SetTimer(KeepAlive, KeepAliveMs);
    }

    /// <summary>Begins to take writes, in a timeline of its own.</summary>
    protected void Lead(long epoch)
    {
        (IsPrimary, Primary, Epoch) = (true, -1, epoch);
        _standbys.Clear();
        SetTimer(KeepAlive, KeepAliveMs);
        ShowRole();
    }

    /// <summary>Follows a primary, or with -1 nobody.</summary>
    protected void Follow(int primary, long epoch)
    {
        (IsPrimary, Primary, Epoch) = (false, primary, epoch);
        _standbys.Clear();
        if (primary >= 0)
        {
            Send(primary, new StartReplication(End, LastEpoch, IsAgain: false));
        }

        SetTimer(KeepAlive, KeepAliveMs);
        ShowRole();
    }

    /// <summary>Appends a write and sends it on; it is not in <see cref="LogNode.State"/> yet.</summary>
    /// <returns>The position behind it.</returns>
    protected int Ship(string key, string value)
    {
        Append(new LogRecord(Epoch, key, value));
        ShowRole();
        SendRest();
        return End;
    }

    /// <summary>Up to where records may be sent on. PostgreSQL sends only what its own disk has.</summary>
    protected virtual int Sendable => End;

    /// <summary>Sends all standbys what they have not been sent.</summary>
    protected void SendRest()
    {
        foreach ((int address, Standby standby) in _standbys)
        {
            SendRest(address, standby);
        }
    }

    /// <summary>While it is false a standby gets no answer, and asks again every second.</summary>
    protected virtual bool TakesStandbys => true;

    /// <summary>A standby has got further.</summary>
    protected virtual void OnPosition()
    {
    }

    /// <summary>A standby syncs what it receives before it says that it is durable. Redis may not.</summary>
    protected virtual bool SyncsReceived => true;

    private void OnStart(int from, StartReplication start)
    {
        bool isPrefix = start.End <= Sendable && EpochBefore(start.End) == start.Epoch;
        if (start.IsAgain && isPrefix && _standbys.TryGetValue(from, out Standby? known) && start.End == known.Sent)
        {
            return;
        }

        var standby = new Standby { Sent = isPrefix ? start.End : Sendable, Written = isPrefix ? start.End : 0, HeardNs = NowNs };
        _standbys[from] = standby;
        if (isPrefix)
        {
            SendRest(from, standby);
        }
        else
        {
            Send(from, new Records(Epoch, 0, [.. Log.Take(Sendable)], IsCopy: true));
        }
    }

    private void SendRest(int address, Standby standby)
    {
        if (standby.Sent < Sendable)
        {
            Send(address, new Records(Epoch, standby.Sent, [.. Log.Take(Sendable).Skip(standby.Sent)], IsCopy: false));
            standby.Sent = Sendable;
        }
    }

    private void OnRecords(int from, Records records)
    {
        if (records.IsCopy)
        {
            Adopt(0, records.Written, "it is made a copy of the new primary");
            if (records.Written.Count < End)
            {
                Cut(records.Written.Count, "it is made a copy of the new primary");
            }
        }
        else if (records.From > End)
        {
            // Something was lost with a broken connection.
            Send(from, new StartReplication(End, LastEpoch, IsAgain: false));
            return;
        }
        else
        {
            Adopt(records.From, records.Written, "the primary has other records there");
        }

        Epoch = Math.Max(Epoch, records.Epoch);
        ApplyThrough(End);
        ShowRole();
        int end = End;
        Send(from, new Position(end, 0, IsEmpty: records.Written.Count == 0));
        if (SyncsReceived)
        {
            Sync(() => Send(from, new Position(end, end, IsEmpty: records.Written.Count == 0)));
        }
    }

    private void ShowRole() => Show(IsPrimary ? TraceRole.Leader : TraceRole.Follower, Epoch, Primary, End, IsPrimary ? End : Applied);

    /// <summary>What a primary knows of a standby.</summary>
    protected sealed class Standby
    {
        public int Sent { get; set; }

        public int Written { get; set; }

        public int Durable { get; set; }

        public long HeardNs { get; set; }
    }

    /// <summary>A standby asks for what comes after its own end.</summary>
    private sealed record StartReplication(int End, long Epoch, bool IsAgain) : Message
    {
        public override TraceMessage Kind => IsAgain ? TraceMessage.Heartbeat : TraceMessage.Append;

        public override string Text => $"start replication at {End}, timeline {Epoch}";
    }

    /// <summary>Records of the primary from a position on; as a copy, all of them.</summary>
    private sealed record Records(long Epoch, int From, IReadOnlyList<LogRecord> Written, bool IsCopy) : Message
    {
        public override TraceMessage Kind => IsCopy ? TraceMessage.Snapshot : Written.Count == 0 ? TraceMessage.Heartbeat : TraceMessage.Append;

        public override string Text => IsCopy ? $"copy of all {Written.Count} records" : $"records {From}..{From + Written.Count}, timeline {Epoch}";
    }

    /// <summary>How far a standby is.</summary>
    private sealed record Position(int Written, int Durable, bool IsEmpty) : Message
    {
        public override TraceMessage Kind => IsEmpty ? TraceMessage.Heartbeat : TraceMessage.Append;

        public override string Text => $"written {Written}, flushed {Durable}";
    }
}
