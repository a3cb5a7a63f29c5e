using System.Runtime.InteropServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Veche.Cli.Serve;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli.Proxies;

/// <summary>What <c>gateway</c> and <c>grpc-proxy</c> have in common: <c>start</c>, help, logs, and running until they are told to stop.</summary>
internal static class ProxyProcess
{
    /// <param name="name">The command.</param>
    /// <param name="about">What it is for, in a sentence.</param>
    /// <param name="help">Its flags.</param>
    /// <param name="arguments">What was said after its name.</param>
    /// <param name="start">Reads the arguments and starts it.</param>
    public static async Task<int> RunAsync(
        string name, string about, string help, string[] arguments, Func<string[], ILoggerFactory, Task<IAsyncDisposable>> start)
    {
        if (arguments.Length == 0 || arguments.Any(static argument => argument is "--help" or "-h" or "help"))
        {
            Console.WriteLine($"{about}\n\nUsage:\n  {CalledAs.Name} {name} start [--flag value ...]\n\nFlags:\n{help}");
            return 0;
        }

        using ILoggerFactory loggers = CreateLoggers(arguments.Contains("--debug"));
        var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using PosixSignalRegistration terminate = OnSignal(PosixSignal.SIGTERM, stop);
        using PosixSignalRegistration interrupt = OnSignal(PosixSignal.SIGINT, stop);
        using var manager = new ServiceManager(Environment.GetEnvironmentVariable);
        try
        {
            IAsyncDisposable running = await start(arguments, loggers).ConfigureAwait(false);
            await using (running.ConfigureAwait(false))
            {
                manager.TellReady();
                await stop.Task.ConfigureAwait(false);
                manager.TellStopping();
            }

            return 0;
        }
        catch (Exception exception) when (exception is OptionException or ServerStartException)
        {
            Console.Error.WriteLine($"{name}: {exception.Message}");
            return exception is OptionException ? ExitCode.Usage : ExitCode.Refused;
        }
    }

    /// <summary>The first word has to be <c>start</c>; it may stand behind flags.</summary>
    /// <exception cref="OptionException">It is something else.</exception>
    public static void RequireStart(string name, IReadOnlyList<string> words)
    {
        if (words.Count != 1 || words[0] != "start")
        {
            throw new OptionException(words.FirstOrDefault(static word => word != "start") is { } stray
                ? $"'{stray}' is not understood; lists are written with commas, and switches as --switch=true"
                : $"a subcommand is required: '{name} start'");
        }
    }

    private static ILoggerFactory CreateLoggers(bool isDebug) => LoggerFactory.Create(logging => logging
        .SetMinimumLevel(isDebug ? LogLevel.Debug : LogLevel.Information)
        .AddSimpleConsole(static console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z' ";
            console.UseUtcTimestamp = true;
            console.ColorBehavior = LoggerColorBehavior.Disabled;
        })
        .Services.Configure<ConsoleLoggerOptions>(static console => console.LogToStandardErrorThreshold = LogLevel.Trace));

    private static PosixSignalRegistration OnSignal(PosixSignal signal, TaskCompletionSource stop) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            stop.TrySetResult();
        });
}
