using System.Globalization;
using Veche.Lab.Clients;
using Veche.Lab.Worlds;
using Veche.Simulation.Faults;

namespace Veche.Lab.Scripts;

/// <summary>Something that a script does.</summary>
internal abstract record Step
{
    /// <summary>True for what takes something away from the system, and not only slows it.</summary>
    public virtual bool IsFault => this is Cut or Kill or PowerOff or LoseDisk or Pause;

    /// <summary>Does it, and says in words what was done.</summary>
    public abstract string Do(ScriptRun run);

    /// <summary>Why it would do nothing now; null when it can run.</summary>
    public string? WhyNot(ScriptRun run) => this switch
    {
        Cut cut => WhyNoLink(run, cut.From, cut.To),
        SlowLinks slow => WhyNoLink(run, slow.Some, slow.Others),
        Kill kill => WhyNoTarget(run, kill.Whom) ?? WhenAll(run, kill.Whom, static process => process.State == ProcessState.Down, "not running"),
        Pause pause => WhyNoTarget(run, pause.Whom) ?? WhenAll(run, pause.Whom, static process => process.State != ProcessState.Running, "not running"),
        PowerOff off => WhyNoTarget(run, off.Whom) ?? WhenAll(run, off.Whom, static process => !process.Site.HasPower, "without power already"),
        Resume resume => WhyNoTarget(run, resume.Whom) ?? WhenAll(run, resume.Whom, static process => process.State != ProcessState.Paused, "not paused"),
        LoseDisk lose => WhyNoTarget(run, lose.Whom),
        Start start => WhyNoTarget(run, start.Whom),
        SlowDisk slow => WhyNoTarget(run, slow.Whom),
        ShiftClock shift => WhyNoTarget(run, shift.Whom),
        Ask ask => WhyNoTarget(run, ask.Through) ?? WhenAll(run, ask.Through, process => !run.World.Doors.Contains(process.Address), "no database server"),
        _ => null,
    };

    /// <summary>Names of some processes, for a person.</summary>
    public static string Names(IEnumerable<Process> processes) => string.Join(", ", processes.Select(static process => process.Name));

    private static string? WhyNoTarget(ScriptRun run, Target whom) => whom.In(run).Count > 0 ? null : $"'{whom.Text}' names no process at this moment";

    private static string? WhenAll(ScriptRun run, Target whom, Func<Process, bool> holds, string what)
    {
        IReadOnlyList<Process> processes = whom.In(run);
        if (!processes.All(holds))
        {
            return null;
        }

        // A later step still means them by 'it'.
        run.It = processes;
        return $"{Names(processes)}: {what}";
    }

    private static string? WhyNoLink(ScriptRun run, Target some, Target others)
    {
        run.Named = some.SitesIn(run);
        return WhyNoTarget(run, some) ?? WhyNoTarget(run, others)
            ?? (run.Named.Union(others.SitesIn(run)).Count() < 2 ? "both ends are on the same machine" : null);
    }

    /// <summary>For steps that do the same to each of their targets.</summary>
    private static string Each(ScriptRun run, Target whom, string what, Action<Process> act)
    {
        IReadOnlyList<Process> processes = whom.In(run);
        run.It = processes;
        foreach (Process process in processes)
        {
            act(process);
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Names(processes)}: {what}");
    }

    public sealed record Cut(Target From, Target To, bool IsOneWay) : Step
    {
        public override string Do(ScriptRun run)
        {
            run.Named = From.SitesIn(run);
            run.It = From.In(run);
            IReadOnlyList<int> others = To.SitesIn(run);
            run.World.Network.Cut(run.Named, others);
            if (!IsOneWay)
            {
                run.World.Network.Cut(others, run.Named);
            }

            string text = $"the network is cut: {Names(run.It)} {(IsOneWay ? "cannot reach" : "from")} {Names(To.In(run))}";
            run.BeginBand(IsOneWay ? FaultKind.OneWay : FaultKind.Partition, run.It, To.In(run), text);
            return text;
        }
    }

