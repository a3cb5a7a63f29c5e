using Microsoft.Extensions.Logging;

namespace Veche.Proxy.Gateway;

/// <summary>What an operator of a gateway should know. Scripts wait for some of these texts, which are etcd's.</summary>
internal sealed partial class GatewayLog(ILogger logger)
{
    [LoggerMessage(1, LogLevel.Information, "ready to proxy client requests on {Address} to {Endpoints}")]
    public partial void Ready(string address, string endpoints);

    [LoggerMessage(2, LogLevel.Warning, "deactivated endpoint {Address}, retrying in {Delay}: {Reason}")]
    public partial void Deactivated(string address, TimeSpan delay, string reason);

    [LoggerMessage(3, LogLevel.Information, "activated {Address}")]
    public partial void Activated(string address);

    [LoggerMessage(4, LogLevel.Warning, "not accepting connections for a moment: {Reason}")]
    public partial void CannotAccept(string reason);
}
