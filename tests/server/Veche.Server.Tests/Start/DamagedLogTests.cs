using Veche.Api;
using Veche.Store;

namespace Veche.Server.Tests.Start;

/// <summary>A member with a damaged log gives up its data only where the others can send it again.</summary>
public sealed class DamagedLogTests : SocketClusterTests
{
    private const string Marker = "the value whose record is damaged";

    [Fact]
    public async Task One_of_three_is_repaired_from_the_others()
    {
        (string Name, Uri Url)[] cluster = await WriteAsync(3);

        // The log cannot be read then, so only a store that was flushed knows after a crash that there are others.
        await UntilAsync(() => FlushedMembers("m0") == 3);
        await DamageAsync("m0");
        VecheServer repaired = await StartAsync("m0", cluster);
        await UntilAsync(() => repaired is { IsPublished: true, Status.IsRecovering: false });
        RangeResponse found = await new KV.KVClient(ChannelTo("m0")).RangeAsync(new RangeRequest { Key = B("k") });
        Assert.Equal(Marker, found.Kvs[0].Value.ToStringUtf8());
        Assert.True(Directory.Exists(Path.Combine(DataDirectory, "m0", "member/damaged-store")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task With_fewer_members_it_does_not_start_and_keeps_its_store(int members)
    {
        (string Name, Uri Url)[] cluster = await WriteAsync(members);
        await DamageAsync("m0");
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync("m0", cluster));
        Assert.Contains("damaged", refused.Message, StringComparison.Ordinal);
        Assert.Equal(members, FlushedMembers("m0"));
    }

    private async Task<(string Name, Uri Url)[]> WriteAsync(int members)
    {
        (string Name, Uri Url)[] cluster = Places(members);
        foreach ((string name, _) in cluster)
        {
            await StartAsync(name, cluster);
        }

        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        var kv = new KV.KVClient(ChannelTo("m0"));
        await kv.PutAsync(new PutRequest { Key = B("k"), Value = B(Marker) });
        await kv.PutAsync(new PutRequest { Key = B("later") });
        return cluster;
    }

    private async Task DamageAsync(string name)
    {
        await StopAsync(name);
        using FileStream segment = File.Open(Assert.Single(Directory.GetFiles(Path.Combine(DataDirectory, name, "member/log"), "wal-*.log")), FileMode.Open);
        byte[] bytes = new byte[64 << 10];
        segment.ReadExactly(bytes);
        segment.Position = bytes.AsSpan().IndexOf(B(Marker).Span);
        segment.WriteByte(0);
    }

    /// <summary>-1 while a running member changes the files.</summary>
    private int FlushedMembers(string name)
    {
        try
        {
            return StoredMembers.Read(Path.Combine(DataDirectory, name, "member/store")).Members.Count;
        }
        catch (IOException)
        {
            return -1;
        }
    }
}
