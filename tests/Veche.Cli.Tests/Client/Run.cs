using System.CommandLine;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Client;

/// <summary>What a command ended with and wrote.</summary>
internal sealed record Ended(int Code, string Output, string Error);

/// <summary>Runs commands in this process, as their users would, and members for them to speak to.</summary>
internal static class Run
{
    public static async Task<Ended> CommandAsync(params string[] args) => await CommandAsync(CancellationToken.None, args);

    public static async Task<Ended> CommandAsync(CancellationToken cancellationToken, params string[] args)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        int code = await CommandLine.RunAsync(WithoutDeadline(args), new InvocationConfiguration { Output = output, Error = error }, cancellationToken);
        return new Ended(code, output.ToString().ReplaceLineEndings("\n"), error.ToString().ReplaceLineEndings("\n"));
    }

    /// <summary>For commands that go on until they are interrupted.</summary>
    public static async Task<Ended> InvokeAsync(Lines output, CancellationToken cancellationToken, params string[] args)
    {
        using var error = new StringWriter();
        int code = await CommandLine.RunAsync(WithoutDeadline(args), new InvocationConfiguration { Output = output, Error = error }, cancellationToken);
        output.End($"The command ended with status {code}: {error}");
        return new Ended(code, string.Join('\n', output.All), error.ToString());
    }

    /// <summary>One member in memory, on any port.</summary>
    public static Task<VecheServer> MemberAsync(Func<ServerOptions, ServerOptions>? change = null) =>
        QuickServer.StartAsync(change?.Invoke(QuickServer.Options));

    /// <summary>A command for a cluster has a timeout only where the test gives one. This one is beyond the time limit of any test.</summary>
    public static string[] WithoutDeadline(params string[] args) =>
        Array.FindIndex(args, static arg => arg.Split('=')[0] == "--endpoints") is >= 0 and int at
        && !args.Contains("--timeout") && !args.Contains("--command-timeout")
            ? [.. args[..at], "--command-timeout", "24h", .. args[at..]]
            : args;
}
