using Veche.Lab.Clients;
using Veche.Simulation;
using Veche.Simulation.Network;

namespace Veche.Lab.Worlds;

/// <summary>Carries messages, requests and answers between the machines of a world, and is cut and slowed by faults.</summary>
internal sealed class LabNetwork
{
    /// <summary>A message to a process on the same machine.</summary>
    private const long LoopbackNs = 10_000;

    private readonly LabWorld _world;
    private readonly EventQueue _queue;
    private readonly VirtualNetwork _links;
    private readonly List<Link> _blocked = [];
    private readonly Dictionary<(int From, int To), Lag> _lags = [];

    /// <summary>Links all processes and clients, which the world must have by now.</summary>
    public LabNetwork(LabWorld world, EventQueue queue, Conditions conditions, SimulationRandom random)
    {
        (_world, _queue) = (world, queue);
        int places = world.Processes.Count + world.Clients.Count;
        _links = new VirtualNetwork(conditions.Network, random, places);
        bool hasDistance = world.Sites.Any(static site => site.DataCentre > 1);
        for (int from = 0; from < places && hasDistance; from++)
        {
            for (int to = 0; to < places; to++)
            {
                _links.Between(from, to).ExtraDelayNs = SiteOf(from).DataCentre == SiteOf(to).DataCentre ? 0 : conditions.DistanceNs;
            }
        }
    }

    /// <summary>A server answers a request, and the answer leaves.</summary>
    public Action<Request, Answer>? Answered { get; set; }

    /// <summary>True while a link is cut or slow.</summary>
    public bool IsDegraded => _blocked.Count > 0 || _lags.Values.Any(static lag => lag.ExtraNs > 0);

    /// <summary>Messages between processes that would not have been sent without clients.</summary>
    public long Messages { get; private set; }

    public void Send(Process from, int to, Message message)
    {
        if (!message.IsIdle)
        {
            Messages++;
        }

        long departsNs = _lags.Count > 0 && _lags.TryGetValue((from.Address, to), out Lag? lag) ? lag.Next(_world.NowNs) : _world.NowNs;
        if (departsNs == _world.NowNs)
        {
            Depart(from, to, message);
        }
        else
        {
            // What a machine has not sent yet is lost with its power.
            _world.Later(departsNs - _world.NowNs, () =>
            {
                if (from.HasPower)
                {
                    Depart(from, to, message);
                }
            });
        }
    }

    public void Ask(LabClient from, int to, Request request)
    {
        long? arrivalNs = Arrival(from.Site, PlaceOf(from), _world.Processes[to].Site, to);
        _world.Tracer.Request(from, to, request, null, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            _queue.Add(arrival, EventKind.Request, to, -1, request.Id, request);
        }
    }

    public void Answer(Process from, Request request, Answer answer)
    {
        Answered?.Invoke(request, answer);
        LabClient client = _world.Clients[request.Client];
        long? arrivalNs = Arrival(from.Site, from.Address, client.Site, PlaceOf(client));
        _world.Tracer.Request(client, from.Address, request, answer, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            _queue.Add(arrival, EventKind.Reply, client.Number, 0, request.Id, answer);
        }
    }

    /// <summary>A process has started: what it says goes over new connections, and may overtake what an earlier one has said.</summary>
    public void Connect(Process process)
    {
        foreach ((_, Lag lag) in _lags.Where(lag => lag.Key.From == process.Address || lag.Key.To == process.Address))
        {
            lag.Forget();
        }
    }

    /// <summary>Nothing passes from one of these machines to one of those any more.</summary>
    public void Cut(IReadOnlyCollection<int> from, IReadOnlyCollection<int> to)
    {
        foreach (int sender in Enumerable.Range(0, _world.Processes.Count + _world.Clients.Count).Where(place => from.Contains(SiteOf(place).Number)))
        {
            foreach (int receiver in Enumerable.Range(0, _world.Processes.Count + _world.Clients.Count).Where(place => to.Contains(SiteOf(place).Number)))
            {
                Link link = _links.Between(sender, receiver);
                link.Blocks++;
                _blocked.Add(link);
            }
        }
    }

    /// <summary>True when nothing passes from one process to the other.</summary>
    public bool IsCut(Process from, Process to) => from.Site != to.Site && _links.Between(from.Address, to.Address).Blocks > 0;

    /// <summary>Everything from these machines to those takes longer, and back, too, unless it is one way.</summary>
    public void SlowLinks(IReadOnlyCollection<int> some, IReadOnlyCollection<int> others, long extraNs, bool isOneWay)
    {
        foreach (Process one in _world.Processes.Where(process => some.Contains(process.Site.Number)))
        {
            foreach (Process other in _world.Processes.Where(process => others.Contains(process.Site.Number) && process.Site != one.Site))
            {
                LagOf(one.Address, other.Address).ExtraNs = extraNs;
                if (!isOneWay)
                {
                    LagOf(other.Address, one.Address).ExtraNs = extraNs;
                }
            }
        }
    }

    /// <summary>The network is intact and quick again.</summary>
    public void Heal()
    {
        _blocked.ForEach(static link => link.Blocks--);
        _blocked.Clear();
        foreach (Lag lag in _lags.Values)
        {
            lag.ExtraNs = 0;
        }
    }

    /// <summary>A process has ended. The others see their connections to it break, unless its machine has no power.</summary>
    public void Disconnect(Process process)
    {
        foreach (Process other in _world.Processes.Where(other => other != process && process.HasPower))
        {
            if (Arrival(process.Site, process.Address, other.Site, other.Address) is { } arrival)
            {
                _queue.Add(arrival, EventKind.Unreachable, other.Address, -1, process.Address, null);
            }
        }
    }

    private Lag LagOf(int from, int to)
    {
        if (!_lags.TryGetValue((from, to), out Lag? lag))
        {
            _lags.Add((from, to), lag = new Lag());
        }

        return lag;
    }

    private int PlaceOf(LabClient client) => _world.Processes.Count + client.Number;

    private Site SiteOf(int place) => place < _world.Processes.Count ? _world.Processes[place].Site : _world.Clients[place - _world.Processes.Count].Site;

    private long? Arrival(Site fromSite, int from, Site toSite, int to) =>
        fromSite == toSite ? _world.NowNs + LoopbackNs : _links.Arrival(from, to, _world.NowNs);

    private void Depart(Process from, int to, Message message)
    {
        long? arrivalNs = Arrival(from.Site, from.Address, _world.Processes[to].Site, to);
        _world.Tracer.Message(from, to, message, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            _queue.Add(arrival, EventKind.Deliver, to, -1, from.Address, message);
        }
    }

    /// <summary>How long messages wait at their sender, in order.</summary>
    private sealed class Lag
    {
        private long _lastNs;

        public long ExtraNs { get; set; }

        public void Forget() => _lastNs = 0;

        public long Next(long nowNs) => _lastNs = Math.Max(nowNs + ExtraNs, _lastNs);
    }
}
