using System.CommandLine;
using System.CommandLine.Invocation;
using Veche.Cli.Audit;
using Veche.Cli.Backups;
using Veche.Cli.Completion;
using Veche.Cli.Dev;
using Veche.Cli.Doctor;
using Veche.Cli.Drills;
using Veche.Cli.Embedded;
using Veche.Cli.Endpoints;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Cli.Lab;
using Veche.Cli.Leases;
using Veche.Cli.Load;
using Veche.Cli.Locks;
using Veche.Cli.Members;
using Veche.Cli.Mirrors;
using Veche.Cli.Past;
using Veche.Cli.Plan;
using Veche.Cli.Proxies;
using Veche.Cli.Rollbacks;
using Veche.Cli.Sessions;
using Veche.Cli.Simulate;
using Veche.Cli.Snapshots;
using Veche.Cli.Standby;
using Veche.Cli.Status;
using Veche.Cli.Transactions;
using Veche.Cli.Undo;
using Veche.Cli.Upkeep;
using Veche.Cli.Users;
using Veche.Cli.Watches;
using Veche.Proxy;
using Veche.Proxy.Gateway;
using Veche.Remote;
using Veche.Server.Options;

namespace Veche.Cli;

/// <summary>All commands.</summary>
internal static class CommandLine
{
    // Built once for a process that runs many commands, as tests do: the common options are static, and each keeps a list of every command it was added to.
    private static readonly Lazy<RootCommand> ToRun = new(static () => Create());
    private static readonly Lazy<RootCommand> ToComplete = new(static () => Create(isAsked: true));

    /// <param name="isAsked">A shell wants to know what there is: with the flags of the commands that have a parser of their own.</param>
    public static RootCommand Create(bool isAsked = false) => GroupedHelp.CreateRoot(
        "Veche: consensus, and a coordination store that speaks the etcd v3 API.",
        new("Start here",
        [
            DevCommand.Create(),
            ServeCommand.Describe().WithFlags(isAsked ? ServerOptionsParser.Help : string.Empty),
            StatusCommand.Create(),
        ]),
        new("Read and write keys",
        [
            KeyCommands.CreateGet(),
            KeyCommands.CreatePut(),
            KeyCommands.CreateDelete(),
            TxnCommand.Create(),
            WatchCommand.Create(),
            HistoryCommand.Create(),
            UndoCommand.Create(),
            SessionCommands.CreateSession(),
            SessionCommands.CreateOutcome(),
        ]),
        new("Query a replicated database", [SqlCommand.Create()]),
        new("Coordinate processes", [LeaseCommand.Create(), LockCommand.Create(), ElectCommand.Create(), HoldersCommand.Create()]),
        new("Find a problem", [DoctorCommand.Create(), TopCommand.Create(), EndpointCommand.Create(), AlarmCommand.Create()]),
        new("Free disk space", [UsageCommand.Create(), CompactCommand.Create(), DefragCommand.Create()]),
        new("Change members", [MemberCommand.Create(), MoveLeaderCommand.Create(), AutopilotCommand.Create(), PlanCommand.Create()]),
        new("Back up and recover",
        [
            SnapshotCommand.Create(),
            BackupCommand.Create(),
            SnapshotCommand.CreateRestore(),
            RecoverCommand.Create(),
            StandbyCommands.Create(),
            RollbackCommand.Create(),
            MirrorCommand.Create(),
            HelmRollbackCommand.Create(),
        ]),
        new("Control access", [AuthCommand.Create(), UserCommand.Create(), RoleCommand.Create(), AuditCommand.Create()]),
        new("Run a proxy",
        [
            GatewayCommand.Describe().WithFlags(isAsked ? GatewayOptions.Help : string.Empty),
            GrpcProxyCommand.Describe().WithFlags(isAsked ? GrpcProxyOptions.Help : string.Empty),
        ]),
        new("Test and simulate", [DrillCommand.Create(), CheckCommand.Create(), SimulateCommand.Create(), ExploreCommand.Create(), LabCommand.Create()]),
        new("This program", [CompletionCommand.Create(), VersionCommand.Create()])).WithTypedValues();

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

        if (parsed.CommandResult.Command.Name == DevCommand.Name || SqlCommand.IsShell(parsed))
        {
            // Null turns the library's handlers of signals off. This command has its own.
            configuration.ProcessTerminationTimeout = null;
        }
        else if (parsed.CommandResult.Command.Name is DrillCommand.Name or LockCommand.Name)
        {
            // A drill first undoes its faults and removes its keys. A lock is held until its command has ended, however long that takes.
            configuration.ProcessTerminationTimeout = Timeout.InfiniteTimeSpan;
        }
        else if (parsed.CommandResult.Command.Name == UndoCommand.Name)
        {
            configuration.ProcessTerminationTimeout = UndoCommand.TimeToReport;
        }
        else if (PromoteCommand.Is(parsed.CommandResult.Command))
        {
            configuration.ProcessTerminationTimeout = PromoteCommand.TimeToReport;
        }

        int code = await parsed.InvokeAsync(configuration, cancellationToken).ConfigureAwait(false);
        return parsed.Action is ParseErrorAction ? WrongCommandLine.CodeOf(parsed.CommandResult.Command) : code;
    }
}
