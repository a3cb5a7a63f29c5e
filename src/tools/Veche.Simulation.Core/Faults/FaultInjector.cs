using Veche.Simulation.Members;

namespace Veche.Simulation.Faults;

/// <summary>Breaks things and mends them, each kind of fault at its own pace.</summary>
internal sealed partial class FaultInjector
{
    private readonly SimulatedCluster _cluster;
    private readonly SimulatedWorld _world;
    private readonly FaultPlan _plan;
    private readonly SimulationRandom _random;
    private readonly Dictionary<int, long> _stalledUntilNs = [];
    private readonly Dictionary<FaultKind, Action> _defined = [];
    private readonly List<Action> _mend = [];

    public FaultInjector(SimulatedCluster cluster, FaultPlan plan, SimulationRandom random)
    {
        _cluster = cluster;
        _world = cluster.World;
        _plan = plan;
        _random = random;
    }

    public SimulationRandom Random => _random;

    /// <summary>The share of the faults that are aimed at the leader, beyond those that hit it by chance.</summary>
    public double LeaderShare { get; set; }

    /// <summary>Called each time that a crash loop has killed a process.</summary>
    public Action<MemberHost>? KilledInLoop { get; set; }

    /// <summary>Everything that happens from now on is permanent: nothing new breaks and nothing mends.</summary>
    public bool IsOver { get; private set; }

    public void Begin()
    {
        foreach ((FaultKind kind, int intervalMs) in _plan.MeanIntervalMs)
        {
            // The pace is that of the whole world.
            Next(kind, intervalMs * _world.Clusters.Count);
        }
    }

    /// <summary>Supplies a kind of fault that needs an operator, or knowledge of the state machine.</summary>
    public void Define(FaultKind kind, Action inject) => _defined.Add(kind, inject);

    /// <summary>One fault, now, unless the faults are over. A victim is drawn unless one is named.</summary>
    public void Inject(FaultKind kind, MemberHost? victim = null)
    {
        if (!IsOver)
        {
            WayOf(kind, victim ?? (_random.Chance(LeaderShare) ? _cluster.Leader : null))();
        }
    }

    /// <summary>No new faults. The network's cuts end; who is down stays down until somebody starts it.</summary>
    public void End()
    {
        IsOver = true;
        foreach (Action mend in _mend)
        {
            mend();
        }

        _mend.Clear();
        _stalledUntilNs.Clear();
        foreach (MemberHost member in _cluster.Hosts)
        {
            member.Disk.FreeBytes = 1L << 40;
            member.Disk.NextSyncFails = false;
            member.LogThread.LosesPowerAtSwitch = false;
            member.LogThread.EndStall();
        }
    }

    /// <summary>How long a sync takes.</summary>
    public long SyncTimeNs(MemberHost member, long usualNs) =>
        _stalledUntilNs.TryGetValue(member.Number, out long untilNs) && untilNs > _world.NowNs ? untilNs - _world.NowNs : usualNs;

    /// <summary>True while a member's disk stalls.</summary>
    public bool IsStalled(MemberHost member) => SyncTimeNs(member, 0) > 0;

    /// <summary>One fault of any kind that the plan has.</summary>
    public void InjectAny(MemberHost? victim = null)
    {
        if (_plan.MeanIntervalMs.Count > 0)
        {
            Inject(_random.Pick([.. _plan.MeanIntervalMs.Keys]), victim);
        }
    }

    /// <summary>A process has ended by itself, and the service manager starts it again.</summary>
    public void Stopped(MemberHost member)
    {
        _world.Count("members stopped by themselves");
        int incarnation = member.Incarnation;
        _world.Later(200_000_000 + _world.Random.Exponential(2_000_000_000), () =>
        {
            if (member.State == MemberState.Down && member.Incarnation == incarnation)
            {
                BeforeStart(member);
                member.Start();
            }
        });
    }

    /// <summary>Before a process starts its disk may turn out to be damaged.</summary>
    private void BeforeStart(MemberHost member)
    {
        if (IsOver)
        {
            return;
        }

        foreach (FaultKind kind in new[] { FaultKind.BitRot, FaultKind.LostWrite, FaultKind.MisdirectedWrite })
        {
            if (_plan.Has(kind) && _random.Chance(0.1))
            {
                DamageDisk(member, kind);
            }
        }

        if (_plan.Has(FaultKind.StaleRecord) && _random.Chance(0.1))
        {
            LeaveStaleRecord(member);
        }
    }

    private void Next(FaultKind kind, int intervalMs) =>
        _world.Later(1_000_000 + (_random.Exponential(intervalMs) * 1_000_000), () =>
        {
            if (!IsOver)
            {
                Inject(kind);
                Next(kind, intervalMs);
            }
        });

    private long Duration() => _random.Exponential(_plan.MeanDurationMs) * 1_000_000;

    private Action WayOf(FaultKind kind, MemberHost? victim) => kind switch
    {
        FaultKind.Partition => () => Partition(oneWay: false, victim),
        FaultKind.OneWay => () => Partition(oneWay: true, victim),
        FaultKind.Clog => () => Clog(victim),
        FaultKind.Swizzle => Swizzle,
        FaultKind.SlowLink => SlowLink,
        FaultKind.PowerLoss => () => To(victim, member => Crash(member, power: true)),
        FaultKind.Kill => () => To(victim, member => Crash(member, power: false)),
        FaultKind.Pause => () => To(victim, Pause),
        FaultKind.RollingRestart => RollingRestart,
        FaultKind.Coup => Coup,
        FaultKind.CrashLoop => CrashLoop,
        FaultKind.EarlyTimeout => () => To(victim, CampaignEarly),
        FaultKind.ClockJump => () => To(victim, JumpClock),
        FaultKind.ClockDrift => () => To(victim, ChangeClockRate),
        FaultKind.Wipe => () => To(victim, Wipe),
        FaultKind.BitRot => () => To(victim, member => DamageDisk(member, FaultKind.BitRot)),
        FaultKind.LostWrite => () => To(victim, member => DamageDisk(member, FaultKind.LostWrite)),
        FaultKind.MisdirectedWrite => () => To(victim, member => DamageDisk(member, FaultKind.MisdirectedWrite)),
        FaultKind.StaleRecord => () => To(victim, LeaveStaleRecord),
        FaultKind.PowerLossAtSwitch => () => To(victim, static member => member.LogThread.LosesPowerAtSwitch = true),
        FaultKind.SyncStall => () => To(victim, StallSyncs),
        FaultKind.SyncFailure => () => To(victim, FailSync),
        FaultKind.DiskFull => () => To(victim, FillDisk),
        FaultKind.TotalPowerLoss => CutAllPower,
        _ => _defined[kind],
    };

    /// <summary>Lets something happen to a machine whose process runs, when there is one.</summary>
    private void To(MemberHost? victim, Action<MemberHost> happens)
    {
        List<MemberHost> running = _cluster.Hosts.FindAll(host => host.HasProcess && (victim is null || host == victim));
        if (running.Count > 0)
        {
            happens(_random.Pick(running));
        }
    }

    private void Mend(long afterNs, Action action)
    {
        bool done = false;
        Action once = () =>
        {
            if (!done)
            {
                done = true;
                action();
            }
        };
        _mend.Add(once);
        _world.Later(afterNs, once);
    }
}
