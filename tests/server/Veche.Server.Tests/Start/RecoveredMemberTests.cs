using Veche.Api;
using Veche.Replica.Autopilot;
using Veche.Server.Options;
using Veche.Server.Recovery;
using Veche.Store;

namespace Veche.Server.Tests.Start;

/// <summary>A member wrote three keys at revisions 2 to 4, and a snapshot was saved after the first.</summary>
public sealed class RecoveredMemberTests : SocketClusterTests
{
    [Fact]
    public async Task Each_source_gives_its_keys_above_all_earlier_revisions_whatever_an_earlier_attempt_left()
    {
        string archive = Path.Combine(DataDirectory, "archive"), scratch = Path.Combine(DataDirectory, "recovery.scratch");
        VecheServer server = await StartAsync("m0", Places(1), options => options with { Archive = archive, ArchiveInterval = TimeSpan.FromMilliseconds(20) });
        await UntilAsync(() => server.Archive!.Through > 0);
        var client = new KV.KVClient(ChannelTo("m0"));
        using var snapshot = new MemoryStream();
        await client.PutAsync(new PutRequest { Key = B("a") });
        using (var backup = server.Member.Store.OpenBackup("3.5.0"))
        {
            backup.WriteTo(snapshot);
        }

        await client.PutAsync(new PutRequest { Key = B("b") });
        await client.PutAsync(new PutRequest { Key = B("c") });
        await UntilAsync(() => server.Archive!.Through >= server.Member.Store.AppliedIndex);
        ServerOptions options = server.Member.Options;
        await StopAsync("m0");
        var recovered = new RecoveredMember(options, new Generations("token", wanted: 1), scratch);
        long KeysFrom(RecoveryRequest request)
        {
            snapshot.Position = 0;
            string told = recovered.Build(request, snapshot);
            using var store = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(recovered.Directory, "member/store") });
            long keys = store.Range(new RangeRequest { Key = B("a"), RangeEnd = B("z") }).Count;
            Assert.Matches($"^recovered revision {keys + 1} .* starts at revision {store.CurrentRevision},", told);
            Assert.True(store.CompactRevision >= 1_000_000_000_000);
            return keys;
        }

        Assert.Equal(3, KeysFrom(new(RecoverySource.Survivor, [], [])));
        Assert.Equal(2, KeysFrom(new(RecoverySource.Archive, [], []) { Revision = 3 }));
        Assert.Equal(1, KeysFrom(new(RecoverySource.Snapshot, [], []) { SkipsHashCheck = true }));
        Assert.Throws<InvalidDataException>(() => KeysFrom(new(RecoverySource.Snapshot, [], [])));
        Assert.ThrowsAny<IOException>(() => KeysFrom(new(RecoverySource.Archive, [], []) { Location = archive + "-other" }));
        Assert.Throws<InvalidDataException>(() => KeysFrom(new(RecoverySource.Archive, [], []) { Timeline = "another" }));
        Assert.ThrowsAny<IOException>(() => KeysFrom(new(RecoverySource.Copy, [], []) { Location = "removed-1" }));
    }
}
