using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Veche.Cli.Tests;

/// <summary>The command as a process of its own, for what only shows there.</summary>
internal sealed class ChildProcess : IDisposable
{
    private const int Kill = 9;
    private const int Terminate = 15;
    private const int Stop = 19;
    private readonly Process _process;

    private ChildProcess(string program, IEnumerable<string> arguments)
    {
        Platform.NeedsLinux("its shell tools and signals");
        var info = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true };
        _process = Process.Start(info)!;
    }

    public static string Program => typeof(CommandLine).Assembly.Location;

    public StreamReader Output => _process.StandardOutput;

    public StreamReader Error => _process.StandardError;

    public static ChildProcess Veche(params string[] arguments) => new("dotnet", [Program, .. arguments]);

    public static ChildProcess Shell(string script, params string[] arguments) => new("sh", ["-c", script, .. arguments]);

    /// <summary>Reads until a line has a text in it.</summary>
    public static async Task<string> LineWithAsync(StreamReader reader, string text)
    {
        while (await reader.ReadLineAsync() is { } line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
            {
                return line;
            }
        }

        throw new InvalidDataException($"There was no line with '{text}'.");
    }

    /// <summary>Reads what is left, until nobody has it open for writing any more.</summary>
    public static async Task<string> RestOfAsync(StreamReader reader)
    {
        return await reader.ReadToEndAsync();
    }

    public static void KillNow(int process) => Assert.Equal(0, Signal(process, Kill));

    public static void Halt(int process) => Assert.Equal(0, Signal(process, Stop));

    public async Task<int> TerminateAsync()
    {
        Assert.Equal(0, Signal(_process.Id, Terminate));
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);
}
