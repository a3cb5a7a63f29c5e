using System.Diagnostics;
using System.Globalization;
using Veche.Cli.Dev;
using Veche.Cli.Tests.Client;
using Veche.Remote;
using Veche.Server;

namespace Veche.Cli.Tests;

/// <summary>What <c>veche dev</c> does with processes and files.</summary>
[Trait("Category", "Slow")]
public sealed class DevProcessTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-dev-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_member_that_does_not_stop_is_not_left_behind()
    {
        using ChildProcess dev = ChildProcess.Veche("dev", "--memory", "--nodes", "1", "--base-port", BasePort().ToString(CultureInfo.InvariantCulture));
        string started = await ChildProcess.LineWithAsync(dev.Output, "m1: started");
        int member = int.Parse(started.Split("pid ")[1].Split(',')[0], CultureInfo.InvariantCulture);
        await ChildProcess.LineWithAsync(dev.Output, "cluster ready");
        ChildProcess.Halt(member);
        Assert.Equal(0, await dev.TerminateAsync());
        Assert.EndsWith("stopping\nstopped\n", await ChildProcess.RestOfAsync(dev.Output), StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => Process.GetProcessById(member));
    }

    [Fact]
    public async Task With_a_standby_the_commands_that_are_printed_work()
    {
        // The sites are too far apart for two calls of TestPorts, and a whole run of its ports would be taken from the other tests. No test uses these.
        int basePort = Enumerable.Range(0, 400).Select(static i => 5000 + (2 * ((Environment.ProcessId + i) % 400))).First(static port =>
            DevLayout.Of(1, port, null) is var first && DevLayout.PortsInUse([.. first, .. DevLayout.SecondSite(first)]).Count == 0);
        using ChildProcess dev = ChildProcess.Veche(
            "dev", "--standby", "--memory", "--nodes", "1", "--base-port", basePort.ToString(CultureInfo.InvariantCulture));
        List<string[]> commands = [];
        while (commands.Count < 5)
        {
            commands.Add((await ChildProcess.LineWithAsync(dev.Output, "try: veche ")).Split('#')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)[2..]);
        }

        await ChildProcess.LineWithAsync(dev.Output, "site s: standby");
        foreach (string[] command in commands)
        {
            // After a switchover, the old primary takes a moment to learn the outcome.
            await UntilAsync(async () => await Run.CommandAsync("standby", "status", command[^2], command[^1], "--timeout", "60s") is { Code: 0 } status
                && !status.Output.Contains("promotion:", StringComparison.Ordinal));
            Ended ended = await Run.CommandAsync([.. command, "--timeout", "60s"]);
            Assert.True(ended.Code == 0, ended.ToString());
        }

        Assert.Equal(0, await dev.TerminateAsync());
    }

    [Fact]
    public async Task A_member_stops_when_its_parent_was_killed_and_nobody_asks_how_it_ended()
    {
        int[] ports = TestPorts.Free(2);

        // The outer shell becomes a program that never asks. The member is the last that writes to the error stream.
        using ChildProcess shell = ChildProcess.Shell(
            """sh -c 'echo $$; "$@" --parent-pid $$; :' sh "$@" & exec sleep 1000 2>/dev/null""",
            "sh",
            "dotnet",
            ChildProcess.Program,
            "serve",
            "--memory",
            "--listen-client-urls",
            $"http://127.0.0.1:{ports[0]}",
            "--advertise-client-urls",
            $"http://127.0.0.1:{ports[0]}",
            "--listen-peer-urls",
            $"http://127.0.0.1:{ports[1]}");
        int parent = int.Parse((await shell.Output.ReadLineAsync(TestContext.Current.CancellationToken))!, CultureInfo.InvariantCulture);
        await ChildProcess.LineWithAsync(shell.Error, "ready to serve");
        ChildProcess.KillNow(parent);
        await ChildProcess.RestOfAsync(shell.Error);
    }

    [Fact]
    public async Task Data_says_how_its_cluster_has_to_be_started()
    {
        int basePort = BasePort();
        DevMember member = DevLayout.Of(1, basePort, _directory)[0];
        Assert.Null(DevData.In(_directory));
        await using (await Run.MemberAsync(options => options with
        {
            Memory = false,
            Name = member.Name,
            DataDirectory = member.Directory!,
            ListenPeerUrls = [new Uri(member.PeerUrl)],
            AdvertisePeerUrls = [new Uri(member.PeerUrl)],
            InitialCluster = [(member.Name, new Uri(member.PeerUrl))],
        }))
        {
            Assert.Equal(new DevData(1, basePort), DevData.In(_directory));
        }

        Ended other = await Run.CommandAsync("dev", "--nodes", "3", "--base-port", "7379", "--data-dir", _directory);
        Assert.Equal(1, other.Code);
        Assert.Contains($"with --nodes 1 --base-port {basePort}", other.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Where_nothing_can_be_written_is_said_in_a_line()
    {
        string file = Path.Combine(_directory, "file");
        await File.WriteAllTextAsync(file, string.Empty, TestContext.Current.CancellationToken);
        Ended ended = await Run.CommandAsync(
            "dev", "--nodes", "1", "--base-port", BasePort().ToString(CultureInfo.InvariantCulture), "--data-dir", Path.Combine(file, "data"));
        Assert.Equal(1, ended.Code);
        Assert.StartsWith("veche: no data can be kept in ", ended.Error, StringComparison.Ordinal);
        Assert.Single(ended.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task A_full_disk_costs_lines_of_the_log_and_nothing_else()
    {
        Platform.LinkToFullDevice(Path.Combine(_directory, "member.log"));
        using var member = new MemberProcess(new DevMember("m1", 0, 0, _directory), static () =>
            new ProcessStartInfo("sh", ["-c", "echo one >&2; echo two >&2"]));
        member.Start();
        await UntilAsync(() => member.LastLine == "two");
    }

    [Fact]
    public async Task Members_are_well_when_authentication_is_on()
    {
        await using VecheServer server = await Run.MemberAsync();
        string endpoint = server.ClientAddresses[0];
        foreach (string command in (string[])["user add root --new-user-password r", "user grant-role root root", "auth enable"])
        {
            Assert.Equal(0, (await Run.CommandAsync([.. command.Split(' '), "--endpoints", endpoint])).Code);
        }

        var refused = new EndpointStatus(endpoint, null, null, "etcdserver: user name is empty", TimeSpan.Zero);
        using var open = new OpenStatus([endpoint]);
        EndpointStatus status = await open.AskAsync(refused, TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        Assert.True(status is { IsHealthy: true, IsLeader: true, Error: null }, status.Error);
        Assert.Equal((ulong)server.Status.Term, status.Response!.RaftTerm);
        Assert.InRange(status.Response.RaftIndex, 4UL, (ulong)server.Status.CommitIndex);
    }

    /// <summary>For one member: the next port is free too.</summary>
    private static int BasePort()
    {
        int[] ports;
        do
        {
            ports = TestPorts.Free(2);
        }
        while (ports[1] != ports[0] + 1);

        return ports[0];
    }
}
