using Veche.Simulation.Members;

namespace Veche.Simulation.Faults;

/// <summary>Breaks things and mends them, each kind of fault at its own pace.</summary>
internal sealed partial class FaultInjector
{
    /// <summary>What is done for each kind of fault.</summary>
    private static readonly Dictionary<FaultKind, Action<FaultInjector>> Ways = new()
    {
        [FaultKind.Partition] = static faults => faults.Partition(oneWay: false),
        [FaultKind.OneWay] = static faults => faults.Partition(oneWay: true),
        [FaultKind.Clog] = static faults => faults.Clog(),
        [FaultKind.Swizzle] = static faults => faults.Swizzle(),
        [FaultKind.SlowLink] = static faults => faults.SlowLink(),
        [FaultKind.PowerLoss] = static faults => faults.ToAnyMember(member => faults.Crash(member, power: true)),
        [FaultKind.Kill] = static faults => faults.ToAnyMember(member => faults.Crash(member, power: false)),
        [FaultKind.Pause] = static faults => faults.ToAnyMember(faults.Pause),
        [FaultKind.RollingRestart] = static faults => faults.RollingRestart(),
        [FaultKind.Coup] = static faults => faults.Coup(),
        [FaultKind.CrashLoop] = static faults => faults.CrashLoop(),
        [FaultKind.EarlyTimeout] = static faults => faults.ToAnyMember(faults.CampaignEarly),
        [FaultKind.ClockJump] = static faults => faults.ToAnyMember(faults.JumpClock),
        [FaultKind.ClockDrift] = static faults => faults.ToAnyMember(faults.ChangeClockRate),
        [FaultKind.Wipe] = static faults => faults.ToAnyMember(faults.Wipe),
        [FaultKind.BitRot] = static faults => faults.ToAnyMember(member => faults.DamageDisk(member, FaultKind.BitRot)),
        [FaultKind.LostWrite] = static faults => faults.ToAnyMember(member => faults.DamageDisk(member, FaultKind.LostWrite)),
        [FaultKind.MisdirectedWrite] = static faults => faults.ToAnyMember(member => faults.DamageDisk(member, FaultKind.MisdirectedWrite)),
        [FaultKind.StaleRecord] = static faults => faults.ToAnyMember(faults.LeaveStaleRecord),
        [FaultKind.PowerLossAtSwitch] = static faults => faults.ToAnyMember(static member => member.LogThread.LosesPowerAtSwitch = true),
        [FaultKind.SyncStall] = static faults => faults.ToAnyMember(faults.StallSyncs),
        [FaultKind.SyncFailure] = static faults => faults.ToAnyMember(faults.FailSync),
        [FaultKind.DiskFull] = static faults => faults.ToAnyMember(faults.FillDisk),
        [FaultKind.StateRot] = static faults => faults.RotState(),
        [FaultKind.Transfer] = static faults => faults._world.Operator.Transfer(),
        [FaultKind.Membership] = static faults => faults._world.Operator.ChangeMembers(),
        [FaultKind.Priorities] = static faults => faults._world.Operator.ChangePriority(),
        [FaultKind.QuorumSizes] = static faults => faults._world.Operator.ChangeQuorumSizes(),
        [FaultKind.Alarm] = static faults => faults._world.Operator.RaiseAlarm(),
        [FaultKind.TotalPowerLoss] = static faults => faults.CutAllPower(),
        [FaultKind.Move] = static faults => faults._world.Operator.Move(),
        [FaultKind.ForceNewCluster] = static faults => faults._world.Operator.ForceNewCluster(),
        [FaultKind.Restore] = static faults => faults._world.Operator.Restore(),
        [FaultKind.Auth] = static faults => faults._world.Operator.ChangeAuth(),
    };

    private readonly World _world;
    private readonly SimulationRandom _random;
    private readonly Dictionary<int, long> _stalledUntilNs = [];
    private readonly List<Action> _mend = [];

    public FaultInjector(World world, SimulationRandom random)
    {
        _world = world;
        _random = random;
    }

    /// <summary>Everything that happens from now on is permanent: nothing new breaks and nothing mends.</summary>
    public bool IsOver { get; private set; }

    public void Begin()
    {
        foreach ((FaultKind kind, int intervalMs) in _world.Plan.Faults.MeanIntervalMs)
        {
            Next(kind, intervalMs);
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
        foreach (Member member in _world.Members)
        {
            member.Disk.FreeBytes = 1L << 40;
            member.Disk.NextSyncFails = false;
            member.LogThread.LosesPowerAtSwitch = false;
            member.LogThread.EndStall();
        }
    }

    /// <summary>How long a sync takes.</summary>
    public long SyncTimeNs(Member member, long usualNs) =>
        _stalledUntilNs.TryGetValue(member.Number, out long untilNs) && untilNs > _world.NowNs ? untilNs - _world.NowNs : usualNs;

    /// <summary>True while a member's disk stalls.</summary>
    public bool IsStalled(Member member) => SyncTimeNs(member, 0) > 0;

    /// <summary>Before a process starts its disk may turn out to be damaged.</summary>
    public void BeforeStart(Member member)
    {
        if (IsOver)
        {
            return;
        }

        foreach (FaultKind kind in new[] { FaultKind.BitRot, FaultKind.LostWrite, FaultKind.MisdirectedWrite })
        {
            if (_world.Plan.Faults.Has(kind) && _random.Chance(0.1))
            {
                DamageDisk(member, kind);
            }
        }

        if (_world.Plan.Faults.Has(FaultKind.StaleRecord) && _random.Chance(0.1))
        {
            LeaveStaleRecord(member);
        }
    }

    private void Next(FaultKind kind, int intervalMs) =>
        _world.Later(1_000_000 + (_random.Exponential(intervalMs) * 1_000_000), () =>
        {
            if (!IsOver)
            {
                Ways[kind](this);
                Next(kind, intervalMs);
            }
        });

    private long Duration() => _random.Exponential(_world.Plan.Faults.MeanDurationMs) * 1_000_000;

    /// <summary>A running member, or null when there is none.</summary>
    private Member? AnyMember()
    {
        List<Member> running = [.. _world.Members.Where(static member => member.IsRunning)];
        return running.Count == 0 ? null : _random.Pick(running);
    }

    /// <summary>Lets something happen to a running member, when there is one.</summary>
    private void ToAnyMember(Action<Member> happens)
    {
        if (AnyMember() is { } member)
        {
            happens(member);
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
