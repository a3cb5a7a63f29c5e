using Veche.Api.Replication;
using Veche.Replica;

namespace Veche.Store.Tests.Standby;

public sealed class ReplacedSourceTests
{
    /// <summary>An archive's follower loads each timeline into one store. With the earlier fingerprint, its standby would mix two histories.</summary>
    [Fact]
    public void A_store_that_is_given_another_history_reports_that_ones_fingerprint()
    {
        using StoreHarness first = StoreHarness.InMemory();
        using StoreHarness second = StoreHarness.InMemory();
        first.Do(StoreHarness.PutOf("a", "1"));
        second.Do(StoreHarness.PutOf("b", "2"));
        static ulong FingerprintOf(StoreHarness source) => source.Store.Report(new FetchRequest { After = 2 }).Fingerprint;
        Assert.NotEqual(FingerprintOf(second), FingerprintOf(first));

        using IStateImage image = second.Store.Capture();
        using var content = new MemoryStream();
        image.WriteTo(content);
        content.Position = 0;
        first.Store.Restore(content, image.Applied);
        Assert.Equal(FingerprintOf(second), FingerprintOf(first));
    }
}
