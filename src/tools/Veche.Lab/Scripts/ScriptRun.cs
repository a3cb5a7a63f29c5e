using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;
using Veche.Simulation.Faults;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Scripts;

/// <summary>Carries out a script in a world.</summary>
internal sealed class ScriptRun(LabWorld world, SettingValues settings, bool hasLeader)
{
    /// <summary>Longest wait for something that may never happen.</summary>
    private const long LongestWaitNs = 600_000_000_000;

    /// <summary>Cuts and slow links that a report shows as bands, until the next heal.</summary>
    private readonly List<int> _spans = [];

    private int _lastSpan;
    private int _openRequests;

    /// <summary>The line of the step at hand; null in a drawn fault, whose steps may find nothing to do.</summary>
    private (int Number, string Text)? _line;

    /// <summary>When the last step ran, if it broke something; otherwise -1.</summary>
    private long _lastFaultNs = -1;

    public LabWorld World { get; } = world;

    public Ledger Ledger => World.Ledger;

    /// <summary>The processes that the step before was about.</summary>
    public IReadOnlyList<Process> It { get; set; } = [];

    /// <summary>Machines that the step at hand has named already; "others" are the rest.</summary>
    public IReadOnlyList<int> Named { get; set; } = [];

    /// <summary>Who led when a step came last.</summary>
    public Process? LastLeader { get; private set; }

    /// <summary>Machines that are gone for good.</summary>
    public SortedSet<int> Lost { get; } = [];

    /// <summary>When the first thing was broken.</summary>
    public long FaultNs { get; private set; } = long.MaxValue;

    /// <summary>The machine of who led then.</summary>
    public int SiteOfLeader { get; private set; }

    /// <summary>What clients of the script were told.</summary>
    public List<ScriptedAnswer> Answers { get; } = [];

    public List<StepWarning> Warnings { get; } = [];

    /// <summary>Which lines of the story are steps.</summary>
    public List<int> StepLines { get; } = [];

    public FinalRepair Repair { get; private set; } = FinalRepair.None;

    public void Run(Script script)
    {
        for (int i = 0; i < script.Steps.Count; i++)
        {
            (Moment when, Step what) = script.Steps[i];
            _line = script.Lines.Count > 0 ? script.Lines[i] : null;
            if (when is Moment.At at && at.TimeNs < World.NowNs)
            {
                Warn($"ran late, at {Moment.Seconds(World.NowNs)}: the step before it came after {Moment.Seconds(at.TimeNs)}");
            }

            if (!when.Wait(this))
            {
                string rest = i + 1 < script.Steps.Count ? $"; later steps that are left out too: {script.Steps.Count - i - 1}" : string.Empty;
                Skip($"'{when.Text}' did not happen within {LongestWaitNs / 1_000_000_000} s{rest}");
                return;
            }

            Do(what);
        }
    }

    public bool Until(Func<bool> condition) => condition() || World.RunUntil(World.NowNs + LongestWaitNs, condition);

    public void Start(Site site)
    {
        site.HasPower = true;
        Lost.Remove(site.Number);
        foreach (Process process in World.Processes.Where(process => process.Site == site))
        {
            process.Start();
        }
    }

    public void Ask(Process server, Step.Ask ask, string question)
    {
        // By the client on the server's own machine, so that a cut stands between both or neither.
        LabClient client = World.Clients[Math.Min(server.Site.Number, World.Clients.Count - 1)];
        long askedNs = World.NowNs;
        foreach (Setting setting in ask.With.Select(pair => settings.Find(pair.Key)).Where(static setting => !setting.IsPerRequest))
        {
            Warn($"{setting.Name} is a setting of the servers, so it has no effect after 'with'; use --set");
        }

        int number = Answers.Count + ++_openRequests;
        client.Do(new Operation(Origin.Script, ask.Kind, ask.Key, ask.Value, ask.Expected), End, settings.With(ask.With), server.Address);

        void End(Answer answer)
        {
            _openRequests--;
            Answers.Add(new ScriptedAnswer(question, server.Name, askedNs, World.NowNs, answer.Kind, answer.Value, answer.Reason) { Number = number });
            Note($"{question} at {server.Name}: {Answers[^1].Text}");
        }
    }

    /// <summary>Whom a step means by <c>leader</c>. Without one it is the last leader, or else the first server.</summary>
    public Process Leader()
    {
        Process leader = World.Leader ?? LastLeader ?? World.Processes[World.Doors[0]];
        if (hasLeader && LastLeader is null)
        {
            Warn($"there had been no leader yet, so {leader.Name} stood in for it; 'when leader' waits for one");
        }

        return leader;
    }

