using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

/// <summary>Nobody can call 0.0.0.0, so nobody is told it.</summary>
public sealed class AdvertisedAddressTests
{
    [Theory]
    [InlineData("http://0.0.0.0:2379")]
    [InlineData("http://[::]:2379")]
    public void A_listener_on_all_addresses_needs_to_say_what_clients_call(string wildcard) => Assert.Equal(
        $"--listen-client-urls has {wildcard}, a wildcard address, which clients cannot connect to. Set the address that clients use: --advertise-client-urls=http://HOST:2379",
        Assert.Throws<OptionException>(() => Parse("--listen-client-urls=http://127.0.0.1:1," + wildcard)).Message);

    [Fact]
    public void An_address_that_can_be_called_is_told_without_asking() =>
        Assert.Equal("http://127.0.0.1:7/", Parse("--listen-client-urls=http://127.0.0.1:7").AdvertiseClientUrls.Single().ToString());

    [Fact]
    public void A_wildcard_among_what_clients_are_told_gives_way_to_the_address_of_the_machine()
    {
        ServerOptions options = Parse("--listen-client-urls=http://0.0.0.0:7", "--advertise-client-urls=http://0.0.0.0:7");
        Assert.DoesNotContain("0.0.0.0", options.AdvertiseClientUrls.Single().Host, StringComparison.Ordinal);
        Assert.Equal(7, options.AdvertiseClientUrls.Single().Port);
        Assert.StartsWith(
            "--advertise-client-urls has http://0.0.0.0:7, which clients cannot connect to; advertising http://",
            options.Warnings.Single(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Members_are_told_the_address_of_the_machine_too()
    {
        ServerOptions options = Parse("--listen-peer-urls=http://0.0.0.0:8");
        Assert.NotEqual("0.0.0.0", options.AdvertisePeerUrls.Single().Host);
        Assert.Equal(options.AdvertisePeerUrls, options.InitialCluster.Select(static member => member.PeerUrl));
        Assert.Empty(options.Warnings);
    }

    [Fact]
    public void What_the_first_members_were_given_stays_as_their_ids_are_made_of_it()
    {
        ServerOptions options = Parse(
            "--listen-peer-urls=http://0.0.0.0:8", "--initial-advertise-peer-urls=http://0.0.0.0:8", "--initial-cluster=default=http://0.0.0.0:8");
        Assert.Equal("0.0.0.0", options.AdvertisePeerUrls.Single().Host);
        Assert.StartsWith("advertising http://0.0.0.0:8, which peers cannot connect to", options.Warnings.Single(), StringComparison.Ordinal);
    }

    private static ServerOptions Parse(params string[] arguments) => ServerOptionsParser.Parse(arguments, static _ => null);
}
