using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Server.Dashboard;
using Veche.Server.Membership;
using Veche.Server.Options;

namespace Veche.Server.Tests.Dashboard;

/// <summary>What a replacement does next, by the members there are.</summary>
public sealed class ReplaceStepTests
{
    private static readonly ReplaceRequest Plan = ReplaceStep.Wanted(3, "m4", ["http://NEW:2380/"]);

    [Fact]
    public void One_that_is_well_goes_last()
    {
        Assert.Equal("add", Next(Plan, [Voter(1), Voter(2), Voter(3)], Well(1, 2, 3)));
        Assert.Equal("await start", Next(Plan, [Voter(1), Voter(2), Voter(3), New(learner: true, name: "")], Well(1, 2, 3)));
        Assert.Equal("promote 9", Next(Plan, [Voter(1), Voter(2), Voter(3), New(learner: true)], Well(1, 2, 3)));
        Assert.Equal("remove 3", Next(Plan, [Voter(1), Voter(2), Voter(3), New(learner: false)], Well(1, 2, 3, 9)));
        Assert.Equal("done", Next(Plan, [Voter(1), Voter(2), New(learner: false)], Well(1, 2, 9)));
    }

    [Fact]
    public void One_that_is_down_goes_first()
    {
        Assert.Equal("remove 3 first", Next(Plan, [Voter(1), Voter(2), Voter(3)], Well(1, 2)));
        Assert.Equal("add", Next(Plan, [Voter(1), Voter(2)], Well(1, 2)));
        Assert.Equal("promote 9", Next(Plan, [Voter(1), Voter(2), New(learner: true)], Well(1, 2)));
    }

    [Fact]
    public void Another_voter_s_URL_is_not_taken_for_the_new_member()
    {
        Refused("has the name 'm1', not 'm4'", ReplaceStep.Wanted(3, "m4", ["http://m1:2380"]), [Voter(1), Voter(2), Voter(3)], Well(1, 2, 3));
        Refused("at the same time", ReplaceStep.Wanted(3, "m4", ["http://m1:2380", "http://new:2380"]), [Voter(1), Voter(2), Voter(3)], Well(1, 2));
    }

    [Theory]
    [InlineData("", "http://new:2380")]
    [InlineData("a,b", "http://new:2380")]
    [InlineData("m4", "new:2380")]
    [InlineData("m4", "http://new")]
    public void A_member_that_could_not_start_is_refused_before_the_old_one_is_removed(string name, string url) =>
        Assert.Equal(StatusCode.InvalidArgument, Assert.Throws<RpcException>(() => ReplaceStep.Wanted(3, name, [url])).StatusCode);

    [Fact]
    public void The_start_command_has_the_TLS_settings_and_is_quoted_for_the_shell()
    {
        var options = new ServerOptions
        {
            AdvertiseClientUrls = [new Uri("https://m1:2379")],
            ClientTls = new TlsFiles("/c.crt", "/c.key", null, RequireClientCertificate: false) { RevocationFile = "/c.crl" },
            PeerTls = new TlsFiles("/p.crt", "/p.key", "/ca.crt", RequireClientCertificate: true) { AllowedCommonNames = ["peer"] },
        };
        Assert.Equal(
            [
                "veche serve", @"'--name=it'\''s'", @"'--initial-cluster=m1=http://m1:2380,it'\''s=http://new:2380'", "--initial-cluster-state=existing",
                "--initial-advertise-peer-urls=http://new:2380", "--listen-peer-urls=http://0.0.0.0:2380", "--advertise-client-urls=https://new:2379",
                "--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/c.crt", "--key-file=/c.key", "--client-crl-file=/c.crl", "--peer-cert-file=/p.crt",
                "--peer-key-file=/p.key", "--peer-trusted-ca-file=/ca.crt", "--peer-client-cert-auth=true", "--peer-cert-allowed-cn=peer",
            ],
            MemberCommands.Serve(ReplaceStep.Wanted(3, "it's", Plan.PeerUrls), [Voter(1), New(learner: true, name: "")], options).Split(" \\\n  "));
    }

    [Fact]
    public void Nothing_begins_while_another_is_down() => Refused("m1 does not answer", Plan, [Voter(1), Voter(2), Voter(3)], Well(2, 3));

    [Fact]
    public void Nothing_begins_without_a_quorum() => Refused("no quorum", Plan, [Voter(1), Voter(3)], Well(1));

    [Fact]
    public void Nothing_begins_beside_another_learner() =>
        Refused("a learner already", Plan, [Voter(1), Voter(2), Voter(3), new Member { ID = 8, Name = "m8", IsLearner = true }], Well(1, 2, 3, 8));

    [Fact]
    public void Names_and_places_are_not_used_twice()
    {
        Refused("the name 'm1' already", ReplaceStep.Wanted(3, "m1", Plan.PeerUrls), [Voter(1), Voter(2), Voter(3)], Well(1, 2, 3));
        Refused("at the same time", ReplaceStep.Wanted(3, "m4", ["http://m3:2380"]), [Voter(1), Voter(2), Voter(3)], Well(1, 2, 3));
    }

    [Fact]
    public void One_that_is_down_may_be_replaced_in_its_place_under_its_name()
    {
        ReplaceRequest inPlace = ReplaceStep.Wanted(3, "m3", ["http://m3:2380"]);
        Member back = new() { ID = 9, PeerURLs = { "http://m3:2380" }, IsLearner = true };
        Assert.Equal("remove 3 first", Next(inPlace, [Voter(1), Voter(2), Voter(3)], Well(1, 2)));
        Assert.Equal("await start", Next(inPlace, [Voter(1), Voter(2), back], Well(1, 2)));
        back.Name = "m3";
        back.IsLearner = false;
        Assert.Equal("done", Next(inPlace, [Voter(1), Voter(2), back], Well(1, 2, 9)));
    }

    [Fact]
    public void An_old_leader_hands_over_first() =>
        Assert.True(ReplaceStep.Next(Plan, [Voter(3), New(learner: false)], static _ => true, oldLeads: true) is { HandsOver: true, Request.Remove: 3 });

    private static string Next(ReplaceRequest wanted, IReadOnlyList<Member> members, IReadOnlySet<ulong> healthy) =>
        ReplaceStep.Next(wanted, members, healthy.Contains, oldLeads: false) switch
        {
            { Request.Add.IsLearner: true } => "add",
            { Request: { HasPromote: true } request } => $"promote {request.Promote}",
            { Request: { } request } step => $"remove {request.Remove}{(step.RemovesOldFirst ? " first" : "")}",
            var step => step.AwaitsStart ? "await start" : "done",
        };

    private static void Refused(string why, ReplaceRequest plan, IReadOnlyList<Member> members, IReadOnlySet<ulong> healthy)
    {
        RpcException refused = Assert.Throws<RpcException>(() => Next(plan, members, healthy));
        Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
    }

    private static Member Voter(ulong id) => new() { ID = id, Name = $"m{id}", PeerURLs = { $"http://m{id}:2380" }, ClientURLs = { $"http://m{id}:2379" } };

    private static Member New(bool learner, string name = "m4") => new() { ID = 9, Name = name, PeerURLs = { "http://new:2380" }, IsLearner = learner };

    private static HashSet<ulong> Well(params ulong[] ids) => [.. ids];
}
