using Microsoft.Extensions.Logging;

namespace Veche.Proxy;

/// <summary>What an operator of a gRPC proxy should know. Scripts wait for some of these texts, which are etcd's.</summary>
internal sealed partial class ProxyLog(ILogger logger)
{
    [LoggerMessage(1, LogLevel.Information, "started gRPC proxy on {Address} to {Endpoints}")]
    public partial void Started(string address, string endpoints);

    [LoggerMessage(2, LogLevel.Information, "the cluster's members are now {Endpoints}")]
    public partial void EndpointsChanged(string endpoints);

    [LoggerMessage(3, LogLevel.Warning, "the member list could not be refreshed: {Reason}")]
    public partial void NotSynchronized(string reason);

    [LoggerMessage(4, LogLevel.Warning, "{Flags} has no effect here")]
    public partial void Ignored(string flags);

    [LoggerMessage(5, LogLevel.Warning, "failing over from member {Address}: {Reason}")]
    public partial void MemberLeft(string address, string reason);

    [LoggerMessage(6, LogLevel.Information, "registered {Address} with a lease of {Seconds} s")]
    public partial void Registered(string address, int seconds);

    [LoggerMessage(7, LogLevel.Warning, "the proxy could not register, and will retry: {Reason}")]
    public partial void NotRegistered(string reason);

    [LoggerMessage(8, LogLevel.Warning, "{Reason}")]
    public partial void CertificatesNotUsed(string reason);

    [LoggerMessage(9, LogLevel.Warning, "--insecure-skip-tls-verify: any certificate of a member is accepted. Use it for tests only.")]
    public partial void AcceptsAnyCertificate();
}