    public sealed record Heal : Step
    {
        public override string Do(ScriptRun run)
        {
            run.World.Network.Heal();
            run.EndBands();
            foreach (Site site in run.World.Sites)
            {
                site.ExtraSyncNs = 0;
            }

            foreach (Process process in run.World.Processes)
            {
                process.EndSlowSync();
            }

            return "network and disks are healthy again";
        }
    }

    public sealed record Kill(Target Whom) : Step
    {
        public override string Do(ScriptRun run) => Each(run, Whom, "the process is killed", run.World.Kill);
    }

    public sealed record PowerOff(Target Whom) : Step
    {
        public override string Do(ScriptRun run) => Each(run, Whom, "the machine loses power", process => run.World.PowerOff(process.Site));
    }

    public sealed record LoseDisk(Target Whom) : Step
    {
        public override string Do(ScriptRun run) => Each(run, Whom, "the machine is lost with its disk", process =>
        {
            foreach (Process there in run.World.Processes.Where(there => there.Site == process.Site))
            {
                there.Journal.Clear();
                run.World.Copies.Forget(there, "the disk is lost and the power is gone");
            }

            run.World.PowerOff(process.Site);
            run.Lost.Add(process.Site.Number);
        });
    }

    /// <summary>Starts machines with all their processes.</summary>
    public sealed record Start(Target Whom) : Step
    {
        public override string Do(ScriptRun run) => Each(run, Whom, "starts", process =>
        {
            run.Start(process.Site);
            if (process.StartError is { } error)
            {
                run.Warn($"{process.Name} stays out of the cluster: {error}");
            }
        });
    }

    public sealed record Pause(Target Whom) : Step
    {
        public override string Do(ScriptRun run) => Each(run, Whom, "the process is paused", static process => process.Pause());
    }

    public sealed record Resume(Target Whom) : Step
    {
        public override string Do(ScriptRun run) => Each(run, Whom, "the process is resumed", static process => process.Resume());
    }

    public sealed record SlowLinks(Target Some, Target Others, long ExtraNs, bool IsOneWay = false) : Step
    {
        public override string Do(ScriptRun run)
        {
            run.Named = Some.SitesIn(run);
            run.World.Network.SlowLinks(run.Named, Others.SitesIn(run), ExtraNs, IsOneWay);
            string ends = IsOneWay ? $"from {Names(Some.In(run))} to" : $"between {Names(Some.In(run))} and";
            string text = string.Create(CultureInfo.InvariantCulture, $"messages {ends} {Names(Others.In(run))} take {ExtraNs / 1e6:0.#} ms more");
            run.BeginBand(FaultKind.SlowLink, Some.In(run), Others.In(run), text);
            return text;
        }
    }

    public sealed record SlowDisk(Target Whom, long ExtraNs) : Step
    {
        public override string Do(ScriptRun run) =>
            Each(run, Whom, string.Create(CultureInfo.InvariantCulture, $"each sync of the disk takes {ExtraNs / 1e6:0.#} ms more"), process =>
                process.Site.ExtraSyncNs = ExtraNs);
    }

    public sealed record ShiftClock(Target Whom, long ByNs) : Step
    {
        public override string Do(ScriptRun run) =>
            Each(run, Whom, string.Create(CultureInfo.InvariantCulture, $"the clock is set by {ByNs / 1e9:+0.###;-0.###} s"), process =>
                process.Site.ClockOffsetNs += ByNs);
    }

    /// <summary>A client's own question, to one server.</summary>
    public sealed record Ask(RequestKind Kind, string Key, string Value, Target Through, IReadOnlyList<KeyValuePair<string, string>> With) : Step
    {
        /// <summary>For a compare-and-set, the value that has to be there.</summary>
        public string? Expected { get; init; }

        public override string Do(ScriptRun run)
        {
            Process server = Through.In(run).First(process => run.World.Doors.Contains(process.Address));
            string question = Kind switch
            {
                RequestKind.Write => $"write {Key} = {Value}",
                RequestKind.CompareAndSet => $"change {Key} from {Expected ?? "nothing"} to {Value}",
                _ => $"read {Key}"
            };
            string with = With.Count == 0 ? string.Empty : $" with {string.Join(' ', With.Select(static pair => $"{pair.Key}={pair.Value}"))}";
            run.Ask(server, this, question);
            return $"a client asks {server.Name} to {question}{with}";
        }
    }
}
