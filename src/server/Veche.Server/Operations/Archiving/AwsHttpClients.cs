using System.Net.Security;
using Amazon.Runtime;
using Veche.Hosting.Network;
using Veche.Server.Tls;

namespace Veche.Server.Archiving;

/// <summary>Connects to S3 and STS by the rules of every other connection. The SDK for .NET does not read <c>AWS_CA_BUNDLE</c>.</summary>
/// <param name="caFile">The only CAs to trust; null for the system's.</param>
internal sealed class AwsHttpClients(string? caFile) : HttpClientFactory
{
    private readonly SslClientAuthenticationOptions _tls = ClientTls.Load(
        caFile, certificateFile: null, keyFile: null, skipsVerification: false,
        static (path, cause) => new IOException($"AWS_CA_BUNDLE names {path}, which cannot be used: {cause.Message}", cause));

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, ConnectCallback = TcpDialer.ConnectHttpAsync, SslOptions = _tls })
        {
            Timeout = clientConfig.Timeout ?? Timeout.InfiniteTimeSpan,
        };
}
