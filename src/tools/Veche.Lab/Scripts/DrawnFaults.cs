using System.Globalization;
using Veche.Simulation;

namespace Veche.Lab.Scripts;

/// <summary>Scripts that are drawn from a seed before the run, so that every system meets the same faults at the same moments.</summary>
internal static class DrawnFaults
{
    private const long Second = 1_000_000_000;
    private const long Millisecond = 1_000_000;

    /// <summary>By then every system has begun to serve.</summary>
    private const long EarliestNs = 10 * Second;

    /// <summary>The fault falls anywhere in this span, which is the longest period of any system here: Patroni's loop and Cassandra's sync.</summary>
    private const long SpreadMs = 10_000;

    /// <summary>How long a fault lasts: longer than any official failure detection in the laboratory.</summary>
    private const long LastsNs = 60 * Second;

    /// <summary>
    /// Before a fault that is aimed at an acknowledgement, links or disks take so much longer. What an answer did not wait for is then certainly not done when
    /// the fault comes, where a healthy disk would leave a window of a millisecond. It is below every failure detector's timeout.
    /// </summary>
    private const long WindowNs = 100 * Millisecond;

    private static readonly Moment Acknowledged = new Moment.Acknowledged();

    private static readonly Target LeadersDataCentre = new("dc@leader");

    public static IReadOnlyList<KeyValuePair<string, string>> All { get; } =
    [
        new("none", "nothing fails"),
        new("slow", "some links and a disk are slow, by up to 400 ms"),
        new("dies", "the leader's links lag by up to 50 ms, then its machine loses power for a minute or, with about every second seed, is lost with its disk"),
        new("crash", "the leader's process is killed, and restarted after up to 20 s"),
        new("pause", "the leader's process is suspended for up to a minute"),
        new("cut", "a partition: the leader is cut off for a minute, with the clients beside it"),
        new("skew", "one server's clock is off by up to 5 s"),
        new("flapping", "for a minute, short partitions and slow links alternate with power losses of one and the same machine"),
        new("storm", "for a minute one short fault follows another: a power loss, a partition, a slow link"),
        new("rolling", "links are slow, and one server after another loses power for half a second, a second apart"),
        new("crashes", "for a minute one short fault follows another: a crash of a process, a partition, a slow link"),
        new("restarts", "links are slow, and one server's process after another is killed for half a second, a second apart"),
        new("dark", "a total power loss: all machines go down at once, and start again after some seconds"),
        new("combined", "several faults overlap, and in the end the leader's disk may be lost"),
        new("dies-after-ack", "links are slow, and a server is lost with its disk at the moment when it has acknowledged a write"),
        new("reboot-after-ack", "disks and some links are slow; a server loses power when it has acknowledged a write, and starts again at once"),
        new("dark-after-ack", "disks are slow, and all machines lose power at the moment when a write is acknowledged"),
        new("empty-disk", "a minority misses a second of writes; then the leader returns with an empty disk, and for a minute reaches only that minority"),
        new("site", "as dies, for the leader's whole data centre"),
        new("site-cut", "the leader's data centre is cut off for a minute"),
    ];

