using Microsoft.Extensions.Logging.Abstractions;
using Veche.Proxy.Cutover;
using Veche.Proxy.Gateway;
using Veche.Server.Options;

namespace Veche.Proxy.Tests.Cutover;

public sealed class CutoverOptionsTests
{
    [Theory]
    [InlineData("--cert-file=a", "--cert-file needs --standby")]
    [InlineData("--standby=h:1 --trusted-ca-file=a", "--client-ca-file")]
    [InlineData("--standby=h:1 --cert-file=a", "--cert-file needs --key-file")]
    [InlineData("--standby=h:1 --client-ca-file=a", "--client-ca-file needs --cert-file")]
    [InlineData("--standby=h:1 --cert-file=a --key-file=b --user-certs=c", "--user-certs needs --client-ca-file")]
    [InlineData("--standby=h:1 --password-file=a", "--password-file needs --user")]
    [InlineData("--standby=", "--standby must name members")]
    [InlineData("--standby=unix://socket", "--standby must name members")]
    [InlineData("--standby=127.0.0.1:1 --user=root", "--password-file")]
    public async Task FlagsThatDoNotFitTogetherAreRefused(string flags, string message)
    {
        OptionException refusal = await Assert.ThrowsAsync<OptionException>(() => CutoverGateway.StartAsync(
            GatewayOptions.Parse(["--endpoints=127.0.0.1:1", "--listen-addr=127.0.0.1:0", .. flags.Split(' ')]), NullLoggerFactory.Instance));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }
}
