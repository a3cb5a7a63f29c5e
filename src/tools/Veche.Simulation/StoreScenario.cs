using Veche.Raft;
using Veche.Simulation.Archives;
using Veche.Simulation.Clients;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Tracing;
using Veche.Simulation.Verdicts;
using static Veche.Simulation.SimulatedCluster;

namespace Veche.Simulation;

/// <summary>One cluster of stores, with clients of the whole API, an operator, and the judges of Raft and the store.</summary>
internal sealed class StoreScenario : Scenario
{
    public const ulong FirstClusterId = 0x7665636865;

    /// <summary>Most members that a world ever has, those that left and those that came counted.</summary>
    public const int MaxMembers = 40;

    private readonly List<Member> _members = [];
    private readonly List<Client> _clients = [];
    private readonly List<PipelinedClient> _pipelines = [];
    private readonly List<Watcher> _watchers = [];
    private readonly List<StreamWatcher> _streams = [];

    public StoreScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0xA5A5_5A5A_1234_9876, MaxMembers + plan.AllClients, trace)
    {
        Cluster = new SimulatedCluster(this, plan.Member, plan.Faults) { HasConnections = plan.HasAddresses };

        // Without a reserve, a log is written until its segments run out.
        Cluster.MinFreeBytes = plan.Scenario == "disks" ? Cluster.MinFreeBytes : 0;
        Cluster.CrashShare = plan.Scenario is "disks" or "states" or "recovery" or "restarts" ? 0.3 : 0;
        Founders = Configuration.Of(Enumerable.Range(0, plan.Nodes).Select(IdOf))
            .WithWitnesses([.. Enumerable.Range(plan.Nodes - plan.Witnesses, plan.Witnesses).Select(IdOf)]);
        Judge = new Judge { Canon = new Canon { Founders = Founders } };
        Judge.Canon.Witnesses.UnionWith(Founders.Witnesses);
        MessageRules = new MessageRules(this);
        PeerRules = new PeerRules(this);
        PreferenceRules = new PreferenceRules(this);
        StateRules = new StateRules(this);
        Holds = (member, index, term) => Find(member)?.Host.Holds(index, term) == true;
        Acknowledgements = new AcknowledgementJudge(Judge.Canon, what => Count(what), Holds);
        Model = new ReferenceModel(Judge.Canon);
        History = new History(this);
        Model.LeaseExpired = History.LeaseExpired;
        Model.StateReported = StateRules.Reported;
        Model.StateCheckTaken = StateRules.Checked;
        Operator = new Operator(this, Random.Fork());
        Archive = plan.Archives ? new WorldArchive(this, new SimulationRandom(plan.Seed ^ 0xA4C4_17E0)) : null;
        Dictionary<MemberId, string>? urls = plan.HasAddresses ? Enumerable.Range(0, plan.Nodes).ToDictionary(IdOf, UrlOf) : null;
        for (int i = 0; i < plan.Nodes; i++)
        {
            AddMember(joins: false, urls: urls);
        }

        for (int i = 0; i < plan.Clients; i++)
        {
            _clients.Add(new Client(this, i, Random.Fork()));
        }

        for (int i = 0; i < plan.Watchers; i++)
        {
            _watchers.Add(new Watcher(this, i));
        }

        _pipelines.AddRange(Enumerable.Range(plan.Clients, plan.Habits.Pipelines).Select(number => new PipelinedClient(this, number)));
        _streams.AddRange(Enumerable.Range(0, plan.Habits.WatchStreams).Select(number => new StreamWatcher(this, number)));
    }

    public Configuration Founders { get; }

    public Judge Judge { get; }

    public MessageRules MessageRules { get; }

    public PeerRules PeerRules { get; }

    /// <summary>That of the members that are added from now on: a restored cluster has another.</summary>
    public ulong ClusterId { get; private set; } = FirstClusterId;

    public PreferenceRules PreferenceRules { get; }

    public StateRules StateRules { get; }

    public AcknowledgementJudge Acknowledgements { get; }

    public ReferenceModel Model { get; }

    public History History { get; }

    public SimulatedCluster Cluster { get; }

    public Atlas Atlas => Cluster.Atlas;

    public FaultInjector Faults => Cluster.Faults;

    public Operator Operator { get; }

    /// <summary>Where members archive their logs; null when they do not.</summary>
    public WorldArchive? Archive { get; }

    public IReadOnlyList<Member> Members => _members;

    public IReadOnlyList<Client> Clients => _clients;

    public IReadOnlyList<Watcher> Watchers => _watchers;

    public IReadOnlyList<StreamWatcher> WatchStreams => _streams;

    public int Keys => Plan.Workload.Keys;

    /// <summary>True once the faults are over and only what is permanent remains.</summary>
    public bool IsHealing { get; set; }

    /// <summary>A state has rotted, be it replaced since or not.</summary>
    public bool StatesRotted => Counts.ContainsKey("states changed") || Counts.ContainsKey("states made unreadable");

    public static string UrlOf(int host) => $"http://host{host + 1}:2380";

    public void Begin()
    {
        foreach (Member member in _members)
        {
            member.Host.Start();
        }

        foreach (Client client in _clients)
        {
            client.Begin();
        }

        AddFaults();
        Faults.Begin();
        Operator.Begin();
        foreach (Watcher watcher in _watchers)
        {
            watcher.Begin();
        }

        _pipelines.ForEach(static client => client.Begin());
        _streams.ForEach(static stream => stream.Begin());
    }

    /// <summary>No client begins anything any more.</summary>
    public void StopClients()
    {
        _clients.ForEach(static client => client.IsStopped = true);
        _pipelines.ForEach(static client => client.IsStopped = true);
    }

    /// <summary>The state goes on from the last committed entry, in another cluster whose indexes and terms begin anew.</summary>
    public void BeginRestoredCluster(Configuration founders)
    {
        ClusterId++;
        Model.TakeThrough(Judge.Canon.CommittedIndex);
        Acknowledgements.End();
        PeerRules.Restored(founders);
        Judge.Restored(founders);
    }

    /// <param name="joins">It begins without a configuration.</param>
    /// <param name="isWitness">It holds no data.</param>
    /// <param name="urls">Its address and those of the members that it knows; null in a world without addresses.</param>
    public Member AddMember(bool joins, bool isWitness = false, IReadOnlyDictionary<MemberId, string>? urls = null)
    {
        int number = _members.Count;
        if (isWitness)
        {
            Judge.Canon.Witnesses.Add(IdOf(number));
        }

        Member member = Cluster.Add(ClusterId, joins ? Configuration.Empty : Founders, host => new Member(this, host, urls));
        _members.Add(member);
        return member;
    }

    public Member? Find(MemberId id) => id.IsNone || (int)id.Value > _members.Count ? null : _members[(int)id.Value - 1];

    /// <summary>True when a member durably holds an entry, or held it before its disk was lost.</summary>
    public Func<MemberId, long, long, bool> Holds { get; }

    public void WakeClient(Client client, long timeNs, long ticket) =>
        Queue.Add(timeNs, EventKind.ClientWakes, client.Number, 0, ticket, () => client.OnWake(ticket));

    public void Request(Operation operation)
    {
        long? arrivalNs = Network.Arrival(MaxMembers + operation.Client, operation.Member, NowNs);
        Trace?.Client(isReply: false, operation, operation.Member, NowNs, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            Member asked = _members[operation.Member];
            Queue.Add(arrival, EventKind.Request, asked.Number, -1, 0, () => asked.OnRequest(operation));
        }
    }

    public void Reply(Member from, Operation operation, Outcome outcome)
    {
        int client = operation.Client;
        long? arrivalNs = Network.Arrival(from.Number, MaxMembers + client, NowNs);
        Trace?.Client(isReply: true, operation, from.Number, NowNs, arrivalNs);
        if (arrivalNs is { } arrival)
        {
            Action<Operation, Outcome> hear = client < _clients.Count ? _clients[client].OnReply : _pipelines[client - _clients.Count].OnReply;
            Queue.Add(arrival, EventKind.Reply, client, 0, (long)outcome, () => hear(operation, outcome));
        }
    }

    public void LeaseExpires(Member member, long lease)
    {
        Count("leases expired");
        History.LeaseExpires(member, lease);
    }

    protected override void Summarize()
    {
        Count("operations", History.Count);
        Count("operations done", History.Done);
        Count("terms led", Judge.TermsLed);
        Count("entries committed", Judge.Canon.CommittedIndex);
        Count("checks", Judge.Checks);
        if (Trace is not null)
        {
            History.TraceWaiting(Trace);
        }
    }

    /// <summary>The faults that need the store, its clients or its operator.</summary>
    private void AddFaults()
    {
        Faults.Define(FaultKind.Transfer, Operator.Transfer);
        Faults.Define(FaultKind.Membership, Operator.ChangeMembers);
        Faults.Define(FaultKind.Priorities, Operator.ChangePriority);
        Faults.Define(FaultKind.QuorumSizes, Operator.ChangeQuorumSizes);
        Faults.Define(FaultKind.Alarm, Operator.RaiseAlarm);
        Faults.Define(FaultKind.Move, Operator.Move);
        Faults.Define(FaultKind.ForceNewCluster, Operator.ForceNewCluster);
        Faults.Define(FaultKind.Restore, Operator.Restore);
        Faults.Define(FaultKind.Auth, Operator.ChangeAuth);
        Faults.Define(FaultKind.StateRot, () => StateRot.Inject(this, Faults.Random));
        Faults.KilledInLoop = host => _clients.FindAll(_ => Faults.Random.Chance(0.3)).ForEach(client => client.TurnTo(host.Number));
    }
}
