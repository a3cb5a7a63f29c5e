using Google.Protobuf;
using Veche.Api;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Server.Archiving;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Tests.Archiving;

/// <summary>Members that archive their log, and what can be restored from that.</summary>
[Trait("Category", "Slow")]
public sealed class ArchiveTests : SocketClusterTests
{
    private string Archive => Path.Combine(DataDirectory, "archive");

    protected override ServerOptions Usual(ServerOptions options) =>
        options with { Archive = Archive, ArchiveInterval = TimeSpan.FromMilliseconds(100), StateHashInterval = TimeSpan.FromMilliseconds(500) };

    [Fact]
    public async Task What_was_there_before_a_bad_delete_comes_back_through_restarts_and_changes_of_leader()
    {
        (string Name, Uri Url)[] places = Places(3);
        await Task.WhenAll(places.Select(place => StartAsync(place.Name, places)));
        await PutAsync("m0", 0, 20);
        string leader = await LeaderAsync();

        // In an empty archive, the leader that stops and its successor could each begin a timeline.
        await UntilAsync(() => Servers[leader].Archive!.Through > 0);
        await StopAsync(leader);
        string other = Servers.Keys.First();
        await PutAsync(other, 20, 40);
        await StartAsync(leader, places);
        long before = await PutAsync(leader, 40, 60);
        DeleteRangeResponse deleted = await new KV.KVClient(ChannelTo(leader)).DeleteRangeAsync(new DeleteRangeRequest { Key = B("k"), RangeEnd = B("l") });
        Assert.Equal(60, deleted.Deleted);
        long after = deleted.Header.Revision;
        long last = Servers[leader].Status.AppliedIndex;
        await UntilAsync(() => Directory.Exists(Archive) && Read(archive => archive.Catalog.Latest?.End?.Last.Index >= last));

        Assert.Single(Read(static archive => archive.Catalog.Stretches));
        var options = new ServerOptions
        {
            Name = "new",
            DataDirectory = Path.Combine(DataDirectory, "new"),
            InitialCluster = [("new", new Uri("http://localhost:2380"))],
            AdvertisePeerUrls = [new Uri("http://localhost:2380")]
        };
        RestoredPoint point = Read(archive => ArchiveRestore.Restore(archive, new ArchiveTarget(before, null), options, 0));
        Assert.Equal((before, 60), (point.Revision, point.Keys));
        using (KeyValueStore restored = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(DataDirectory, "new", "member/store") }))
        {
            RangeResponse found = restored.Range(new RangeRequest { Key = B("k"), RangeEnd = B("l") });
            Assert.Equal(Enumerable.Range(0, 60).Select(static i => (Key(i), B($"v{i}"))), found.Kvs.Select(static kv => (kv.Key, kv.Value)));
            Assert.Equal(before, restored.CurrentRevision);
        }

        long first = Read(static archive => archive.Catalog.Latest!.First!.Revision);
        for (long revision = first; revision <= after; revision++)
        {
            using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
            Assert.Equal(revision, Read(archive => archive.Restore(store, new ArchiveTarget(revision, null))).Revision);
            Assert.Equal(revision, store.CurrentRevision);
        }

        using KeyValueStore none = KeyValueStore.Open(new StoreOptions());
        InvalidDataException missing = Assert.Throws<InvalidDataException>(() => Read(archive => archive.Restore(none, new ArchiveTarget(after + 1000, null))));
        Assert.Contains($"revision {after + 1000} is not in {Archive}: it has ", missing.Message, StringComparison.Ordinal);
    }

    private static ByteString Key(int i) => B($"k{i:d3}");

    private async Task<long> PutAsync(string member, int from, int to)
    {
        var kv = new KV.KVClient(ChannelTo(member));
        long revision = 0;
        for (int i = from; i < to; i++)
        {
            revision = (await kv.PutAsync(new PutRequest { Key = Key(i), Value = B($"v{i}") })).Header.Revision;
        }

        return revision;
    }

    private T Read<T>(Func<ArchiveReader, T> read)
    {
        using ArchiveReader archive = ArchiveReader.Open(Archive, null);
        return read(archive);
    }
}
