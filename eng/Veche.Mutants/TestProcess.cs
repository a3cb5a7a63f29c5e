using System.Collections.Concurrent;
using System.Diagnostics;

namespace Veche.Mutants;

internal enum Outcome
{
    Passed,
    Failed,
    Crashed,
    Hung,
}

/// <summary>One run of a test.</summary>
/// <param name="Outcome">How it ended.</param>
/// <param name="Seconds">The greater of its processor time and its wall time without the wait for a core.</param>
/// <param name="Reached">The mutants that asked the switch, if none was active.</param>
internal sealed record TestRun(Outcome Outcome, double Seconds, int[] Reached);

/// <summary>The process of one project's <see cref="TestHost"/>. It is started when needed, and again after a crash or a hang.</summary>
internal sealed class TestProcess(Workspace workspace, string project) : IDisposable
{
    private const long MaxMemoryBytes = 4L << 30;

    private Process? _process;
    private BlockingCollection<string> _answers = [];
    private string[] _tests = [];

    public string[] Tests()
    {
        Started();
        return _tests;
    }

    public TestRun Run(string test, int mutant, double limitSeconds)
    {
        Process process = Started();
        var clock = new LoadFreeClock(process);
        try
        {
            process.StandardInput.WriteLine($"{mutant} {test}");
        }
        catch (IOException)
        {
            // The process has just died. Its output ends, which the loop below sees.
        }

        string? answer;
        while (!_answers.TryTake(out answer, TimeSpan.FromMilliseconds(500)))
        {
            double seconds = clock.Seconds();
            if (_answers.IsCompleted || seconds > limitSeconds || clock.MemoryBytes > MaxMemoryBytes)
            {
                Outcome outcome = _answers.IsCompleted ? Outcome.Crashed : Outcome.Hung;
                Stop();
                return new(outcome, seconds, []);
            }
        }

        string[] words = answer.Split(' ');
        return new(words[0] == "passed" ? Outcome.Passed : Outcome.Failed, clock.Seconds(), [.. words[1..].Select(int.Parse)]);
    }

    public void Stop()
    {
        _process?.Kill(entireProcessTree: true);
        _process?.Dispose();
        _process = null;
    }

    public void Dispose() => Stop();

    private Process Started()
    {
        if (_process is { HasExited: false })
        {
            return _process;
        }

        Stop();
        string output = workspace.OutputOf(project), own = typeof(TestHost).Assembly.Location;
        string host = Path.Combine(output, Path.GetFileName(own)), log = Path.Combine(output, "errors.log");
        string[] arguments =
            ["exec", "--depsfile", $"{output}/{project}.deps.json", "--runtimeconfig", $"{output}/{project}.runtimeconfig.json", host, "host", project];
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = output, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        start.Environment["TMPDIR"] = workspace.Temporary;
        BlockingCollection<string> answers = _answers = [];
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is null)
            {
                answers.CompleteAdding();
            }
            else if (line.Data.Split(TestHost.Mark) is [_, string answer])
            {
                answers.Add(answer);
            }
        };
        _process.ErrorDataReceived += (_, line) => File.AppendAllText(log, $"{line.Data}\n");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _tests = answers.TryTake(out string? names, Timeout.Infinite) ? names.Split(' ') : throw new StageException($"{project} does not start; see {log}");
        return _process;
    }
}
