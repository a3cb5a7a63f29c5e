using Veche.Lab.Comparing;
using Veche.Lab.Scripts;

namespace Veche.Lab.Assessing;

/// <summary>A kind of failure as an operator would name it. Together they have all faults of the <see cref="Search"/>.</summary>
/// <param name="Name">For programs.</param>
/// <param name="Text">For people.</param>
/// <param name="Data">The least important data that have to survive it.</param>
/// <param name="Faults">Its faults, in the order in which they run.</param>
internal sealed record Failure(string Name, string Text, DataKind Data, string[] Faults)
{
    public const string Dies = "dies";

    public static readonly DataKind Critical = DataKind.All[0], Normal = DataKind.All[1], Disposable = DataKind.All[2];

    private const string FollowerDown = "follower-down";

    /// <summary>Stands for the lessons and incidents of its kind of data.</summary>
    private const string Lessons = "lessons";

    private static readonly ulong[] Seeds = [.. Enumerable.Range(1, Search.DefaultLastSeed).Select(static seed => (ulong)seed)];

    /// <summary>The likeliest first. That order is a judgement, not a measurement.</summary>
    public static IReadOnlyList<Failure> All { get; } =
    [
        new("slow", "links or disks are slow", Disposable, ["slow", "none", Lessons]),
        new("crash", "the leader's process crashes or hangs", Normal, ["crash", "pause"]),
        new(FollowerDown, "a follower is down", Normal, [FollowerDown]),
        new(Dies, "the leader's machine dies", Normal, ["dies", "dies-after-ack", "reboot-after-ack"]) { CutsPower = true },
        new("cut", "the leader is cut off", Normal, ["cut"]),
        new("skew", "a clock is wrong", Normal, ["skew"]),
        new("splits", "the network splits in any way", Normal, [Sweep.Splits]),
        new("sequence", "one fault follows another", Normal, ["restarts", "crashes", "flapping", Lessons, Sweep.OneMachine]) { CutsPower = true },
        new("site", "a data centre fails", Normal, ["site", "site-cut"]) { CutsPower = true },
        new("dark", "all machines lose power", Critical, ["dark", "dark-after-ack", "rolling"]) { CutsPower = true },
        new("combined", "several machines fail at once", Critical, ["storm", "empty-disk", "combined", Lessons]) { CutsPower = true },
    ];

    /// <summary>It matters whether a write was synced.</summary>
    public bool CutsPower { get; init; }

    public bool MattersFor(DataKind data) => DataKind.All.SkipWhile(kind => kind != data).Contains(Data);

    public string TextFor(ComparedSystem setup) => setup.System.HasLeader && setup.Topology.Servers > 1
        ? Text
        : Text.Replace("the leader", "a server", StringComparison.Ordinal).Replace("a follower", "a server", StringComparison.Ordinal);

    /// <summary>Its runs, with the set-up's own timeouts only. There are none if it cannot happen to these servers.</summary>
    public IEnumerable<Experiment> Experiments(ComparedSystem setup)
    {
        if (Name == "cut" && setup.Topology.Servers == 1)
        {
            return [];
        }

        if (Name == FollowerDown)
        {
            int servers = setup.Topology.Servers;
            return from follower in Enumerable.Range(1, servers - 1)
                   let steps = (string[])[$"at 15s power-off follower{follower}", "after 60s start it"]
                   select setup.Under("none", 1) with { Script = ScriptReader.ReadSteps(steps, setup.System.ProcessNames(servers), servers) };
        }

        return from planned in Search.Plan(setup, Seeds)
               let place = Array.IndexOf(Faults, All.Any(failure => failure.Faults.Contains(planned.Fault)) ? planned.Fault : Lessons)
               where planned.Data == Data && place >= 0
               orderby place
               from experiment in planned.Experiments
               where experiment.Settings == setup.Settings
               select experiment;
    }
}
