using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

public sealed class AutopilotOptionsTests
{
    private const string On = "--veche-autopilot-size=3 --veche-autopilot-seeds=http://localhost:2380";

    [Theory]
    [InlineData("--veche-autopilot-size=3", "needs --veche-autopilot-size")]
    [InlineData("--veche-autopilot-size=10 --veche-autopilot-seeds=http://localhost:2380", "veche-autopilot-size")]
    [InlineData("--veche-autopilot-size=3 --veche-autopilot-seeds=https://localhost:2380", "with the scheme of")]
    [InlineData(On + " --veche-autopilot-replace-after=1s", "three election timeouts")]
    [InlineData(On + " --veche-commit-quorum=2", "leave out --veche-commit-quorum")]
    public void Mistakes_are_refused_with_their_cause(string flags, string cause) =>
        Assert.Contains(cause, Assert.Throws<OptionException>(() => Parse(flags)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Without_peer_certificates_it_does_not_start()
    {
        ServerOptions options = QuickServer.Options with { Autopilot = Parse(On).Autopilot };
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => QuickServer.StartAsync(options));
        Assert.Contains("--veche-autopilot-insecure", refused.Message, StringComparison.Ordinal);
    }

    private static ServerOptions Parse(string flags) => ServerOptionsParser.Parse(flags.Split(' '), static _ => null);
}
