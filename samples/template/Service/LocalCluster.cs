using System.Diagnostics;
using System.Runtime.InteropServices;

namespace VecheApp;

// For development: starts each member as a process of its own, so that you can kill one. It returns when all have exited.
internal static class LocalCluster
{
    public static async Task<int> RunAsync(IConfiguration urls)
    {
        Process[] members = [.. urls.GetChildren().Select(url => Start(url.Key, url.Value))];

        // Ctrl+C reaches the members too, and they shut down cleanly. SIGTERM reaches only this process.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Array.ForEach(members, member => member.Kill()));
        await Task.WhenAll(members.Select(member => member.WaitForExitAsync()));
        return members.All(member => member.ExitCode == 0) ? 0 : 1;
    }

    private static Process Start(string id, string? url)
    {
        string program = Path.Combine(AppContext.BaseDirectory, AppDomain.CurrentDomain.FriendlyName);
        Process member = Process.Start(new ProcessStartInfo(program, ["--Replica:Id", id]) { RedirectStandardOutput = true })!;
        Console.WriteLine($"member {id}: {url}, pid {member.Id}");
        member.OutputDataReceived += (_, line) => Console.WriteLine($"member {id}: {line.Data ?? "exited"}");
        member.BeginOutputReadLine();
        return member;
    }
}
