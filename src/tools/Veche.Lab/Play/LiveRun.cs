using Veche.Lab.Scripts;
using Veche.Lab.Settings;
using Veche.Lab.Systems;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Play;

/// <summary>
/// A run that goes on while somebody watches and breaks things. What was done is a script, and the script does the same again: <see cref="Judge"/> runs
/// it from the beginning, as <c>veche lab run</c> does.
/// </summary>
internal sealed class LiveRun
{
    /// <summary>How clients ask where a script does not say it: they cannot hurry before a step that nobody has thought of yet.</summary>
    public const string DefaultClients = "clients every 100ms";

    private const long Second = 1_000_000_000;

    /// <summary>Time ends here: a person has seen enough by then, and a world that is left running must not grow for ever.</summary>
    private const long LongestNs = 3600 * Second;

    /// <summary>Longest way at a time.</summary>
    private const long LongestAdvanceNs = 60 * Second;

    private const int MaxLines = 1000;
    private const int MaxLineLength = 300;

    private readonly Experiment _experiment;
    private readonly ScriptRun _run;
    private readonly Watcher _watcher;
    private readonly List<string> _lines;

    /// <summary>Begins one, and carries out the script that it begins with.</summary>
    /// <param name="system">What is run.</param>
    /// <param name="settings">How it is set.</param>
    /// <param name="servers">Machines with a server.</param>
    /// <param name="seed">Where chance begins.</param>
    /// <param name="script">What was done before; empty for nothing.</param>
    /// <exception cref="LabException">The script cannot be understood, or takes too long.</exception>
    public LiveRun(LabSystem system, SettingValues settings, int servers, ulong seed, string script = "")
    {
        _lines = [.. script.ReplaceLineEndings("\n").Split('\n').Select(static line => line.TrimEnd()).SkipWhile(static line => line.Length == 0)];
        while (_lines.Count > 0 && _lines[^1].Length == 0)
        {
            _lines.RemoveAt(_lines.Count - 1);
        }

        _experiment = new Experiment { System = system, Settings = settings, Script = new Script { Name = "script" }, Seed = seed, Servers = servers };
        Script before = Read(ScriptText);
        if (before is { HasClients: true, PaceNs: null })
        {
            _lines.Insert(0, DefaultClients);
            before = Read(ScriptText);
        }

        if (_lines.Count > MaxLines || before.Moments.Any(static moment => moment > LongestNs))
        {
            throw new LabException(
                $"this script is too long to play: it may have {MaxLines} lines and take {LongestNs / Second} s; 'veche lab run' takes longer ones");
        }

        _experiment = _experiment with { Script = before };
        var recorder = new TraceRecorder(1);
        _run = _experiment.Begin(recorder, static () => false);
        _watcher = new Watcher(_run, Words.Of(system.Name));
        recorder.Observer = _watcher.Take;
        _experiment.Guarded(() => _run.Run(before));
    }

    /// <summary>How the system is set.</summary>
    public SettingValues Settings => _experiment.Settings;

    /// <summary>Time that has passed, in nanoseconds.</summary>
    public long NowNs => _run.World.NowNs;

    /// <summary>Equal for two runs that did the same things in the same order.</summary>
    public ulong EventHash => _run.World.EventHash;

    /// <summary>What was done, a step a line.</summary>
    public string ScriptText => string.Join('\n', _lines);

    /// <summary>What was done, and that everything is repaired now: the script to save.</summary>
    public string SavedScript => $"{ScriptText}\n{EndLine}\n";

    private string EndLine => $"at {Moment.Seconds(NowNs)} heal";

    /// <summary>Lets time pass.</summary>
    /// <param name="byNs">How much, in nanoseconds; up to a minute.</param>
    /// <exception cref="LabException">Too much at a time, or the time is over.</exception>
    public void Advance(long byNs)
    {
        if (byNs is < 0 or > LongestAdvanceNs)
        {
            throw new LabException($"time goes on by 0 to {LongestAdvanceNs / Second} s, not by {byNs} ns");
        }

        RunUntil(NowNs + byNs);
    }

    /// <summary>Lets time pass until the next message between two machines arrives.</summary>
    public void AdvanceToMessage()
    {
        long untilNs = NowNs + (10 * Second);
        int arrived = _watcher.Arrivals;
        while (NowNs < untilNs && _watcher.Arrivals == arrived)
        {
            RunUntil(Math.Min(_run.World.NextNs, untilNs));
            _watcher.Look();
        }
    }

    /// <summary>Does something now.</summary>
    /// <param name="step">As a script has it, without its moment.</param>
    /// <exception cref="LabException">It cannot be understood or done; nothing has happened.</exception>
    public void Do(string step)
    {
        if (step.Length > MaxLineLength || step.AsSpan().ContainsAny('\n', '\r', '#'))
        {
            throw new LabException($"a step is one line of up to {MaxLineLength} characters, without a comment");
        }

        if (_lines.Count >= MaxLines)
        {
            throw new LabException($"the script has {MaxLines} lines; save it and begin anew");
        }

        string line = $"at {Moment.Seconds(NowNs)} {step.Trim()}";
        Script script = ReadStep(line);
        foreach (Step.Ask ask in script.Steps.Select(static step => step.What).OfType<Step.Ask>())
        {
            // What cannot be set is said before anything happens.
            _experiment.Settings.With(ask.With);
        }

        _experiment.Guarded(() => _run.Run(script));
        _lines.Add(line);
    }

    /// <summary>What there is to see.</summary>
    public LiveView View() => _watcher.View(ScriptText, EndLine);

    /// <summary>Runs the script again from the beginning, repairs everything at this moment and asks for all that is left. This run stays as it is.</summary>
    /// <param name="followed">The write whose way the story tells; null for none.</param>
    public ExperimentResult Judge(string? followed = null) => (_experiment with { Script = Read(SavedScript), Followed = followed }).Run();

    private void RunUntil(long timeNs)
    {
        if (timeNs > LongestNs)
        {
            throw new LabException($"this world ends after {LongestNs / Second} s; save the script and begin anew");
        }

        _experiment.Guarded(() => _run.World.RunUntil(timeNs));
    }

    /// <summary>There is one line, so its number says nothing.</summary>
    private Script ReadStep(string line)
    {
        try
        {
            return Read(line);
        }
        catch (LabException exception)
        {
            throw new LabException(exception.Message[(exception.Message.IndexOf(": ", StringComparison.Ordinal) + 2)..]);
        }
    }

    private Script Read(string text) => ScriptReader.ReadAny("script", text, _experiment.System.ProcessNames(_experiment.Servers), _experiment.Servers);
}
