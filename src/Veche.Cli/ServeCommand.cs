using System.Collections;
using System.CommandLine;
using System.Runtime.InteropServices;
using Veche.Cli.Logging;
using Veche.Cli.Memory;
using Veche.Cli.Serve;
using Veche.Hosting.Threads;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli;

/// <summary><c>veche serve</c>: one member, until it is told to stop.</summary>
internal static class ServeCommand
{
    private static readonly string[] HelpFlags = ["--help", "-h", "-help"];
    private static readonly string[] VersionFlags = ["--version", "-version"];

    /// <summary>For the list of commands; the flags have a parser of their own.</summary>
    public static Command Describe() => new("serve", "Run one member. Flags are etcd's; 'veche serve --help' lists them.");

    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments.Any(HelpFlags.Contains))
        {
            Console.WriteLine("Run one member of a cluster.\n\nUsage:\n  veche serve [--flag=value ...]\n\nEach flag may also be given in a YAML file (--config-file) or the environment: --data-dir is VECHE_DATA_DIR or ETCD_DATA_DIR.\n");
            Console.WriteLine(ServerOptionsParser.Help);
            return 0;
        }

        if (arguments.Any(VersionFlags.Contains))
        {
            Console.WriteLine(CalledAs.Name == "etcd"
                ? $"etcd Version: {ReportedEtcdVersion(arguments)}\nVeche Version: {VersionCommand.Version}"
                : $"veche {VersionCommand.Version}");
            return 0;
        }

        // Its cluster lacks a member that starts: on a busy machine it goes before others, until there is something to wait for.
        UrgentThread.GoFirst();
        NativeHeap.Configure();
        ServerOptions options;
        ServerLogging logging;
        try
        {
            options = ServerOptionsParser.Parse(arguments, Variables());
            logging = ServerLogging.Open(options, CalledAs.Name);
        }
        catch (OptionException exception)
        {
            Console.Error.WriteLine($"veche: {exception.Message}");
            return ExitCode.Usage;
        }

        using ServerLogging log = logging;
        var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var starting = new CancellationTokenSource();
        using PosixSignalRegistration terminate = OnSignal(PosixSignal.SIGTERM, stop, starting);
        using PosixSignalRegistration interrupt = OnSignal(PosixSignal.SIGINT, stop, starting);

        // From before the start on, which takes a while: the parent may end meanwhile.
        Task parent = options.ParentProcessId is { } id ? ParentProcess.EndedAsync(id) : stop.Task;
        using var member = new MemberLoop(options, log);
        Task<int> running = member.RunAsync(Task.WhenAny(stop.Task, parent), starting.Token);
        if (await Task.WhenAny(running, parent).ConfigureAwait(false) == parent)
        {
            // A start may wait for a cluster indefinitely.
            await starting.CancelAsync().ConfigureAwait(false);
        }

        return await running.ConfigureAwait(false);
    }

    /// <summary>Scripts ask <c>etcd --version</c> before anything is set up, so settings that a start would refuse do not fail it.</summary>
    private static string ReportedEtcdVersion(string[] arguments)
    {
        try
        {
            return ServerOptionsParser.Parse([.. arguments.Where(static argument => !VersionFlags.Contains(argument))], Variables()).ReportedEtcdVersion;
        }
        catch (OptionException exception)
        {
            Console.Error.WriteLine($"veche: {exception.Message}");
            return VecheServer.EtcdInterfaceVersion;
        }
    }

    private static Dictionary<string, string> Variables() => Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
        .ToDictionary(static variable => (string)variable.Key, static variable => (string?)variable.Value ?? string.Empty, StringComparer.Ordinal);

    private static PosixSignalRegistration OnSignal(PosixSignal signal, TaskCompletionSource stop, CancellationTokenSource starting) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            if (stop.TrySetResult())
            {
                starting.Cancel();
            }
        });
}
