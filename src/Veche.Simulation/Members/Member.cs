using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Disks;
using Veche.Simulation.Verdicts;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Watching;

namespace Veche.Simulation.Members;

/// <summary>What a server runs on its host: the store, with its clients' requests, leases, watches and archive.</summary>
internal sealed partial class Member : Application
{
    private readonly StoreScenario _world;
    private readonly SimulationRandom _random;

    /// <summary>Luck of its own for what is changed of its settings; null where nothing is.</summary>
    private readonly SimulationRandom? _settingsLuck;

    /// <summary>Where its state is kept, when it is durable.</summary>
    private VirtualStoreHome? _home;
    private KeyValueStore? _store;

    public Member(StoreScenario world, MemberHost host, IReadOnlyDictionary<MemberId, string>? urls)
        : base(host)
    {
        _world = world;
        _random = host.Random;
        _settingsLuck = world.Plan.Habits.ChangesSettings ? new SimulationRandom(world.Plan.Seed ^ (0x5E77_1265_0000UL + (ulong)Number)) : null;
        Peers = urls is null ? null : new Peers(world, this, urls);
        IsWitness = world.Judge.Canon.Witnesses.Contains(Id);
    }

    /// <summary>Null in a world without addresses.</summary>
    public Peers? Peers { get; }

    public KeyValueStore Store => _store!;

    public int Incarnation => Host.Incarnation;

    public override bool AwaitsState => Store.AwaitsState;

    public override bool HasTrustedState => IsBelieved;

    /// <summary>A wrong state that is not noticed yet would spread, until no member could tell which is right. That is not asked of a cluster.</summary>
    public override bool MaySendState => !IsStateWrong;

    public override bool IsFlushed => _home!.IsFlushed;

    private long LocalNow => Host.LocalNow;

    public override void Configure()
    {
        if (_settingsLuck is { } luck && luck.Chance(0.6))
        {
            Host.Plan = _world.Plan.Member.Changed(luck);
            _world.Count("settings changed");
        }
    }

    public override IStateMachine OpenState()
    {
        if (Host.Plan.DurableState && !IsWitness)
        {
            _home ??= new VirtualStoreHome(_random.Fork());
            _store = OpenDurableState();
        }
        else
        {
            _store = KeyValueStore.Open(new StoreOptions());
        }

        ChooseStoreFormat();
        return _store;
    }

    public override RaftStart Prepare(RaftStart start)
    {
        Issued.Adopt(start);
        Peers?.Open(Host.Log, start);
        return start with { CommittedIndex = ReadCommitHint() };
    }

    public override void Attach(ReplicaOptions options)
    {
        _rules = new StepRules(options.Raft, LocalNow);
        AttachQuarantine();
        LookForWhatIsWrong();
        _hub = new WatchHub(Store);
        _lessor = new Lessor();
        Store.EventSink = this;
        Store.LeaseObserver = _lessor;
        _leads = false;
        _commitSeen = Core.CommitIndex;
        CheckState();
    }

    public override void Started()
    {
        DistrustIfDue();
        if (Peers is not null)
        {
            _world.PeerRules.Check(this);
        }

        ScheduleSweep();
        BeginArchiving();
    }

    public override bool Connect(MemberHost to) => Peers?.Connect((Member)to.Application) != false;

    public override void CloseState()
    {
        DropWaitingForTokens();
        _wasQuarantined = IsQuarantined;
        _quarantine = null;

        // Before the store is closed, which would flush it: a process that ends in a hurry does not come to that.
        _home?.ProcessEnded();
        _store?.Dispose();
        _store = null;
        _hub = null;
    }

    public override void LoseState()
    {
        _home = null;
        IsStateWrong = false;
    }
}