    /// <summary>Lets the script's open requests end, so that the repair cannot answer them. Then repairs everything that is not lost for good.</summary>
    public void Finish()
    {
        int open = _openRequests;
        Until(() => _openRequests == 0);
        if (_lastFaultNs == World.NowNs)
        {
            Warn("the final repair follows it at once; add a line such as 'after 30s heal' to let the fault last");
        }

        Process[] paused = [.. World.Processes.Where(static process => process.State == ProcessState.Paused)];
        Process[] down = [.. World.Processes.Where(static process => process.State == ProcessState.Down)];
        string[] parts =
        [
            World.Network.IsDegraded || World.Sites.Any(static site => site.ExtraSyncNs > 0) ? "heals network and disks" : string.Empty,
            Listed("resumes", paused),
            Listed("starts", down.Where(process => !Lost.Contains(process.Site.Number))),
            Listed("does not replace", down.Where(process => Lost.Contains(process.Site.Number))),
        ];
        Repair = new FinalRepair(World.NowNs, open, string.Join("; ", parts.Where(static part => part.Length > 0).DefaultIfEmpty("nothing is left to repair")));
        Note($"final repair: {Repair.Text}");
        new Step.Heal().Do(this);
        Array.ForEach(paused, static process => process.Resume());
        foreach (Site site in World.Sites.Where(site => !Lost.Contains(site.Number)))
        {
            Start(site);
        }

        static string Listed(string verb, IEnumerable<Process> processes) => processes.Any() ? $"{verb} {Step.Names(processes)}" : string.Empty;
    }

    /// <summary>Begins a band in the report, which lasts until the next heal.</summary>
    public void BeginBand(FaultKind kind, IReadOnlyList<Process> some, IReadOnlyList<Process> others, string text)
    {
        _spans.Add(++_lastSpan);
        World.Recorder?.Add(new TraceEvent
        {
            TimeNs = World.NowNs,
            Kind = TraceKind.Fault,
            Fault = kind,
            Span = _lastSpan,
            Member = kind == FaultKind.SlowLink ? some[0].Address : -1,
            Members = [.. some.Select(static process => process.Address)],
            Others = [.. others.Select(static process => process.Address)],
            Text = text,
        });
    }

    public void EndBands()
    {
        _spans.ForEach(span => World.Recorder?.Add(new TraceEvent { TimeNs = World.NowNs, Kind = TraceKind.Mend, Span = span, Text = "the link is healed" }));
        _spans.Clear();
    }

    private void Do(Step what)
    {
        LastLeader = World.Leader ?? LastLeader;
        if (what.WhyNot(this) is { } reason)
        {
            Skip(reason);
            return;
        }

        if (what.IsFault && FaultNs == long.MaxValue)
        {
            FaultNs = World.NowNs;
            SiteOfLeader = LastLeader?.Site.Number ?? 1;
        }

        _lastFaultNs = what.IsFault ? World.NowNs : -1;

        // The step comes before what it causes.
        int place = World.Story.Count;
        World.Story.Add((World.NowNs, string.Empty));
        StepLines.Add(place);
        World.Story[place] = (World.NowNs, what.Do(this));
        if (what is not (Step.Cut or Step.SlowLinks))
        {
            World.Recorder?.Note(World.NowNs, TraceKind.Note, -1, World.Story[place].Text);
        }
    }

    private void Skip(string reason)
    {
        _lastFaultNs = -1;
        if (_line is { } line)
        {
            Warnings.Add(new StepWarning(line.Number, line.Text, reason, IsSkipped: true));
            Note($"'{line.Text}' did not run: {reason}");
        }
    }

    public void Warn(string reason)
    {
        if (_line is { } line && !Warnings.TakeLast(3).Any(warning => warning.Line == line.Number && warning.Reason == reason))
        {
            Warnings.Add(new StepWarning(line.Number, line.Text, reason, IsSkipped: false));
        }
    }

    private void Note(string text)
    {
        World.Story.Add((World.NowNs, text));
        World.Recorder?.Note(World.NowNs, TraceKind.Note, -1, text);
    }
}

/// <summary>What a client of a script was told.</summary>
/// <param name="Question">What it asked.</param>
/// <param name="Server">Whom.</param>
/// <param name="AskedNs">When.</param>
/// <param name="AnsweredNs">When it was answered, or gave up.</param>
/// <param name="Kind">How it ended.</param>
/// <param name="Value">What was read; null when the key was not there.</param>
/// <param name="Reason">Why it was refused or is unknown.</param>
internal sealed record ScriptedAnswer(string Question, string Server, long AskedNs, long AnsweredNs, AnswerKind Kind, string? Value, string Reason)
{
    /// <summary>Which of the script's requests it is, from 1. Answers may come in another order.</summary>
    public int Number { get; init; }

    /// <summary>The end of it in words.</summary>
    public string Text => Kind switch
    {
        AnswerKind.Done => Question.StartsWith("read", StringComparison.Ordinal) ? Value ?? "not there" : "done",
        AnswerKind.Refused => $"refused ({Reason})",
        _ => $"unknown ({Reason})",
    };
}
