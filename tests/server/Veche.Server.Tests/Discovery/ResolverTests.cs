using Veche.Server.Discovery;

namespace Veche.Server.Tests.Discovery;

public sealed class ResolverTests
{
    [Theory]
    [InlineData("# nameserver 10.0.0.1|search a.test|nameserver 10.0.0.2|nameserver\tfd00::1 # b", "10.0.0.2:53 [fd00::1]:53")]
    [InlineData("nameserver|nameserver nonsense", "127.0.0.1:53")]
    public void The_name_servers_are_those_of_the_systems_resolver(string file, string servers) =>
        Assert.Equal(servers, string.Join(' ', ResolverSettings.Parse(file.Split('|'), "host", static _ => null).Servers));

    [Theory]
    [InlineData("", "x.y", "x.y x.y.own")]
    [InlineData("search a b.", "x.y", "x.y x.y.a x.y.b")]
    [InlineData("search a ; b|options rotate ndots:5", "x.y", "x.y.a x.y")]
    [InlineData("search a|domain b|options ndots:many", "x.y", "x.y x.y.b")]
    [InlineData("search .", "x.y", "x.y")]
    [InlineData("search a", "x.y.", "x.y.")]
    public void A_name_is_searched_in_the_resolvers_order(string file, string name, string candidates) =>
        Assert.Equal(candidates.Split(' '), ResolverSettings.Parse(file.Split('|'), "host.own", static _ => null).CandidatesFor(name));

    [Fact]
    public void The_environment_overrides_the_file() => Assert.Equal(
        ["x.y.b", "x.y"],
        ResolverSettings.Parse(["search a", "options ndots:0"], "host", static name => name == "LOCALDOMAIN" ? "b" : "ndots:2").CandidatesFor("x.y"));

    [Fact]
    public async Task Only_the_first_search_domain_with_records_counts()
    {
        await using var dns = new NameServer(new()
        {
            ["_etcd-server._tcp.etcd.ns.svc.cluster.test"] = [("a.test", 1), ("no/host", 3)],
            ["_etcd-server._tcp.etcd.ns.svc.company.test"] = [("b.test", 2)],
        });
        var settings = new ResolverSettings([dns.Address], ["svc.cluster.test", new string('x', 300), "cluster.test", "company.test"], MinDots: 5);
        (IReadOnlyList<SrvPlace> places, _) = await SrvLookup.SearchAsync([("http", "etcd-server")], "etcd.ns.svc", null, settings, CancellationToken.None);
        Assert.Equal(new Uri("http://a.test:1"), Assert.Single(places).Url);
    }
}
