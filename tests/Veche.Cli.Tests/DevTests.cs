using System.Net;
using System.Net.Sockets;
using Spectre.Console;
using Veche.Api;
using Veche.Cli.Dev;
using Veche.Cli.Status;
using Veche.Remote;

namespace Veche.Cli.Tests;

public sealed class DevTests
{
    [Fact]
    public void Members_are_where_etcds_example_has_them()
    {
        Assert.Equal([2379, 22379, 32379], DevLayout.Of(3, 2379, null).Select(static member => member.ClientPort));
        Assert.Equal([2380, 22380, 32380], DevLayout.Of(3, 2379, null).Select(static member => member.PeerPort));
        Assert.All(DevLayout.Of(9, 2379, null), static member => Assert.True(member.PeerPort <= 65535));
        Assert.Equal(18, DevLayout.Of(9, 60_000, null).SelectMany(static member => (int[])[member.ClientPort, member.PeerPort]).Distinct().Count());
    }

    [Fact]
    public void Ports_in_use_are_found()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        Assert.Equal([port], DevLayout.PortsInUse([new DevMember("m1", port, port == 65535 ? 1025 : TestPorts.Free(), null)]));
    }

    [Fact]
    public async Task A_port_in_time_wait_is_not_blamed_on_a_listener()
    {
        Platform.NeedsLinux("other systems bind a port in TIME_WAIT");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        using Socket client = Connect(listener);
        int port = PortOf(client.LocalEndPoint), listening = PortOf(listener.LocalEndpoint);
        using (Socket accepted = listener.AcceptSocket())
        {
            client.Close();
            Assert.Equal(0, accepted.Receive(new byte[1]));
        }

        Task<string?> WhyNotAsync(int taken) => DevPorts.WaitAsync([new("m1", taken, TestPorts.Free(), null)], TimeSpan.Zero, static _ => { }, default);
        Assert.Equal($"port {port} is held by a connection, and nothing listens there; try again later", await WhyNotAsync(port));
        Assert.Equal($"port {listening} is in use; stop what listens there", await WhyNotAsync(listening));
    }

    [Fact]
    public async Task A_port_that_a_connection_holds_is_waited_for()
    {
        Platform.NeedsLinux("other systems bind a port that a connection holds");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        using Socket client = Connect(listener);
        List<string> told = [];
        Task<string?> waiting = DevPorts.WaitAsync([new("m1", PortOf(client.LocalEndPoint), TestPorts.Free(), null)], TimeSpan.FromHours(1), told.Add, default);
        Assert.False(waiting.IsCompleted);

        // A reset leaves no TIME_WAIT.
        client.Close(timeout: 0);
        Assert.Null(await waiting);
        Assert.Contains("waiting up to 3600 s", Assert.Single(told), StringComparison.Ordinal);
    }

    [Fact]
    public void Lines_tell_each_change_once()
    {
        DevMember member = DevLayout.Of(1, 2379, null)[0];
        IReadOnlyList<DevMemberState> starting = [new(member, 10, Unreachable(), string.Empty)];
        IReadOnlyList<DevMemberState> ready = [new(member, 10, Leading(1), string.Empty)];
        IReadOnlyList<DevMemberState> gone = [new(member, null, Unreachable(), "veche: no")];
        Assert.Equal(["m1: started, pid 10, clients at http://127.0.0.1:2379"], DevLines.Changes(null, starting));
        Assert.Equal(["m1: healthy", "leader: m1 in term 1", "cluster ready: 1 of 1 members healthy"], DevLines.Changes(starting, ready));
        Assert.Empty(DevLines.Changes(ready, ready));
        Assert.Equal(["m1: ended (veche: no)"], DevLines.Changes(ready, gone));
    }

    [Theory]
    [InlineData(1, false, "1 more may fail")]
    [InlineData(1, true, "the leader must not fail")]
    [InlineData(0, false, "the leader must not fail")]
    public void Beside_a_witness_the_summary_counts_only_a_follower_that_could_be_elected(int priority, bool isBehind, string verdict)
    {
        var cluster = new Api.Members.DescribeReply();
        cluster.Members.Add([new() { Id = 1, Priority = 1 }, new() { Id = 2, Priority = priority, IsBehindWitnesses = isBehind }, new() { Id = 3, IsWitness = true }]);
        EndpointStatus[] members = [Leading(1) with { More = cluster }, Leading(1), Leading(1)];
        members[1].Response!.Header.MemberId = 2;
        members[2].Response!.Header.MemberId = 3;
        Assert.Contains(verdict, ClusterSummary.Of(members).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_summary_says_what_may_still_fail()
    {
        Assert.Equal((true, "3 of 3 healthy, quorum 2: 1 more may fail"), Summary(Leading(1), Leading(1), Leading(1)));
        Assert.Equal((true, "2 of 3 healthy, quorum 2: not one more may fail"), Summary(Leading(1), Unreachable(), Leading(1)));
        Assert.Equal((false, "1 of 3 healthy, quorum 2: no quorum, writes and linearizable reads stop"), Summary(Leading(1), Unreachable(), Unreachable()));
        Assert.Equal((false, "0 of 3 healthy, quorum 2: the quota is used up, and only reads and deletes work"), Summary(Full(), Full(), Full()));

        static EndpointStatus Full()
        {
            EndpointStatus status = Leading(1);
            status.Response!.Errors.Add("memberID:1 alarm:NOSPACE ");
            return status;
        }
    }

    [Fact]
    public void Rows_show_lag_and_who_does_not_answer()
    {
        IReadOnlyList<StatusRow> rows = StatusRows.ToRows([Leading(1, 20), Leading(1, 15), Unreachable()]);
        Assert.Equal([0UL, 5UL, null], rows.Select(static row => row.Lag));
        Assert.Equal("connection refused", rows[2].Health);
        Assert.Equal("leader", rows[0].Role);
    }

    [Fact]
    public void A_learner_is_healthy_and_no_part_of_a_quorum()
    {
        EndpointStatus learner = Leading(1);
        learner.Response!.IsLearner = true;
        Assert.Equal((true, "4 of 4 healthy, quorum 2: 1 more may fail"), Summary(Leading(1), Leading(1), Leading(1), learner));
        Assert.Equal(
            (false, "2 of 4 healthy, quorum 2: no quorum, writes and linearizable reads stop"), Summary(Leading(1), Unreachable(), Unreachable(), learner));
        Assert.Equal((false, "unknown: no voter answers from here, and a learner still names a leader"), Summary(learner));
    }

    [Theory]
    [InlineData(80)]
    [InlineData(100)]
    public void Nothing_is_cut_from_the_table(int width)
    {
        DevMemberState[] states = [.. DevLayout.Of(3, 2379, null)
            .Select(static member => new DevMemberState(member, 1234567, Leading(12, 123456), string.Empty))];
        states[1] = states[1] with { Status = Unreachable() };
        using var text = new StringWriter();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(text) });
        console.Profile.Width = width;
        console.Write(DevTable.Draw(states, "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379", string.Empty, width));
        string[] lines = text.ToString().ReplaceLineEndings("\n").Split('\n');
        string[] words = [.. lines.SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        Assert.All(
            (string[])["member", "role", "term", "commit", "applied", "lag", "health", "pid", "leader", "123456", "healthy", "starting", "1234567"],
            word => Assert.Contains(word, words));
        Assert.Equal(width == 100, words.Contains("http://127.0.0.1:32379"));
        Assert.Contains("dashboard: http://127.0.0.1:2379/ui/", lines.Select(static line => line.TrimEnd()));
        Assert.Contains("export ETCDCTL_ENDPOINTS=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379", lines.Select(static line => line.TrimEnd()));
    }

    private static (bool, string) Summary(params EndpointStatus[] statuses)
    {
        ClusterSummary summary = ClusterSummary.Of(statuses);
        return (summary.HasQuorum, summary.Text);
    }

    private static EndpointStatus Unreachable() => new("http://x", null, null, "connection refused", TimeSpan.Zero);

    private static EndpointStatus Leading(ulong term, ulong applied = 5) =>
        new(
            "http://x",
            new StatusResponse { Header = new ResponseHeader { MemberId = 1 }, Leader = 1, RaftTerm = term, RaftIndex = applied, RaftAppliedIndex = applied },
            null,
            null,
            TimeSpan.Zero);

    private static int PortOf(EndPoint? endpoint) => ((IPEndPoint)endpoint!).Port;

    private static Socket Connect(TcpListener listener)
    {
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Connect(listener.LocalEndpoint);
        return client;
    }
}
