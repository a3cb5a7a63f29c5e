using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Gray;

/// <summary>A cluster with the default timeouts, whose faults never end. It is judged by the service that it gives: see docs/simulation.md#gray-failures.</summary>
internal sealed class GrayScenario : Scenario
{
    public const string Name = "gray";

    /// <summary>Also the election timeout.</summary>
    public const long Second = 1_000_000_000;

    /// <summary>For each sick member, since one may succeed the other as the leader.</summary>
    private const long SettleNs = 8 * Second;

    /// <summary>A call may take so many of the healthy members' round trips and syncs, and an election timeout.</summary>
    private const int MaxSteps = 10;

    /// <summary>The same across a failover: the first attempt, the election and the second attempt.</summary>
    private const int FailoverSteps = 20;

    private readonly SimulatedCluster _cluster;
    private readonly CallJudge _calls;

    private GrayScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0x62A7_FA11, plan.Nodes, trace)
    {
        _cluster = new SimulatedCluster(this, plan.Member, FaultPlan.None) { HasConnections = true };
        Configuration founders = Configuration.Of(Enumerable.Range(0, plan.Nodes).Select(SimulatedCluster.IdOf));
        Members = [.. founders.Voters.Select(_ => _cluster.Add(StoreScenario.FirstClusterId, founders, host => new GrayMember(this, host)))];
        Healthy = [.. Members];
        Leases = new LeaseJudge(this);
        _calls = new CallJudge(this);
    }

    public List<GrayMember> Members { get; }

    public List<GrayMember> Healthy { get; }

    public LeaseJudge Leases { get; }

    /// <summary>What has been done to the cluster, for the text of a violation.</summary>
    public List<string> Faults { get; } = [];

    /// <summary>One round trip and one sync of healthy members.</summary>
    private long StepNs => ((2 * (Plan.Network.MinDelayUs + Plan.Network.MeanDelayUs)) + Plan.Member.SyncUs) * 1000;

    private long Term => Healthy.Max(static member => member.Core.Term);

    public static SimulationPlan Shape(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([3, 5]),
        Witnesses = 0,
        FaultsMs = 10_000,
        Faults = FaultPlan.None,
        Buggified = [],
        Network = new NetworkPlan { MinDelayUs = random.Pick([100, 100, 3000, 30_000]), WireFormat = 0.05 },
        Member = new MemberPlan
        {
            SyncUs = random.Pick([300, 2000, 10_000]),
            SegmentBytes = 64 << 10,
            RequestTimeoutMs = 7000,
            StallBoundMs = 4000,
            LeaseClockDriftBoundMs = random.Chance(0.3) ? 100 : null,
        },
    };

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new GrayScenario(plan, trace);
        return world.ResultOf(world.Run);
    }

    public ViolationException Violated(string property, string detail) =>
        new(property, $"{detail}; {Members.Count} voters, leader {_cluster.Leader?.Id}; {string.Join("; ", Faults)}");

    private void Run()
    {
        Hosts.ForEach(static host => host.Start());
        SetUp(new Command { Put = CallJudge.Put("first") });
        if (Random.Chance(0.5))
        {
            SetUp(new Command { Auth = new() { UserAdd = new AuthUserAddRequest { Name = "root", Options = new() { NoPassword = true } } } });
            SetUp(new Command { Auth = new() { UserGrantRole = new AuthUserGrantRoleRequest { User = "root", Role = "root" } } });
            SetUp(new Command { Auth = new() { Enable = new AuthEnableRequest() } });
            Faults.Add("with users");
            Pass(Second);
        }

        switch (Random.Below(14))
        {
            case 0:
                ChangeLeaders();
                break;
            case 1 or 2:
                SlowAllDown();
                break;
            case 10 or 11:
                LoseLeader();
                break;
            case 12:
                MisleadMinority();
                break;
            case 13:
                LosePacketsEverywhere();
                break;
            default:
                SickenMinority();
                break;
        }
    }

    private void SetUp(Command command)
    {
        bool isDone = false;
        Recovers(() => _cluster.Leader is not null);
        Members[0].Write(command, () => isDone = true);
        if (!Recovers(() => isDone))
        {
            throw Violated("a healthy cluster takes no write", command.ToString());
        }
    }

    private void SickenMinority()
    {
        List<GrayMember> sick = [];
        for (int left = Math.Min(Random.Between(1, Members.Count / 2), (Members.Count - 1) / 2); left > 0; left--)
        {
            sick.Add((Random.Chance(0.7) ? Healthy.Find(static member => member.Host.Leads) : null) ?? Random.Pick(Healthy));
            Healthy.Remove(sick[^1]);
        }

        // With two sick members, two leaders in a row may fail.
        Healthy.ForEach(member => Leases.Hold(member, ttlSeconds: 5 * Math.Max(1, sick.Count)));
        _calls.Begin();
        Pass(Random.Between(Second, 3 * Second));
        new Sickness(this).Infect(sick);
        Pass(SettleNs * sick.Count);
        Healthy.ForEach(member => Leases.Hold(member, ttlSeconds: Counts.ContainsKey(Sickness.Lossy) ? 5 : 3));
        Leases.Abandon(ttlSeconds: 2, endsWithinNs: 8 * Second);
        _calls.BoundNs = (MaxSteps * StepNs) + Second;
        Pass(Plan.FaultsMs * 1_000_000L);
    }

    private void SlowAllDown()
    {
        // No answer comes after the request timeout, so the operator has raised it.
        Hosts.ForEach(static host => host.Plan = host.Plan with { RequestTimeoutMs = 120_000 });
        _calls.Begin();
        Pass(Second);
        long stepNs = StepNs + new Sickness(this).SlowAllDown();
        _calls.IntervalNs = Math.Max(_calls.IntervalNs, stepNs / 4);
        Pass(SettleNs + (4 * MaxSteps * stepNs));
        long term = Term;
        _calls.BoundNs = (MaxSteps * stepNs) + Second;
        Leases.Hold(Random.Pick(Healthy), ttlSeconds: 5 + (MaxSteps * stepNs / Second));
        Pass((Plan.FaultsMs * 1_000_000L) + (MaxSteps * stepNs));
        if (Term != term)
        {
            throw Violated("the leadership wanders among members that are slow alike", $"from term {term} to {Term}");
        }
    }

    /// <summary>No call at another member fails, not even one that the leader had.</summary>
    private void LoseLeader()
    {
        GrayMember leader = Healthy.Find(static member => member.Host.Leads)!;
        Healthy.Remove(leader);
        leader.IsInterrupted = true;
        bool isKilled = Random.Chance(0.6);
        Faults.Add(isKilled ? "the leader is killed" : "the leader is frozen");
        Count("leaders lost under load");
        Pass(2 * Second);
        Healthy.ForEach(member => Leases.Hold(member, ttlSeconds: 3));
        _calls.IntervalNs = 5_000_000;
        _calls.BoundNs = (FailoverSteps * StepNs) + (Second / 10) + (isKilled && Plan.Member.LeaseClockDriftBoundMs is null ? 0 : Second);
        _calls.Begin();
        Later(Random.Below(Second / 2), isKilled ? leader.Host.Kill : leader.Host.Pause);
        Pass(Second);
        _calls.IntervalNs = 100_000_000;
        Pass(5 * Second);
    }

    /// <summary>The followers take turns in being cut from the leader by a firewall, so a quorum always hears it.</summary>
    private void MisleadMinority()
    {
        MemberHost leader = _cluster.Leader!;
        long term = Term;
        Faults.Add("flapping links");
        Pass(2 * Second);
        _calls.BoundNs = (MaxSteps * StepNs) + Second;
        _calls.Begin();
        for (int turn = 0; turn < 20; turn++)
        {
            List<MemberHost> misled = Hosts.FindAll(host => host != leader);
            Random.Shuffle(misled);
            misled[..((Hosts.Count - 1) / 2)].ForEach(host => Delivery.Reject(leader, host));
            Pass(Random.Between(Second / 5, Second / 2));
        }

        if (Term != term)
        {
            throw Violated("a leader that a quorum hears was deposed", $"from term {term} to {Term}");
        }
    }

    /// <summary>The first losses may happen to be the leader's, and a long stall may cost it its quorum. No member is better in the long run.</summary>
    private void LosePacketsEverywhere()
    {
        double loss = Random.Between(5, 50) / 1000.0;
        Faults.Add($"all links lose {loss:P1}");
        Members.ForEach(from => Members.ForEach(to => Network.Between(from.Number, to.Number).PacketLoss = loss));
        _calls.IntervalNs = Second / 2;
        _calls.Begin();
        Pass(SettleNs);
        long term = Term;
        Pass(30 * Second);
        Count("elections while all links lose packets", Term - term);
        if (Term > term + 2)
        {
            throw Violated("the leadership wanders among members that are slow alike", $"from term {term} to {Term}");
        }
    }

    private void ChangeLeaders()
    {
        long termNs = Random.Between(Second / 2, 8 * Second);
        long ttlSeconds = Random.Between(2, 30);
        long endsWithinNs = (5 * ttlSeconds * Second) + (5 * termNs) + SettleNs;
        Faults.Add($"a new leader every {termNs / 1e9:F1} s");
        Leases.Abandon(ttlSeconds, endsWithinNs);
        Healthy.ForEach(member => Leases.Hold(member, ttlSeconds: 5));
        Pass(Second);
        while (Leases.AwaitsAnEnd)
        {
            _cluster.Leader?.Step(new ReplicaInput.Transfer(0, MemberId.None));
            Pass(termNs);
        }

        Count("leases that ended under changing leaders");
    }

    private void Pass(long durationNs) => RunUntil(NowNs + durationNs);
}
