using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Veche.Api;
using Veche.Server.Options;
using Veche.Server.Tests.Integrity;
using Veche.Store;

namespace Veche.Server.Tests.Upkeep;

/// <summary>When a member's store takes format 2 and gives it up, and that the space of large values comes back.</summary>
public sealed partial class StoreFormatTests : SocketClusterTests
{
    private const int StoreConverted = 273;
    private const int StoreFormatAllowed = 274;

    private EventLog _log = new();

    [Fact]
    public async Task An_older_store_waits_for_every_member_and_can_be_converted_back()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster, InFormat1)));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        await PutAsync(seed: 1);
        await StopAsync("m2");
        Assert.Equal(1, await StopAndReadFormatAsync());

        // The second keep-alive is sent when all that belongs to the first is done.
        VecheServer m0 = await StartAsync("m0", cluster);
        using var http = new HttpClient { BaseAddress = new Uri(m0.ClientAddresses[0]) };
        await Member("m0").AdvanceUntilAsync(async () => KeepAlives().Matches(await http.GetStringAsync("/metrics"))
            .Any(static count => int.Parse(count.Groups[1].Value, CultureInfo.InvariantCulture) >= 2));
        Assert.False(_log.Said(StoreFormatAllowed).IsCompleted);
        Assert.Contains("\nveche_store_format 1\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);

        await StartAsync("m2", cluster, InFormat1);
        await Member("m0").AdvanceUntilAsync(() => _log.Said(StoreFormatAllowed).IsCompleted);
        await PutAsync(seed: 2);
        await UntilAsync(async () => (await http.GetStringAsync("/metrics")).Contains("\nveche_store_format 2\n", StringComparison.Ordinal));
        Assert.Matches("\nveche_store_size_bytes [1-9]", await http.GetStringAsync("/metrics"));
        Assert.Equal(2, await StopAndReadFormatAsync());

        await StartAsync("m0", cluster, InFormat1);
        await _log.Said(StoreConverted);
        await PutAsync(seed: 3);
        Assert.Equal(1, await StopAndReadFormatAsync());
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

    [Theory]
    [InlineData("0")]
    [InlineData("3")]
    public void There_are_two_formats(string given) => Assert.Contains(
        "--veche-store-format",
        Assert.Throws<OptionException>(() => ServerOptionsParser.Parse([$"--veche-store-format={given}"], static _ => null)).Message,
        StringComparison.Ordinal);

    protected override ILoggerFactory LoggersOf(string name) => name == "m0" ? _log = new EventLog() : base.LoggersOf(name);

    private string StoreDirectory => Server.Start.DataDirectory.StoreIn(Path.Combine(DataDirectory, "m0"));

    private static ServerOptions InFormat1(ServerOptions options) => options with { StoreFormat = 1 };

    [GeneratedRegex(@"^etcd_network_peer_round_trip_time_seconds_count\S* (\d+)", RegexOptions.Multiline)]
    private static partial Regex KeepAlives();

    /// <summary>Puts a random value of 1 MiB through m0.</summary>
    private async Task<long> PutAsync(int seed)
    {
        byte[] value = new byte[1 << 20];
        new Random(seed).NextBytes(value);
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("large"), Value = ByteString.CopyFrom(value) };
        return (await new KV.KVClient(ChannelTo("m0")).PutAsync(request)).Header.Revision;
    }

    private async Task<int> StopAndReadFormatAsync()
    {
        await StopAsync("m0");
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions { DataDirectory = StoreDirectory });
        return store.Format;
    }
}
