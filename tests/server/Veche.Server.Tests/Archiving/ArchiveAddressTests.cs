using Veche.Server.Archiving;
using Veche.Server.Options;

namespace Veche.Server.Tests.Archiving;

public sealed class ArchiveAddressTests
{
    /// <summary>Each process is its host name, data directory, peer URL and client URL.</summary>
    [Theory]
    [InlineData("a data db:2380 10.0.0.1:2379", "b data/ db:2380 10.0.0.2:2379", true)]
    [InlineData("a data db:2380 db:2379", "a data staging:2380 db:2379", false)]
    [InlineData("a data db:2380 db:2379", "a copy db:2380 db:2379", false)]
    [InlineData("a data localhost:2380 db:2379", "b data localhost:2380 db:2379", true)]
    [InlineData("a data localhost:2380 db:2379", "a data localhost:2380 staging:2379", false)]
    [InlineData("a data localhost:2380 0.0.0.0:2379", "a data localhost:2380 0.0.0.0:2379", true)]
    [InlineData("a data localhost:2380 0.0.0.0:2379", "b data localhost:2380 0.0.0.0:2379", false)]
    [InlineData("a data localhost:2380 localhost:2379", "a data localhost:2480 localhost:2379", false)]
    public void A_new_container_keeps_its_address_and_a_copy_elsewhere_does_not(string first, string then, bool isSame) =>
        Assert.Equal(isSame, AddressOf(first.Split(' ')) == AddressOf(then.Split(' ')));

    private static string AddressOf(string[] process) => ArchivedServer.AddressOf(
        new ServerOptions { DataDirectory = process[1], AdvertisePeerUrls = [new($"http://{process[2]}")], AdvertiseClientUrls = [new($"http://{process[3]}")] },
        process[0]);
}
