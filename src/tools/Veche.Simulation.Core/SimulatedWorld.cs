using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;
using Veche.Simulation.Tracing;

namespace Veche.Simulation;

/// <summary>
/// The time and the network that clusters share, on one thread. Time passes only from one event to the next, and all chance comes from one seed. A scenario
/// derives from this, and adds its clusters, clients and judges.
/// </summary>
internal abstract class SimulatedWorld
{
    /// <summary>Far more than any world of minutes has: members that answer each other for ever are a defect.</summary>
    private const long MaxEvents = 3_000_000;

    private readonly Dictionary<string, long> _counts = new(StringComparer.Ordinal);

    protected SimulatedWorld(ulong seed, NetworkPlan network, int places, TraceRecorder? trace)
    {
        Trace = trace;
        Random = new SimulationRandom(seed);
        Network = new VirtualNetwork(network, Random.Fork(), places);
        Delivery = new Delivery(this);
    }

    public EventQueue Queue { get; } = new();

    public SimulationRandom Random { get; }

    public List<SimulatedCluster> Clusters { get; } = [];

    /// <summary>The machines of all clusters, by number.</summary>
    public List<MemberHost> Hosts { get; } = [];

    /// <summary>How long a healed cluster may take to make progress, in milliseconds.</summary>
    public abstract int RecoveryMs { get; }

    public TraceRecorder? Trace { get; }

    public VirtualNetwork Network { get; }

    /// <summary>Takes what members send each other.</summary>
    public Delivery Delivery { get; }

    /// <summary>Time of the world in nanoseconds.</summary>
    public long NowNs { get; private set; }

    public long Events { get; private set; }

    /// <summary>A number that two runs of one seed share only if they did the same things in the same order.</summary>
    public ulong EventHash { get; private set; } = 0x9E37_79B9_7F4A_7C15;

    public IReadOnlyDictionary<string, long> Counts => _counts;

    /// <summary>Lets time pass until then, or until the condition holds.</summary>
    public bool RunUntil(long timeNs, Func<bool>? condition = null)
    {
        while (Queue.Count > 0 && Queue.NextTimeNs <= timeNs)
        {
            ScheduledEvent next = Queue.Take();
            NowNs = next.TimeNs;
            Events++;
            Mix((ulong)next.TimeNs * 31 + (ulong)next.Kind + ((ulong)next.Target << 8) + ((ulong)next.Number << 20));
            Happen(next);
            if (Events > MaxEvents)
            {
                throw new ViolationException("the world does not come to rest", $"{Events} events happened in {NowNs / 1e9:F3} s");
            }

            if (condition is not null && (Events & 63) == 0 && condition())
            {
                return true;
            }
        }

        NowNs = timeNs;
        return condition is not null && condition();
    }

    /// <summary>False when the condition does not come to hold within <see cref="RecoveryMs"/>.</summary>
    public bool Recovers(Func<bool> condition) => condition() || RunUntil(NowNs + (RecoveryMs * 1_000_000L), condition);

    public void Later(long delayNs, Action action) => Queue.Add(NowNs + delayNs, EventKind.Action, -1, 0, 0, action);

    /// <summary>One more of something that happens now and then.</summary>
    public void Count(string what, long count = 1) => _counts[what] = _counts.GetValueOrDefault(what) + count;

    /// <summary>Something happened that belongs to what two runs of one seed share.</summary>
    public void Note(int member, string text, TraceKind kind = TraceKind.Note, TraceRole role = TraceRole.None, FaultKind? fault = null)
    {
        MixIn(text);
        Trace?.Note(NowNs, kind, member, text, role, fault);
    }

    /// <summary>The same for something that breaks for a while: the trace is told more than what two runs share.</summary>
    /// <returns>The number to mend it by.</returns>
    public int NoteFault(FaultKind fault, int member, string text, IReadOnlyList<int>? members = null, IReadOnlyList<int>? others = null, long endNs = -1)
    {
        MixIn(text);
        return Breaks(fault, member, text, members, others, endNs);
    }

    /// <summary>Something breaks. Only the trace is told.</summary>
    public int Breaks(
        FaultKind fault, int member, string text, IReadOnlyList<int>? members = null, IReadOnlyList<int>? others = null, long endNs = -1, int other = -1)
    {
        if (Trace is null)
        {
            return 0;
        }

        int span = Trace.NextSpan();
        Trace.Add(new TraceEvent
        {
            TimeNs = NowNs,
            Kind = TraceKind.Fault,
            Member = member,
            Other = other,
            Text = text,
            Fault = fault,
            Span = span,
            EndNs = endNs,
            Members = members ?? [],
            Others = others ?? []
        });
        return span;
    }

    /// <summary>What broke for a while works again.</summary>
    public void NoteMend(int span, string text)
    {
        MixIn(text);
        Mends(span, -1, text);
    }

    /// <summary>What broke for a while works again. Only the trace is told.</summary>
    public void Mends(int span, int member, string text) =>
        Trace?.Add(new TraceEvent { TimeNs = NowNs, Kind = TraceKind.Mend, Member = member, Text = text, Span = span });

    private void Happen(in ScheduledEvent next)
    {
        if (next.Kind is EventKind.Action or EventKind.ClientWakes or EventKind.Reply)
        {
            ((Action)next.Payload!)();
        }
        else
        {
            Hosts[next.Target].Happen(next);
        }
    }

    private void MixIn(string text)
    {
        foreach (char letter in text)
        {
            Mix(letter);
        }
    }

    private void Mix(ulong value)
    {
        ulong mixed = (EventHash ^ value) * 0xFF51AFD7ED558CCD;
        EventHash = mixed ^ (mixed >> 32);
    }
}
