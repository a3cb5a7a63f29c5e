using System.Net.Security;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Proxy.Members;

/// <summary>TLS towards members. The files are read for every new connection, of which there are few, so renewed ones take effect.</summary>
internal sealed class MemberTls
{
    private readonly MemberTlsFiles _files;
    private readonly string _user;

    /// <param name="files">Which files.</param>
    /// <param name="user">The common name that the certificate must have; empty for none.</param>
    /// <exception cref="OptionException">The files do not belong together.</exception>
    /// <exception cref="ServerStartException">A file cannot be used.</exception>
    public MemberTls(MemberTlsFiles files, string user = "")
    {
        _files = files;
        _user = user;
        if (files.CertificateFile is null != files.KeyFile is null)
        {
            throw new OptionException("--cert and --key must be set together");
        }

        Load();
    }

    /// <summary>For a handler's connect callback. The handler does not secure a stream again that is an <see cref="SslStream"/> already.</summary>
    public async ValueTask<Stream> ConnectAsync(MemberAddress address, SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        Stream plain = await address.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
        if (context.InitialRequestMessage.RequestUri?.Scheme != Uri.UriSchemeHttps)
        {
            return plain;
        }

        var secured = new SslStream(plain);
        try
        {
            SslClientAuthenticationOptions options = Load();
            options.TargetHost = context.InitialRequestMessage.RequestUri.IdnHost;
            options.ApplicationProtocols =
                context.InitialRequestMessage.Version.Major == 2 ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : null;
            await secured.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private SslClientAuthenticationOptions Load()
    {
        SslClientAuthenticationOptions options = ClientTls.Load(
            _files.TrustedCaFile, _files.CertificateFile, _files.KeyFile, _files.SkipsVerification,
            (path, cause) =>
                new ServerStartException($"{(path == _files.CertificateFile ? "--cert" : "--cacert")} {path} cannot be used: {cause.Message}", cause));
        if (options.ClientCertificateContext is { } own)
        {
            CheckName(CertificateNames.CommonName(own.TargetCertificate) ?? string.Empty);
        }

        return options;
    }

    /// <summary>A member takes the common name for a user, and every call on the connection for that user's.</summary>
    private void CheckName(string name)
    {
        if (name != _user)
        {
            throw new OptionException(_user.Length == 0
                ? $"cert has non empty Common Name ({name}): {_files.CertificateFile}"
                : $"{_files.CertificateFile} was for the user '{_user}', and is now for '{name}': put it back, or restart the gateway");
        }
    }
}
