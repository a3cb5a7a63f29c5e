using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Locks;

/// <summary>A program that runs only while a lock is held.</summary>
internal static partial class GuardedProcess
{
    private const int Terminate = 15;

    /// <returns>What it ended with.</returns>
    /// <exception cref="LeaseLostException">The lock was lost before it ended; it was told to end.</exception>
    public static async Task<int> RunAsync(IReadOnlyList<string> words, VecheLock held, CancellationToken interrupted)
    {
        var start = new ProcessStartInfo(words[0], words.Skip(1));
        start.Environment["ETCD_LOCK_KEY"] = held.Key.ToString();
        start.Environment["ETCD_LOCK_REV"] = held.FencingToken.ToString(CultureInfo.InvariantCulture);
        using Process process = Start(start);
        await using CancellationTokenRegistration whenInterrupted = interrupted.Register(() => End(process));
        await using CancellationTokenRegistration whenLost = held.Lost.Register(() => End(process));

        // The lock is given back after the program has ended and never before, however long that takes.
        await process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
        return held.Lost.IsCancellationRequested
            ? throw new CommandFailedException(
                ExitCode.Refused, $"the lock was lost while {words[0]} ran, which was terminated; it exited with status {process.ExitCode}")
            : process.ExitCode;
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception exception)
        {
            throw new CommandFailedException(ExitCode.Usage, $"{start.FileName} cannot be run: {exception.Message}");
        }
    }

    private static void End(Process process)
    {
        if (OperatingSystem.IsWindows())
        {
            process.Kill(entireProcessTree: true);
        }
        else if (!process.HasExited)
        {
            _ = Signal(process.Id, Terminate);
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int process, int signal);
}
