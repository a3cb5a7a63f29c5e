using Google.Protobuf;
using Grpc.Core;
using Veche.Api;

namespace Veche.Cli.Tests.Client;

/// <summary>Three members whose stores are all damaged.</summary>
public sealed class SalvageTests : IAsyncLifetime
{
    private const int Keys = 300;

    private readonly TestCluster _cluster = Clusters.Create(new TestClusterOptions { Members = 3, OnDisk = true });

    private string[] Directories => [.. _cluster.Members.Select(static member => member.Options.DataDirectory)];

    private string Snapshot => Path.Combine(_cluster.Directory, "saved.db");

    public async ValueTask InitializeAsync()
    {
        await _cluster.FoundAsync();
        var kv = new KV.KVClient(_cluster.Members[0].Connect());
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(i => kv.PutAsync(new PutRequest { Key = KeyOf(i), Value = ValueOf(i) }).ResponseAsync));
        await kv.DeleteRangeAsync(new DeleteRangeRequest { Key = KeyOf(0) });
        foreach (TestMember member in _cluster.Members)
        {
            await new KV.KVClient(member.Connect()).RangeAsync(new RangeRequest { Key = KeyOf(1) });
        }

        foreach (TestMember member in _cluster.Members)
        {
            await _cluster.StopAsync(member);
        }
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Damage_in_different_places_loses_no_key()
    {
        Damage(0, 50);
        Damage(1, 150);
        Damage(2, 250);
        Ended saved = await Run.CommandAsync(["snapshot", "salvage", Snapshot, .. Directories]);
        Assert.True(saved.Code == 0, saved.ToString());
        Assert.Equal(Enumerable.Range(1, Keys - 1).Select(static i => (KeyOf(i), ValueOf(i))), await RestoredAsync());
        Assert.Contains("Name a new file", (await Run.CommandAsync(["snapshot", "salvage", Snapshot, .. Directories])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_nobody_can_read_is_named_and_all_else_is_saved()
    {
        Damage(0, 150);
        Damage(1, 150);
        Damage(2, 150);
        Ended saved = await Run.CommandAsync(["snapshot", "salvage", Snapshot, .. Directories]);
        Assert.Equal(1, saved.Code);
        Assert.Contains("missing: key-150\n", saved.Output, StringComparison.Ordinal);
        int[] kept = [.. Enumerable.Range(1, Keys - 1).Where(i => !saved.Output.Contains($"missing: key-{i:000}\n", StringComparison.Ordinal))];
        Assert.InRange(kept.Length, Keys / 2, Keys - 2);
        Assert.Equal(kept.Select(static i => (KeyOf(i), ValueOf(i))), await RestoredAsync());
    }

    [Fact]
    public async Task The_directory_of_a_running_member_is_refused()
    {
        await _cluster.Members[1].StartAsync();
        Ended refused = await Run.CommandAsync(["snapshot", "salvage", Snapshot, .. Directories]);
        Assert.Contains($"a member runs on {Directories[1]}", refused.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(Snapshot));
    }

    [Fact]
    public async Task The_read_that_finds_damage_is_answered_with_a_code_that_clients_retry_elsewhere()
    {
        Damage(0, 150);
        await _cluster.Members[0].StartAsync(static options => options with { StateHashInterval = TimeSpan.Zero });
        var kv = new KV.KVClient(_cluster.Members[0].Connect());
        RpcException refused = await Assert.ThrowsAsync<RpcException>(
            async () => await kv.RangeAsync(new RangeRequest { Key = KeyOf(150), Serializable = true }));
        Assert.Equal(StatusCode.Unavailable, refused.StatusCode);
    }

    private static ByteString KeyOf(int i) => ByteString.CopyFromUtf8($"key-{i:000}");

    private static ByteString ValueOf(int i)
    {
        byte[] value = new byte[5000];
        new Random(i).NextBytes(value);
        return ByteString.CopyFrom(value);
    }

    /// <summary>Flips a bit in a key's value, which is stored once and does not compress.</summary>
    private void Damage(int member, int key)
    {
        ReadOnlySpan<byte> piece = ValueOf(key).Span.Slice(1000, 16);
        foreach (string table in Directory.GetFiles(Directories[member], "*.sst", SearchOption.AllDirectories))
        {
            byte[] bytes = File.ReadAllBytes(table);
            if (bytes.AsSpan().IndexOf(piece) is >= 0 and int at)
            {
                bytes[at] ^= 1;
                File.WriteAllBytes(table, bytes);
                return;
            }
        }

        Assert.Fail($"no table of member {member} holds key {key}");
    }

    private async Task<IEnumerable<(ByteString, ByteString)>> RestoredAsync()
    {
        string data = Path.Combine(_cluster.Directory, "restored");
        Ended restored = await Run.CommandAsync("snapshot", "restore", Snapshot, "--data-dir", data);
        Assert.True(restored.Code == 0, restored.ToString());
        using var store = Store.KeyValueStore.Open(new Store.StoreOptions { DataDirectory = Path.Combine(data, "member/store") });
        return store.Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }).Kvs.Select(static kv => (kv.Key, kv.Value));
    }
}
