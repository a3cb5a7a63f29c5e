using Veche.Api;

namespace Veche.Cli.Tests.Client;

public sealed class SeenRevisionTests
{
    [Fact]
    public void A_client_keeps_the_latest_revision_until_another_cluster_takes_its_write()
    {
        var seen = new Veche.Client.SeenRevision();
        ResponseHeader Header(ulong cluster, long revision) => new() { ClusterId = cluster, Revision = revision };
        seen.Note(Header(1, 9), isWrite: false);
        seen.Note(Header(1, 5), isWrite: true);
        seen.Note(Header(2, 5), isWrite: false);
        Assert.Equal([true, false, false], new[] { Header(1, 8), Header(1, 9), Header(2, 8) }.Select(seen.IsAfter));
        seen.Note(Header(2, 5), isWrite: true);
        Assert.Equal([false, true], new[] { Header(1, 8), Header(2, 4) }.Select(seen.IsAfter));
    }
}
