using Google.Protobuf;
using Veche.Api;

namespace Veche.Server.Tests.Upkeep;

/// <summary>When a member's store takes format 2, and that the space of large values comes back.</summary>
public sealed class StoreFormatTests : SocketClusterTests
{
    [Fact]
    public async Task A_store_takes_format_2_with_its_first_large_value()
    {
        VecheServer server = await StartAsync("m0", Places(1));
        using var http = new HttpClient { BaseAddress = new Uri(server.ClientAddresses[0]) };
        Assert.Contains("\nveche_store_format 1\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        await PutAsync(seed: 1);
        await UntilAsync(async () => (await http.GetStringAsync("/metrics")).Contains("\nveche_store_format 2\n", StringComparison.Ordinal));
        Assert.Matches("\nveche_store_size_bytes [1-9]", await http.GetStringAsync("/metrics"));
    }

    [Theory]
    [InlineData(false, Traits = ["Category", "Slow"])]
    [InlineData(true)]
    public async Task A_compaction_gives_the_space_of_large_values_back(bool hasReader)
    {
        VecheServer server = await StartAsync("m0", Places(1));
        long revision = 0;
        for (int i = 0; i < 30; i++)
        {
            revision = await PutAsync(seed: i);
        }

        FileInfo[] Tables() => [.. new DirectoryInfo(StoreDirectory).GetFiles("*.sst", SearchOption.AllDirectories).Where(static table => table.Exists)];
        server.Member.Store.Flush();
        string[] large = [.. Tables().Where(static table => table.Length > 2 << 20).Select(static table => table.FullName)];
        using (hasReader ? server.Member.Store.Capture() : null)
        {
            await new KV.KVClient(ChannelTo("m0")).CompactAsync(new CompactionRequest { Revision = revision });
            await UntilAsync(() => !hasReader || large.Length == 0 || !large.All(File.Exists));
        }

        await UntilAsync(() => Tables().Sum(static table => table.Length) is > 0 and < 6 << 20);
    }

    private string StoreDirectory => Server.Start.DataDirectory.StoreIn(Path.Combine(DataDirectory, "m0"));

    /// <summary>Puts a random value of 1 MiB through m0.</summary>
    private async Task<long> PutAsync(int seed)
    {
        byte[] value = new byte[1 << 20];
        new Random(seed).NextBytes(value);
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("large"), Value = ByteString.CopyFrom(value) };
        return (await new KV.KVClient(ChannelTo("m0")).PutAsync(request)).Header.Revision;
    }
}
