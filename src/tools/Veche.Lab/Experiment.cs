using System.Globalization;
using Veche.Lab.Clients;
using Veche.Lab.Scripts;
using Veche.Lab.Settings;
using Veche.Lab.Systems;
using Veche.Lab.Verdicts;
using Veche.Lab.Worlds;
using Veche.Simulation.Tracing;

namespace Veche.Lab;

/// <summary>One run of a system under a script, from one seed: everything is repaired in the end, and then it is asked for all that it has.</summary>
internal sealed record Experiment
{
    /// <summary>The default of <see cref="RoundTripMs"/>: two regions of one continent.</summary>
    public const int DefaultRoundTripMs = 30;

    private const long Second = 1_000_000_000;

    /// <summary>Clients go on for so long after the repair ...</summary>
    private const long AfterwardsNs = 10 * Second;

    /// <summary>... and then the system has time to bring its servers together.</summary>
    private const long SettleNs = 120 * Second;

    /// <summary>A system that has not answered by then never does.</summary>
    private const long LongestAnswerNs = 300 * Second;

    /// <summary>What is run.</summary>
    public required LabSystem System { get; init; }

    /// <summary>How it is set.</summary>
    public required SettingValues Settings { get; init; }

    /// <summary>What is broken.</summary>
    public required Script Script { get; init; }

    /// <summary>Where chance begins.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Machines with a server.</summary>
    public int Servers { get; init; } = 3;

    /// <summary>How many data centres the servers are dealt out to, in turn. Default 1, at most <see cref="Servers"/>.</summary>
    public int DataCentres { get; init; } = 1;

    /// <summary>The round trip between two data centres, in milliseconds.</summary>
    public int RoundTripMs { get; init; } = DefaultRoundTripMs;

    /// <summary>What its clients do all the time.</summary>
    public ClientWork Work { get; init; } = ClientWork.Keys;

    /// <summary>The write whose way the story tells; null for none.</summary>
    public string? Followed { get; init; }

    /// <summary>The command line that runs it again, for a POSIX shell.</summary>
    public string Command => string.Join(' ', Arguments().Select(Quoted));

    internal Conditions Conditions => Conditions.Ordinary with { DistanceNs = RoundTripMs * 500_000L };

    /// <summary>Runs it.</summary>
    /// <param name="trace">Keeps what happens, for a report; null keeps nothing.</param>
    /// <exception cref="LabException">The settings or the script do not fit the system, or the run is too long.</exception>
    public ExperimentResult Run(TraceRecorder? trace = null) => RunToEnd(trace).Result;

    /// <summary>The same, with the world as the final read leaves it.</summary>
    internal (ExperimentResult Result, LabWorld World) RunToEnd(TraceRecorder? trace)
    {
        bool isOver = false;
        ScriptRun run = Begin(trace, () => isOver);
        LabWorld world = run.World;
        (Answer? last, int server) = (null, -1);
        Guarded(() =>
        {
            run.Run(Script);
            run.Finish();
            world.RunUntil(world.NowNs + AfterwardsNs);
            isOver = true;
            world.RunUntil(world.NowNs + SettleNs);
            world.Clients[0].AskAll(Settings.With(System.SurestRead), LongestAnswerNs, (answer, by) => (last, server) = (answer, by));
            world.RunUntil(world.NowNs + LongestAnswerNs + Second, () => last is not null);
        });

        var end = new FinalState(world, last);
        TellFinalRead(world, end, server);
        var result = new ExperimentResult
        {
            Experiment = this,
            Findings = Findings.Of(world.Ledger, end, world.NowNs),
            Service = Service.Of(world.Ledger, end, run.FaultNs, run.Repair.TimeNs, run.SiteOfLeader),
            Outages = Outage.Of(world.Ledger, run.StepLines.Count > 0 ? world.Story[run.StepLines[0]].TimeNs : run.Repair.TimeNs),
            IsAnswered = end.Values is not null,
            Acknowledged = world.Ledger.Acknowledged,
            Answers = run.Answers,
            Warnings = run.Warnings,
            Repair = run.Repair,
            FaultNs = run.FaultNs == long.MaxValue ? null : run.FaultNs,
            Story = world.Story,
            StepLines = run.StepLines,
            FollowedLines = world.Copies.Lines,
            HasCopiesLeft = world.Copies.Holders.Count > 0,
            EventHash = world.EventHash,
            Events = world.Events,
            TimeNs = world.NowNs,
        };
        return (result, world);
    }

    /// <summary>Starts the processes and their clients; no time has passed yet.</summary>
    /// <param name="trace">Keeps what happens; null keeps nothing.</param>
    /// <param name="isOver">Asked by the clients before they go on.</param>
    internal ScriptRun Begin(TraceRecorder? trace, Func<bool> isOver)
    {
        Script.Check(Settings);
        Deployment deployment = System.Deployed(Settings, Servers, DataCentres);
        var world = new LabWorld(Seed, deployment, Conditions, trace);
        world.Copies.Followed = Followed;
        Guarded(world.Begin);
        Workload workload = Script.Workload with { Work = Work, HasCompareAndSet = System.HasCompareAndSet };
        foreach (LabClient client in world.Clients.Skip(1))
        {
            client.Begin(workload, isOver);
        }

        return new ScriptRun(world, deployment.Settings, System.HasLeader);
    }

