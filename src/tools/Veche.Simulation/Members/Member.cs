using Google.Protobuf;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Start;
using Veche.Simulation.Archives;
using Veche.Simulation.Verdicts;
using Veche.Store.Leases;
using Veche.Store.Members;
using Veche.Store.Watching;

namespace Veche.Simulation.Members;

/// <summary>What a server runs on its host: the store, with its clients' requests, leases, watches and archive.</summary>
internal sealed partial class Member : ServerApplication
{
    private readonly StoreScenario _world;
    private readonly SimulationRandom _random;

    /// <summary>Luck of its own for what is changed of its settings; null where nothing is.</summary>
    private readonly SimulationRandom? _settingsLuck;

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

    public int Incarnation => Host.Incarnation;

    public override bool HasTrustedState => IsBelieved;

    /// <summary>A wrong state that is not noticed yet would spread, until no member could tell which is right. That is not asked of a cluster.</summary>
    public override bool MaySendState => !IsStateWrong;

    public bool Archives => _world.Archive is not null && !IsWitness;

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
        base.OpenState();
        ChooseStoreFormat();
        return Store;
    }

    public override MemberSettings Adjust(MemberSettings settings) => base.Adjust(settings) with
    {
        LogIsRead = Archives,
        ForceNewClusterContext = Peers is null ? null : MemberRoster.ForcedChange(Id, Peers.InitialUrls.Keys.Order()).ToByteArray(),
    };

    public override void Prepare(OpenedMember opened)
    {
        JudgeForce(opened);
        Issued.Adopt(opened.Start);
        Peers?.Open(opened.Log, opened.Start);
        _world.Count("starts that apply without a leader", opened.Start.CommittedIndex > Store.Applied.Index ? 1 : 0);
    }

    public override void Attach(ReplicaOptions options)
    {
        _rules = new StepRules(options.Raft, LocalNow);
        AttachQuarantine();
        LookForWhatIsWrong();
        _hub = new WatchHub(Store);
        _leases = new LeaseHost(Host, new Lessor());

        // Any sink but the hub makes the store keep every event of a large batch. The watchers judge what the hub delivers.
        Store.EventSink = TakesShortcuts ? _hub : this;
        Store.LeaseObserver = Leases.Lessor;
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
        Leases.ScheduleSweep();
        if (Archives && IsRunning)
        {
            new SimulatedArchiver(this, _world.Archive!).Begin();
        }
    }

    public override bool Connect(MemberHost to) => Peers?.Connect((Member)to.Application) != false;

    public override void CloseState()
    {
        DropWaitingForTokens();
        (_readPolicy, _readJudge) = (new(), new());
        _wasQuarantined = IsQuarantined;
        _quarantine = null;
        _hub = null;
        base.CloseState();
    }

    public override void LoseState() => IsStateWrong = false;
}
