using System.Diagnostics;
using System.Globalization;

namespace Veche.Embedding.EntityFrameworkCore.Tests.Programs;

/// <summary>The control: three processes that share a plain file. Each draws the whole program, and runs the calls that it is told to.</summary>
internal sealed class PlainProcesses : IAsyncDisposable
{
    private const string Setting = "VECHE_PLAIN_PROGRAM";

    private readonly Process[] _processes;

    public PlainProcesses(int seed) => _processes = [.. Enumerable.Range(1, 3).Select(_ => Process.Start(new ProcessStartInfo(Environment.ProcessPath!)
    {
        // The first argument is for a test host that runs as `dotnet`.
        ArgumentList = { typeof(PlainProcesses).Assembly.Location },
        Environment = { ["DOTNET_STARTUP_HOOKS"] = typeof(PlainProcesses).Assembly.Location, [Setting] = $"{seed} {Site.Directory}" },
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!)];

    public Site Site { get; } = Site.OnNewPlainFile();

    /// <summary>What one of the processes does, until its input ends.</summary>
    public static async Task ServeAsync()
    {
        string[] setting = Environment.GetEnvironmentVariable(Setting)!.Split(' ', 2);
        var random = new Random(int.Parse(setting[0], CultureInfo.InvariantCulture));
        (Calls calls, Site site, Step? step) = (new Calls(random), Site.OnPlainFile(setting[1]), null);
        site.Midway = () =>
        {
            Console.WriteLine("midway");
            return Task.Run(Console.ReadLine);
        };
        while (Console.ReadLine() is { } order)
        {
            if (int.TryParse(order, CultureInfo.InvariantCulture, out int nextMigration))
            {
                step = Step.Draw(calls, random, nextMigration);
            }
            else
            {
                Console.WriteLine(await Call.OutcomeAsync((order == "call" ? step!.Call : step!.Rival!).RunAsync(site, 1)));
            }
        }
    }

    /// <summary>Returns the outcomes of the call and its rival.</summary>
    public async Task<string> RunAsync(Step step, int nextMigration)
    {
        Array.ForEach(_processes, process => process.StandardInput.WriteLine(nextMigration));
        (Process caller, Process other) = (_processes[step.At - 1], _processes[step.At % 3]);
        Task<string?> rival = Task.FromResult<string?>("returned ");
        await caller.StandardInput.WriteLineAsync("call");
        string? outcome;
        while ((outcome = await caller.StandardOutput.ReadLineAsync()) == "midway")
        {
            if (step.Rival is not null)
            {
                await other.StandardInput.WriteLineAsync("rival");
                rival = other.StandardOutput.ReadLineAsync();
            }

            await caller.StandardInput.WriteLineAsync();
        }

        return $"{outcome}; {await rival}";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        await Site.DisposeAsync();
    }
}