    /// <summary>A defect of a model is reported as such, with what reproduces it, and never as a finding about the system.</summary>
    internal void Guarded(Action action)
    {
        try
        {
            action();
        }
        catch (SystemException exception)
        {
            throw new LabException($"the model of {System.Name} failed, which is a bug in the laboratory ({exception.Message}); please report: {Command}");
        }
    }

    private static string Quoted(string word) =>
        word.All(static letter => char.IsAsciiLetterOrDigit(letter) || "-_.=/:+,".Contains(letter, StringComparison.Ordinal))
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private IEnumerable<string> Arguments() =>
    [
        "veche", "lab", "run", System.Name,
        .. Settings.Given.SelectMany(static given => (string[])["--set", $"{given.Key}={given.Value}"]),
        .. Script.Inline?.SelectMany(static line => (string[])["--step", line]) ?? [Script.IsBuiltIn ? "--fault" : "--script", Script.Name],
        .. Work == ClientWork.Keys ? [] : (string[])["--workload", "registers"],
        .. Unless("--servers", Servers, 3),
        .. Unless("--data-centres", DataCentres, 1),
        .. Unless("--round-trip", RoundTripMs, DefaultRoundTripMs),
        "--seeds", Seed.ToString(CultureInfo.InvariantCulture),
    ];

    private static string[] Unless(string option, int value, int usual) => value == usual ? [] : [option, value.ToString(CultureInfo.InvariantCulture)];

    private void TellFinalRead(LabWorld world, FinalState end, int server)
    {
        if (Followed is not { } key)
        {
            return;
        }

        string? value = end.Values?.GetValueOrDefault(key);
        string copies = value is null && world.Copies.Holders.Count > 0
            ? $"; copies that no read reaches: {string.Join(", ", world.Copies.Holders)}"
            : string.Empty;
        world.Story.Add((world.NowNs, end.Values is null
            ? $"no server answers the final read{copies}"
            : $"the final read of {key} at {world.Processes[server].Name}: {(value == key ? "there" : value ?? "not there")}{copies}"));
    }
}

/// <summary>How an experiment ended.</summary>
internal sealed record ExperimentResult
{
    /// <summary>What was run.</summary>
    public required Experiment Experiment { get; init; }

    /// <summary>Promises that were not kept.</summary>
    public required Findings Findings { get; init; }

    /// <summary>How writes got on.</summary>
    public required Service Service { get; init; }

    /// <summary>False when no server answers, long after the final repair. A write is lost then only if no server holds a copy of it.</summary>
    public required bool IsAnswered { get; init; }

    /// <summary>Writes that were answered with success.</summary>
    public required int Acknowledged { get; init; }

    /// <summary>How often a server became leader.</summary>
    public int Leaders => Elections.Count();

    /// <summary>When clients could not write, also after the final repair.</summary>
    public IReadOnlyList<Outage> Outages { get; init; } = [];

    /// <summary>The lines of the story in which a server becomes leader.</summary>
    public IEnumerable<(long TimeNs, string Text)> Elections => Story.Where(static line => line.Text.Contains(" leads (", StringComparison.Ordinal));

    /// <summary>What the script's own clients were told.</summary>
    public required IReadOnlyList<ScriptedAnswer> Answers { get; init; }

    /// <summary>Steps of the script that did not run, or not as they were written.</summary>
    public IReadOnlyList<StepWarning> Warnings { get; init; } = [];

    /// <summary>When the first fault came, in nanoseconds; null without one. The times of <see cref="Service"/> count from it.</summary>
    public long? FaultNs { get; init; }

    /// <summary>What was repaired after the last step.</summary>
    public FinalRepair Repair { get; init; } = FinalRepair.None;

    /// <summary>Faults, changes of leaders and what the servers had to say, each with its time in nanoseconds.</summary>
    public required IReadOnlyList<(long TimeNs, string Text)> Story { get; init; }

    /// <summary>Equal for two runs that did the same things in the same order.</summary>
    public required ulong EventHash { get; init; }

    /// <summary>Events that happened.</summary>
    public required long Events { get; init; }

    /// <summary>Time that passed in the world, in nanoseconds.</summary>
    public required long TimeNs { get; init; }

    /// <summary>Which lines of the story are steps of the script.</summary>
    internal IReadOnlyList<int> StepLines { get; init; } = [];

    /// <summary>Which lines are about the followed write. The final read, which is the last line, is not among them.</summary>
    internal IReadOnlyList<int> FollowedLines { get; init; } = [];

    /// <summary>A process still holds the followed write in the end.</summary>
    internal bool HasCopiesLeft { get; init; }
}