    /// <exception cref="LabException">There is no such fault.</exception>
    public static Script Draw(string fault, ulong seed, int servers)
    {
        var random = new SimulationRandom(seed ^ 0x5C21_97F3_0B4D_E8A6);
        long faultNs = EarliestNs + (random.Below(SpreadMs) * Millisecond);

        // A machine that fails is often slow before: what it has not sent yet goes with it.
        long lagNs = random.Between(0L, 50) * Millisecond;
        bool comesBack = random.Chance(0.5);
        long darkNs = random.Between(2L, 10) * Second;
        (Moment at, Moment end) = (new Moment.At(faultNs), new Moment.At(faultNs + LastsNs));
        IReadOnlyList<(Moment, Step)> steps = fault switch
        {
            "none" => [(new Moment.At(EarliestNs + LastsNs), new Step.Heal())],
            "slow" => Slow(random, at, servers),
            "dies" => Dies(Target.Leader),
            "site" => Dies(LeadersDataCentre),
            "crash" => [(at, new Step.Kill(Target.Leader)), (After(random, 20_000), new Step.Start(Target.It)), (end, new Step.Heal())],
            "pause" => [(at, new Step.Pause(Target.Leader)), (After(random, 60_000), new Step.Resume(Target.It))],
            "cut" => [(at, CutOff(Target.Leader)), (end, new Step.Heal())],
            "site-cut" => [(at, CutOff(LeadersDataCentre)), (end, new Step.Heal())],
            "skew" => [(at, new Step.ShiftClock(Any(random, servers), random.Between(-5000L, 5000) * Millisecond)), (After(random, 20_000), new Step.Heal())],
            "flapping" => Storm(random, servers, onlyPoweredOff: Any(random, servers)),
            "storm" => Storm(random, servers),
            "rolling" => Rolling(at, servers),
            "crashes" => WithoutPowerLoss(Storm(random, servers)),
            "restarts" => WithoutPowerLoss(Rolling(at, servers)),
            "dark" => [(at, new Step.PowerOff(Target.Everything)), (new Moment.After(darkNs), new Step.Start(Target.Everything)), (end, new Step.Heal())],
            "combined" => Combined(random, at, servers),
            "dies-after-ack" => DiesAfterAcknowledgement(at),
            "reboot-after-ack" => RebootAfterAcknowledgement(at, servers),
            "dark-after-ack" => DarkAfterAcknowledgement(at, darkNs),
            "empty-disk" => EmptyDisk(at, servers),
            _ => throw new LabException(
                $"there is no fault '{fault}'; there are {string.Join(", ", All.Select(static known => known.Key))}, and the names of lessons and incidents"),
        };
        long? paceNs = fault is "skew" or "rolling" or "restarts" or "combined" ? 150 * Millisecond : null;
        return new Script { Name = fault, Steps = steps, IsBuiltIn = true, PaceNs = paceNs };

        (Moment, Step)[] Dies(Target whom) =>
        [
            (new Moment.At(faultNs - Second), new Step.SlowLinks(whom, Target.Others, lagNs)),
            (at, comesBack ? new Step.PowerOff(whom) : new Step.LoseDisk(whom)),
            (end, comesBack ? new Step.Start(Target.It) : new Step.Heal()),
        ];
    }

    /// <summary>The operating system keeps what a killed process has written and not synced.</summary>
    private static (Moment, Step)[] WithoutPowerLoss(List<(Moment When, Step What)> steps) =>
        [.. steps.Select(static step => (step.When, step.What is Step.PowerOff off ? new Step.Kill(off.Whom) : step.What))];

    private static (Moment, Step) SlowOneWay(Target from, Target to, long byNs) => (Moment.Then, new Step.SlowLinks(from, to, byNs, IsOneWay: true));

    private static Step.Cut CutOff(Target whom) => new(whom, Target.Others, IsOneWay: false);

    private static Moment.After After(SimulationRandom random, long maxMs) => new(random.Below(maxMs) * Millisecond);

    private static Target Any(SimulationRandom random, int servers) => new(random.Between(1, servers).ToString(CultureInfo.InvariantCulture));

    private static Target Follower(int number) => new(string.Create(CultureInfo.InvariantCulture, $"follower{number}"));

    private static Target LeaderOrAny(SimulationRandom random, int servers) => random.Chance(0.5) ? Target.Leader : Any(random, servers);

    /// <summary>Loses a write that was acknowledged before another server had it.</summary>
    private static (Moment, Step)[] DiesAfterAcknowledgement(Moment at) =>
    [
        (at, new Step.SlowLinks(Target.All, Target.All, WindowNs)),
        (Acknowledged, new Step.LoseDisk(Target.It)),
        (Moment.Then, new Step.Heal()),
        (new Moment.After(LastsNs), new Step.Heal()),
    ];

    /// <summary>Loses a write that a majority had in memory only: the server that forgot it makes a majority with those that never had it.</summary>
    private static (Moment, Step)[] RebootAfterAcknowledgement(Moment at, int servers) =>
    [
        (at, new Step.SlowDisk(Target.All, WindowNs)),
        .. Enumerable.Range((servers / 2) + 1, (servers - 1) / 2).Select(static late => SlowOneWay(Target.Leader, Follower(late), 3 * WindowNs)),
        (Acknowledged, new Step.PowerOff(Target.It)),

        // The followers that have the write stay up, but are too slow to win the election.
        .. Enumerable.Range(1, servers / 2).Select(static early => SlowOneWay(Follower(early), Target.Others, 2 * Second)),
        (new Moment.After(4 * WindowNs), new Step.Start(Target.It)),
        (new Moment.After(10 * Second), new Step.Heal()),
    ];

    /// <summary>Loses a write that was acknowledged before any disk had it.</summary>
    private static (Moment, Step)[] DarkAfterAcknowledgement(Moment at, long darkNs) =>
    [
        (at, new Step.SlowDisk(Target.All, WindowNs)),
        (Acknowledged, new Step.PowerOff(Target.Everything)),
        (Moment.Then, new Step.Heal()),
        (new Moment.After(darkNs), new Step.Start(Target.Everything)),
    ];

