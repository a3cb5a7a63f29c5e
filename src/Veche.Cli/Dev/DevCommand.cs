using System.CommandLine;
using System.Runtime.InteropServices;
using Spectre.Console;
using Veche.Remote;

namespace Veche.Cli.Dev;

/// <summary><c>veche dev</c>: a cluster on this machine, each member a process of its own.</summary>
internal static class DevCommand
{
    public const string Name = "dev";
    private const int DefaultBasePort = 2379;
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = $"Number of members, 1 to {DevLayout.MaxNodes}.", DefaultValueFactory = static _ => 3 };
        var basePort = new Option<int>("--base-port")
        {
            Description = "Client port of the first member; its peer port is the next. The others are at +20000, +30000, …, or 10 apart if those do not fit.",
            DefaultValueFactory = static _ => DefaultBasePort
        };
        var directory = new Option<string>("--data-dir") { Description = "Where the members keep their data.", DefaultValueFactory = static _ => ".veche" };
        var memory = new Option<bool>("--memory") { Description = "Keep nothing on disk." };
        var standby = new Option<bool>("--standby") { Description = $"Start a second cluster that follows the first, {DevLayout.SiteOffset} ports above it." };
        var command = new Command(Name, "Start a cluster on this machine: three members at ports 2379, 22379 and 32379 for any etcd client.")
        {
            nodes, basePort, directory, memory, standby
        };
        command.SetAction(async (parsed, _) =>
            await RunAsync(
                parsed.GetValue(nodes),
                parsed.GetValue(basePort),
                parsed.GetValue(memory) ? null : Path.GetFullPath(parsed.GetValue(directory)!),
                parsed.GetValue(standby),
                parsed.InvocationConfiguration.Error).ConfigureAwait(false));
        return command;
    }

    private static async Task<int> RunAsync(int nodes, int basePort, string? directory, bool hasStandby, TextWriter error)
    {
        if (nodes is < 1 or > DevLayout.MaxNodes || basePort is < 1024 or > 65_000)
        {
            await error.WriteLineAsync(nodes is < 1 or > DevLayout.MaxNodes
                ? $"veche: --nodes is from 1 to {DevLayout.MaxNodes}, not {nodes}"
                : $"veche: --base-port is from 1024 to 65000, not {basePort}").ConfigureAwait(false);
            return ExitCode.Usage;
        }

        using var stop = new CancellationTokenSource();
        using PosixSignalRegistration interrupt = OnSignal(PosixSignal.SIGINT, stop);
        using PosixSignalRegistration terminate = OnSignal(PosixSignal.SIGTERM, stop);
        IReadOnlyList<DevMember> members = DevLayout.Of(nodes, basePort, directory);
        members = hasStandby ? [.. members, .. DevLayout.SecondSite(members)] : members;
        using var cluster = new DevCluster(members);
        using DevStandby? standby = hasStandby ? new DevStandby(members) : null;
        try
        {
            if (await WhyNotAsync(nodes, basePort, directory, members, stop.Token).ConfigureAwait(false) is { } reason)
            {
                await error.WriteLineAsync($"veche: {reason}").ConfigureAwait(false);
                return ExitCode.Refused;
            }

            cluster.Start();
        }
        catch (OperationCanceledException)
        {
            return ExitCode.Done;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            await error.WriteLineAsync(
                $"veche: no data can be kept in {directory}: {exception.Message} Name another --data-dir, or use --memory.").ConfigureAwait(false);
            return ExitCode.Refused;
        }

        Task<string?> drills = cluster.ServeDrillsAsync(stop.Token);
        await ShowAsync(cluster, standby, directory, stop).ConfigureAwait(false);
        if (await drills.ConfigureAwait(false) is { } problem)
        {
            Tell($"`veche drill` could not be offered to kill members: {problem}");
        }

        Tell("stopping");
        await cluster.StopAsync().ConfigureAwait(false);
        Tell("stopped");
        return ExitCode.Done;
    }

    /// <summary>Why the cluster cannot be started as it is asked for, and what to do; null when it can.</summary>
    private static async Task<string?> WhyNotAsync(int nodes, int basePort, string? directory, IReadOnlyList<DevMember> members, CancellationToken stopping)
    {
        DevData? data = DevData.In(directory);
        if (data is not null && data != new DevData(nodes, basePort))
        {
            return $"{directory} has the data of a cluster with --nodes {data.Nodes} --base-port {data.BasePort}, and its members cannot be changed. Start it with these options, or create another cluster: name another --data-dir, or remove this one.";
        }

        if (members.Any(static member => member.PeerPort > System.Net.IPEndPoint.MaxPort))
        {
            return $"with --base-port {basePort}, the standby's ports would be above {System.Net.IPEndPoint.MaxPort}; choose a lower one";
        }

        return await DevPorts.WaitAsync(members, DevPorts.MaxWait, Tell, stopping).ConfigureAwait(false) is not { } taken ? null
            : $"{taken}, or choose another --base-port{(data is null ? string.Empty : " with another --data-dir")}";
    }

    private static async Task ShowAsync(DevCluster cluster, DevStandby? standby, string? directory, CancellationTokenSource stop)
    {
        bool hasTerminal = !Console.IsOutputRedirected && !Console.IsInputRedirected && AnsiConsole.Profile.Capabilities.Ansi;
        try
        {
            await (hasTerminal ? ShowTableAsync(cluster, standby, stop) : PrintLinesAsync(cluster, standby, directory, stop.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Asked to stop.
        }
    }

    private static PosixSignalRegistration OnSignal(PosixSignal signal, CancellationTokenSource stop) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            stop.Cancel();
        });

    private static void Tell(string line)
    {
        try
        {
            Console.WriteLine(line);
        }
        catch (IOException)
        {
            // It goes to a file, and the disk is full. The cluster goes on, and is stopped, without it.
        }
    }

    private static async Task PrintLinesAsync(DevCluster cluster, DevStandby? standby, string? directory, CancellationToken cancellationToken)
    {
        Tell($"endpoints: {cluster.Endpoints}");
        Tell($"dashboard: {cluster.Dashboard}");
        Tell(directory is null ? "data: in memory" : $"data: {directory}");
        foreach (string line in standby?.Commands.Select(static command => $"try: {command}") ?? [$"export ETCDCTL_ENDPOINTS={cluster.Endpoints}"])
        {
            Tell(line);
        }

        IReadOnlyList<DevMemberState>? before = null;
        string[] rolesBefore = [];
        using var timer = new PeriodicTimer(LookInterval);
        do
        {
            IReadOnlyList<DevMemberState> now = await cluster.LookAsync(cancellationToken).ConfigureAwait(false);
            string[] roles = standby is null ? []
                : [.. (await standby.LookAsync(now, cancellationToken).ConfigureAwait(false)).Select(static site => site.Role)];
            foreach (string line in DevLines.Changes(before, now).Concat(roles.Except(rolesBefore)))
            {
                Tell(line);
            }

            (before, rolesBefore) = (now, roles);
        }
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false));
    }

    private static string Restart(DevCluster cluster)
    {
        if (cluster.KeepsNothing)
        {
            return "an in-memory member has lost its votes and its log, and cannot rejoin: start a new cluster, or run without --memory";
        }

        try
        {
            return cluster.StartOneThatIsDown() is { } started ? $"started {started}" : "all members run";
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return $"it cannot be started: {exception.Message}";
        }
    }

    private static async Task ShowTableAsync(DevCluster cluster, DevStandby? standby, CancellationTokenSource stop)
    {
        string note = string.Empty;
        IReadOnlyList<DevMemberState> states = await cluster.LookAsync(stop.Token).ConfigureAwait(false);
        await AnsiConsole.Live(DevTable.Draw(states, cluster.Endpoints, note, AnsiConsole.Profile.Width)).AutoClear(true).StartAsync(async live =>
        {
            using var timer = new PeriodicTimer(LookInterval);
            do
            {
                while (Console.KeyAvailable)
                {
                    switch (char.ToLowerInvariant(Console.ReadKey(intercept: true).KeyChar))
                    {
                        case 'k':
                            note = await cluster.KillLeaderAsync(states, stop.Token).ConfigureAwait(false);
                            break;
                        case 'r':
                            note = Restart(cluster);
                            break;
                        case 'q':
                            await stop.CancelAsync().ConfigureAwait(false);
                            return;
                    }
                }

                states = await cluster.LookAsync(stop.Token).ConfigureAwait(false);
                IEnumerable<string>? sites = standby is null ? null
                    : (await standby.LookAsync(states, stop.Token).ConfigureAwait(false)).Select(static site => site.Detail).Concat(standby.Commands);
                live.UpdateTarget(DevTable.Draw(states, cluster.Endpoints, note, AnsiConsole.Profile.Width, sites));
            }
            while (await timer.WaitForNextTickAsync(stop.Token).ConfigureAwait(false));
        }).ConfigureAwait(false);
    }
}
