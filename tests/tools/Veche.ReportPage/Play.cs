using System.Diagnostics;

namespace Veche.ReportPage;

/// <summary>A running <c>veche lab play</c>.</summary>
internal sealed class Play : IAsyncDisposable
{
    private readonly Process _process;

    private Play(Process process, Uri address)
    {
        _process = process;
        Address = address;
    }

    /// <summary>Where its page is.</summary>
    public Uri Address { get; }

    public static async Task<Play> Start(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet") { RedirectStandardOutput = true };
        foreach (string argument in (string[])[Veche.Built, "lab", "play", "--port", "0", .. arguments])
        {
            start.ArgumentList.Add(argument);
        }

        Process process = Process.Start(start)!;
        string said = await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("veche lab play ended at once");
        return new Play(process, new Uri(said.Split(' ')[^1]));
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