    /// <summary>Loses a write that a majority had on disk, if a server that has lost its disk may vote.</summary>
    private static (Moment, Step)[] EmptyDisk(Moment at, int servers) =>
    [
        (at, new Step.Heal()),
        .. Enumerable.Range((servers / 2) + 1, (servers - 1) / 2).Select(static late => (Moment.Then, (Step)CutOff(Follower(late)))),
        (new Moment.After(Second), new Step.Heal()),
        .. Enumerable.Range(1, servers / 2).Select(static early => (Moment.Then, (Step)CutOff(Follower(early)))),
        (Moment.Then, new Step.LoseDisk(Target.Leader)),
        (new Moment.After(WindowNs), new Step.Start(Target.It)),
        (new Moment.After(LastsNs), new Step.Heal()),
    ];

    /// <summary>Three short phases, each with a slow link and perhaps a slow disk. No delay reaches a failure detector's timeout.</summary>
    private static List<(Moment, Step)> Slow(SimulationRandom random, Moment at, int servers)
    {
        List<(Moment, Step)> steps = [(at, new Step.Heal())];
        for (int phase = 0; phase < 3; phase++)
        {
            Target follower = Follower(random.Between(1, Math.Max(1, servers - 1)));
            Target far = phase == 2 ? Target.Others : follower;
            steps.Add((Moment.Then, new Step.SlowLinks(Target.Leader, far, random.Between(100L, 400) * Millisecond, IsOneWay: random.Chance(0.3))));
            steps.Add((Moment.Then, new Step.SlowDisk(Any(random, servers), phase == 1 ? random.Below(200L) * Millisecond : 0)));
            steps.Add((new Moment.After(2 * Second), new Step.Heal()));
        }

        return steps;
    }

    /// <summary>Each fault ends before the next begins, but delayed messages arrive in the middle of it.</summary>
    private static List<(Moment, Step)> Storm(SimulationRandom random, int servers, Target? onlyPoweredOff = null)
    {
        List<(Moment, Step)> steps = [(new Moment.At(EarliestNs), new Step.Heal())];
        for (long timeNs = 0; timeNs < LastsNs;)
        {
            Target whom = LeaderOrAny(random, servers);
            long lateNs = random.Exponential(300L) * Millisecond;
            var lasts = new Moment.After((200 + random.Exponential(1500L)) * Millisecond);
            long restNs = random.Exponential(1000L) * Millisecond;
            int kind = random.Below(4);
            whom = kind < 2 ? whom : onlyPoweredOff ?? whom;
            steps.Add((new Moment.After(restNs), new Step.SlowLinks(whom, Target.Others, lateNs)));
            steps.Add((lasts, kind < 2 ? new Step.Cut(whom, Target.Others, IsOneWay: kind == 1) : new Step.PowerOff(whom)));
            steps.Add((lasts, kind < 2 ? new Step.Heal() : new Step.Start(Target.It)));
            timeNs += restNs + (2 * lasts.DelayNs);
        }

        return steps;
    }

    /// <summary>The worst storm, which few seeds draw: no two servers are down at once, but each fails before the last has caught up.</summary>
    private static List<(Moment, Step)> Rolling(Moment at, int servers)
    {
        var half = new Moment.After(Second / 2);
        List<(Moment, Step)> steps = [(at, new Step.SlowLinks(Target.Everything, Target.Everything, 4 * WindowNs))];
        for (int server = 1; server <= servers; server++)
        {
            steps.Add((half, new Step.PowerOff(new Target(server.ToString(CultureInfo.InvariantCulture)))));
            steps.Add((half, new Step.Start(Target.It)));
        }

        return steps;
    }

    /// <summary>Faults that overlap, with gaps both shorter and longer than the failure detectors' timeouts. At most one disk is lost.</summary>
    private static List<(Moment, Step)> Combined(SimulationRandom random, Moment at, int servers)
    {
        List<(Moment, Step)> steps = [(at, CutOff(Any(random, servers)))];
        for (int left = random.Between(2, 5); left > 0; left--)
        {
            Target whom = LeaderOrAny(random, servers);
            steps.Add((Gap(), random.Pick<Step>(
                [CutOff(whom), new Step.PowerOff(whom), new Step.Kill(whom), new Step.Pause(whom), new Step.Heal(), new Step.Start(Target.Everything)])));
        }

        steps.Add((Gap(), servers >= 3 && random.Chance(0.5) ? new Step.LoseDisk(Target.Leader) : new Step.PowerOff(Target.Leader)));
        steps.Add((Moment.Then, new Step.Heal()));
        steps.Add((After(random, 45_000), new Step.Heal()));
        return steps;

        Moment Gap() => After(random, random.Pick([100L, 3000, 15_000, 40_000]));
    }
}
