using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Veche.Hosting.Network;

namespace Veche.Hosting.Archiving;

/// <summary>Connects to S3 and STS by the rules of every other connection. The SDK for .NET does not read <c>AWS_CA_BUNDLE</c>.</summary>
/// <param name="caFile">The only CAs to trust; null for the system's.</param>
internal sealed class AwsHttpClients(string? caFile) : HttpClientFactory
{
    private readonly SslClientAuthenticationOptions _tls = OfflineTls.From(new SslClientAuthenticationOptions { CertificateChainPolicy = Trust(caFile) });

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, ConnectCallback = TcpDialer.ConnectHttpAsync, SslOptions = _tls })
        {
            Timeout = clientConfig.Timeout ?? Timeout.InfiniteTimeSpan,
        };

    private static X509ChainPolicy Trust(string? caFile)
    {
        try
        {
            return CertificateTrust.PolicyFor(caFile is null ? null : CertificateTrust.ReadPem(caFile));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new IOException($"AWS_CA_BUNDLE names {caFile}, which cannot be used: {cause.Message}", cause);
        }
    }
}
