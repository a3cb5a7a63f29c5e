using Veche.Server.Integrity;
using Veche.Server.Options;

namespace Veche.Server.Tests.Integrity;

/// <summary>etcd's settings for its checks.</summary>
public sealed class StateCheckSettingsTests : SocketClusterTests
{
    /// <summary>No interval is set, so no other check would come.</summary>
    [Fact]
    public async Task All_of_the_state_is_compared_once_at_the_start_where_that_is_asked_for()
    {
        (string Name, Uri Url)[] cluster = Places(1);
        await StartAsync("m0", cluster, static options => options with { StateHashInterval = TimeSpan.Zero, InitialCorruptCheck = true });
        using var http = new HttpClient { BaseAddress = new Uri(Servers["m0"].ClientAddresses[0]) };
        await UntilAsync(async () => (await http.GetStringAsync("/metrics")).Contains("\nveche_state_checks_total 1\n", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(10, 0, false, 10)]
    [InlineData(10, 5, false, 5)]
    [InlineData(10, 60, true, 2)]
    [InlineData(0, 60, false, 60)]
    [InlineData(0, 0, true, 2)]
    [InlineData(0, 0, false, 0)]
    public void States_are_compared_as_often_as_the_most_demanding_setting_asks(
        int ownSeconds, int corruptCheckSeconds, bool checksHashes, int expectedSeconds) =>
            Assert.Equal(TimeSpan.FromSeconds(expectedSeconds), new ServerOptions
            {
                StateHashInterval = TimeSpan.FromSeconds(ownSeconds),
                CorruptCheckTime = TimeSpan.FromSeconds(corruptCheckSeconds),
                CompactHashCheckEnabled = checksHashes,
                CompactHashCheckTime = TimeSpan.FromSeconds(2),
            }.StateCheckInterval());
}
