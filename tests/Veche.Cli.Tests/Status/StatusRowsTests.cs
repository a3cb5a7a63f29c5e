using Spectre.Console;
using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Cli.Status;
using Veche.Remote;

namespace Veche.Cli.Tests.Status;

public sealed class StatusRowsTests
{
    [Theory]
    [InlineData(80)]
    [InlineData(100)]
    [InlineData(200)]
    public void A_narrow_terminal_gets_fewer_columns_and_all_letters(int width)
    {
        string[] endpoints = ["http://member-1.example:2379", "http://member-2.example:2379", "http://member-3.example:2379"];
        FittingTable fitting = StatusRows.ToTable(StatusRows.ToRows([.. endpoints.Select(Healthy)]), width);
        using var text = new StringWriter();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(text) });
        console.Profile.Width = width;
        console.Write(fitting.Table);
        string[] lines = text.ToString().ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(7, lines.Length);
        string[] words = [.. lines.SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        Assert.All([.. endpoints, "endpoint", "role", "lag", "health", "follower", "healthy"], word => Assert.Contains(word, words));
        Assert.All(fitting.LeftOut, column => Assert.DoesNotContain(column, words));
        Assert.Equal(width == 200, fitting.LeftOut.Count == 0);
    }

    [Fact]
    public void A_leader_that_commits_nothing_is_no_healthy_cluster()
    {
        EndpointStatus[] statuses = [.. Enumerable.Range(1, 3).Select(static member =>
        {
            EndpointStatus status = Healthy("http://" + member);
            status.Response!.Header.MemberId = (ulong)member;
            return status with
            {
                Member = new Member { ID = (ulong)member },
                More = new DescribeReply { Condition = "member 1 leads, but has committed nothing for 9 s" }
            };
        })];
        ClusterSummary summary = ClusterSummary.Of(statuses);
        Assert.False(summary.HasQuorum);
        Assert.Equal("0 of 3 healthy, quorum 2: there is a leader, but writes make no progress: the column health says why", summary.Text);
    }

    [Theory]
    [InlineData("http://new:2380", true, true, 1, "it is unknown whether one more may fail, because m2 does not reach m3")]
    [InlineData("http://new:2380", true, false, 1, "1 more may fail")]
    [InlineData("http://localhost:2380", false, false, 0, "1 more may fail")]
    [InlineData("http://m3:2380", true, false, 0, "1 more may fail")]
    public void A_moved_member_is_named_and_may_cost_the_tolerance(string advertised, bool isFoundElsewhere, bool isCutOff, int named, string verdict)
    {
        EndpointStatus[] statuses = [.. ((ulong[])[1, 2, 3]).Select(id =>
        {
            EndpointStatus status = Healthy($"http://m{id}");
            status.Response!.Header.MemberId = id;
            var more = new DescribeReply { Self = id, AdvertisedPeerUrls = { id == 3 ? advertised : $"http://m{id}:2380" } };
            more.NotAtPeerUrl.AddRange(id == 2 && isFoundElsewhere ? [3] : []);
            more.Disconnected.AddRange(id == 2 && isCutOff ? [3] : []);
            return status with { Member = new Member { ID = id, Name = $"m{id}", PeerURLs = { $"http://m{id}:2380" } }, More = more };
        })];
        Assert.Equal($"3 of 3 healthy, quorum 2: {verdict}", ClusterSummary.Of(statuses).Text);
        Assert.Equal(named, MovedMembers.Of(statuses).Count());
    }

    [Fact]
    public void Members_that_are_behind_in_an_upgrade_are_named()
    {
        EndpointStatus[] statuses = [.. new[] { (1UL, "3.5.30"), (2UL, "3.4.23"), (3UL, "3.5.30") }.Select(static member =>
        {
            EndpointStatus status = Healthy("http://" + member.Item1);
            status.Response!.Version = member.Item2;
            status.Response.Header.MemberId = member.Item1;
            return status with { Member = new Member { ID = member.Item1, Name = "m" + member.Item1 } };
        })];
        Assert.Equal(
            "m2 on 3.4.23, m1 and m3 on 3.5.30: the cluster speaks the lowest version until the last member is updated", ClusterSummary.VersionsOf(statuses));
        Assert.Null(ClusterSummary.VersionsOf([statuses[0], statuses[2]]));
    }

    [Fact]
    public void Releases_with_the_same_version_of_etcd_are_told_apart()
    {
        static EndpointStatus Member(ulong id, string? version, int level) => Healthy("http://m" + id) with
        {
            Response = new StatusResponse { Header = new ResponseHeader { MemberId = id }, Version = "3.5.30" },
            Member = new Member { ID = id, Name = "m" + id },
            More = version is null ? null : new Api.Members.DescribeReply { VecheVersion = version, FeatureLevel = level },
        };

        Assert.Equal(
            "m3 on Veche 1.0.0 (feature level 7), m2 on Veche 0.9.0 (feature level 8), m1 on Veche 0.10.0 (feature level 8): "
                + "the cluster speaks the lowest version until the last member is updated",
            ClusterSummary.VersionsOf([Member(1, "0.10.0", 8), Member(2, "0.9.0", 8), Member(3, "1.0.0", 7)]));
        Assert.Equal(
            "m2 on Veche (feature level 0), m1 on Veche 0.1.0 (feature level 7): "
                + "members refuse a build below feature level 7. Stop all members, upgrade them, and start them",
            ClusterSummary.VersionsOf([Member(1, "0.1.0", 7), Member(2, "", 0)]));
        Assert.Null(ClusterSummary.VersionsOf([Member(1, "0.9.0", 2), Member(2, "0.9.0", 2), Member(3, null, 0)]));
    }

    private static EndpointStatus Healthy(string endpoint) => new(
        endpoint,
        new StatusResponse
        {
            Header = new ResponseHeader { MemberId = 0x123456789abcdef0 },
            Leader = 1,
            RaftTerm = 12,
            RaftIndex = 1_234_567,
            RaftAppliedIndex = 1_234_567,
            Version = "3.5.30",
            DbSize = 123_456_789
        },
        new Member { ID = 0x123456789abcdef0, Name = "m1" },
        null,
        TimeSpan.FromMilliseconds(12.3));
}
