using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting;

namespace Veche.Embedding;

/// <summary>Mutual TLS between members, from PEM files. Set all three, or none. Each new connection reads them, so they can be renewed while the member runs.</summary>
public sealed class PeerTlsSettings
{
    /// <summary>This member's certificate, then any intermediates. It must be valid for the member's address, as server and as client.</summary>
    public string? CertificateFile { get; set; }

    /// <summary>The certificate's private key.</summary>
    public string? KeyFile { get; set; }

    /// <summary>The CAs of this cluster alone: every holder of one of their certificates is trusted.</summary>
    public string? CaFile { get; set; }

    /// <summary>Null when nothing is set.</summary>
    internal PeerTls? ToOptions()
    {
        if ((CertificateFile ?? KeyFile ?? CaFile) is null)
        {
            return null;
        }

        ReplicaSettings.Check(
            !Array.Exists([CertificateFile, KeyFile, CaFile], string.IsNullOrEmpty), $"Tls needs all of {nameof(CertificateFile)}, {nameof(KeyFile)} and {nameof(CaFile)}.");
        try
        {
            Read();
        }
        catch (IOException exception)
        {
            throw new ArgumentException(exception.Message, exception);
        }

        return new PeerTls(AsServer, AsClient);
    }

    private SslServerAuthenticationOptions AsServer()
    {
        (SslStreamCertificateContext own, X509ChainPolicy trust) = Read();
        return new() { ServerCertificateContext = own, CertificateChainPolicy = trust };
    }

    private SslClientAuthenticationOptions AsClient(string host)
    {
        (SslStreamCertificateContext own, X509ChainPolicy trust) = Read();
        return new() { TargetHost = host, ClientCertificateContext = own, CertificateChainPolicy = trust };
    }

    /// <exception cref="IOException">Fails one connection, which is tried again: a renewal may have replaced only one of the files so far.</exception>
    private (SslStreamCertificateContext Own, X509ChainPolicy Trust) Read()
    {
        try
        {
            var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            trust.CustomTrustStore.ImportFromPemFile(CaFile!);
            ReplicaSettings.Check(trust.CustomTrustStore.Count > 0, $"{CaFile} has no certificate.");
            X509Certificate2Collection chain = [];
            chain.ImportFromPemFile(CertificateFile!);

            // TLS on Windows cannot use a key that was read from PEM.
            var own = X509Certificate2.CreateFromPemFile(CertificateFile!, KeyFile);
            own = OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null) : own;
            return (SslStreamCertificateContext.Create(own, chain, offline: true), trust);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new IOException($"The files of Tls cannot be used: {exception.Message}", exception);
        }
    }
}
