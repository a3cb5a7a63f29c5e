using System.CommandLine;
using System.CommandLine.Invocation;
using Veche.Cli.Audit;
using Veche.Cli.Backups;
using Veche.Cli.Client;
using Veche.Cli.Completion;
using Veche.Cli.Dev;
using Veche.Cli.Doctor;
using Veche.Cli.Drills;
using Veche.Cli.Endpoints;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Cli.Lab;
using Veche.Cli.Leases;
using Veche.Cli.Locks;
using Veche.Cli.Members;
using Veche.Cli.Mirrors;
using Veche.Cli.Plan;
using Veche.Cli.Proxies;
using Veche.Cli.Rollbacks;
using Veche.Cli.Sessions;
using Veche.Cli.Simulate;
using Veche.Cli.Snapshots;
using Veche.Cli.Standby;
using Veche.Cli.Status;
using Veche.Cli.Transactions;
using Veche.Cli.Upkeep;
using Veche.Cli.Users;
using Veche.Cli.Watches;
using Veche.Proxy;
using Veche.Proxy.Gateway;
using Veche.Server.Options;

namespace Veche.Cli;

/// <summary>All commands.</summary>
internal static class CommandLine
{
    // Built once for a process that runs many commands, as tests do: the common options are static, and each keeps a list of every command it was added to.
    private static readonly Lazy<RootCommand> ToRun = new(static () => Create());
    private static readonly Lazy<RootCommand> ToComplete = new(static () => Create(isAsked: true));

    /// <param name="isAsked">A shell wants to know what there is: with the flags of the commands that have a parser of their own.</param>
    public static RootCommand Create(bool isAsked = false) => new RootCommand("Veche: consensus, and a coordination store that speaks the etcd v3 API.")
    {
        AlarmCommand.Create(),
        AuthCommand.Create(),
        AutopilotCommand.Create(),
        CheckCommand.Create(),
        CompactCommand.Create(),
        CompletionCommand.Create(),
        KeyCommands.CreateDelete(),
        DefragCommand.Create(),
        DevCommand.Create(),
        DoctorCommand.Create(),
        DrillCommand.Create(),
        UsageCommand.Create(),
        ElectCommand.Create(),
        EndpointCommand.Create(),
        ExploreCommand.Create(),
        GatewayCommand.Describe().WithFlags(isAsked ? GatewayOptions.Help : string.Empty),
        GrpcProxyCommand.Describe().WithFlags(isAsked ? GrpcProxyOptions.Help : string.Empty),
        KeyCommands.CreateGet(),
        HelmRollbackCommand.Create(),
        LabCommand.Create(),
        LeaseCommand.Create(),
        LockCommand.Create(),
        MirrorCommand.Create(),
        MemberCommand.Create(),
        MoveLeaderCommand.Create(),
        PlanCommand.Create(),
        SessionCommands.CreateOutcome(),
        KeyCommands.CreatePut(),
        RecoverCommand.Create(),
        SnapshotCommand.CreateRestore(),
        RoleCommand.Create(),
        RollbackCommand.Create(),
        AuditCommand.Create(),
        BackupCommand.Create(),
        ServeCommand.Describe().WithFlags(isAsked ? ServerOptionsParser.Help : string.Empty),
        SimulateCommand.Create(),
        SessionCommands.CreateSession(),
        SnapshotCommand.Create(),
        StandbyCommands.Create(),
        StatusCommand.Create(),
        TxnCommand.Create(),
        UserCommand.Create(),
        VersionCommand.Create(),
        WatchCommand.Create(),
    }.WithTypedValues();

    /// <summary>A word that begins with @ is itself, not the name of a file with more words.</summary>
    public static ParserConfiguration Parsing { get; } = new() { ResponseFileTokenReplacer = null };

    /// <summary>Runs one.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="configuration">Where answers go; null for the console.</param>
    /// <param name="cancellationToken">Interrupts it, as Ctrl-C does.</param>
    /// <returns>What the process ends with.</returns>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args, InvocationConfiguration? configuration = null, CancellationToken cancellationToken = default)
    {
        configuration ??= new InvocationConfiguration();
        ParseResult parsed;
        try
        {
            if (CompletionCommand.IsQuestion(args))
            {
                CompletionCommand.Answer(ToComplete.Value, args, configuration.Output);
                return ExitCode.Done;
            }

            parsed = ToRun.Value.Parse(args, Parsing);
            if (WrongCommandLine.Tell(parsed, configuration) is { } wrong)
            {
                return wrong;
            }
        }
        catch (CommandFailedException exception)
        {
            await configuration.Error.WriteLineAsync($"veche: {exception.Message}").ConfigureAwait(false);
            return exception.Code;
        }

        if (parsed.CommandResult.Command.Name is DevCommand.Name or LockCommand.Name)
        {
            // They end after the processes that they have started, which take the time they take. By default they would be given up after two
            // seconds, and those be left behind.
            configuration.ProcessTerminationTimeout = null;
        }
        else if (parsed.CommandResult.Command.Name == DrillCommand.Name)
        {
            // It undoes its faults and removes its keys first. Each of its waits has a limit.
            configuration.ProcessTerminationTimeout = Timeout.InfiniteTimeSpan;
        }
        else if (PromoteCommand.Is(parsed.CommandResult.Command))
        {
            configuration.ProcessTerminationTimeout = PromoteCommand.TimeToReport;
        }

        int code = await parsed.InvokeAsync(configuration, cancellationToken).ConfigureAwait(false);
        return parsed.Action is ParseErrorAction ? ExitCode.OfWrongCommandLine(parsed.CommandResult.Command) : code;
    }
}
