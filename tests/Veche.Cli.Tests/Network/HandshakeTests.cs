using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Cli.Tests.Network;

/// <summary>The table, for each kind of TLS options that listens or dials.</summary>
public sealed class HandshakeTests : IAsyncDisposable
{
    private readonly Company _company = new();

    public static TheoryData<string> Working => [.. CompanySetups.Working.Keys];

    public static TheoryData<string> Untrusted => [.. CompanySetups.Untrusted.Keys];

    public static TheoryData<string> Revoking => [.. CompanySetups.Revoking.Keys];

    public ValueTask DisposeAsync() => _company.DisposeAsync();

    [Theory]
    [MemberData(nameof(Working))]
    public async Task Every_side_accepts(string setup)
    {
        CompanySetups.Working[setup](_company);
        TlsFiles files = _company.Write();
        Assert.All(await ShakeAllAsync(files, files), static result => Assert.Equal((null, null), result));
    }

    [Theory]
    [MemberData(nameof(Untrusted))]
    public async Task Every_side_refuses(string setup)
    {
        TlsFiles good = _company.Write("good");
        CompanySetups.Untrusted[setup](_company);
        TlsFiles bad = _company.Write("bad");
        good = good with { TrustedCaFile = bad.TrustedCaFile };
        Assert.All(await ShakeAllAsync(good, bad), static result => Assert.IsType<AuthenticationException>(result.Server, exactMatch: false));
        Assert.All(await ShakeAllAsync(bad, good), static result => Assert.IsType<AuthenticationException>(result.Client, exactMatch: false));
    }

    [Fact]
    public async Task A_trusted_intermediate_does_not_excuse_another_name()
    {
        _company.Trusted = [_company.Issuing];
        _company.Leaf = _company.Issue(_company.Issuing, host: "other.test");
        TlsFiles files = _company.Write();
        Assert.All(await ShakeAllAsync(files, files), static result => Assert.IsType<AuthenticationException>(result.Client));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("127.0.0.2")]
    public async Task The_common_name_is_no_host_name(string? address)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse("10.0.0.1"));
        _company.Leaf = _company.Sign($"CN={address ?? _company.Host}", _company.Issuing, null, 90, [names.Build()]);
        TlsFiles files = _company.Write();
        _company.Host = address ?? _company.Host;
        Assert.All(await ShakeAllAsync(files, files), static result => Assert.Contains("Reissue it with that subjectAltName", result.Client?.Message));
    }

    /// <summary>Without a handshake, because OpenSSL does not send such a certificate.</summary>
    [Fact]
    public void A_weak_signature_that_the_framework_accepts_is_refused_with_advice()
    {
        _company.Hash = HashAlgorithmName.SHA1;
        X509Certificate2 leaf = _company.Issue(_company.Root);
        using var chain = new X509Chain { ChainPolicy = CertificateTrust.PolicyFor([_company.Root]) };
        chain.Build(leaf);
        (SslPolicyErrors errors, string? advice) = CertificateTrust.RemainingErrors(this, leaf, chain, SslPolicyErrors.None);
        Assert.Equal(SslPolicyErrors.RemoteCertificateChainErrors, errors);
        Assert.Contains("with SHA-256", advice);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewal_behind_links_is_loaded_although_times_and_lengths_are_equal(bool swapsFolder)
    {
        Platform.NeedsLinux("links need no privilege there");
        _company.HasKeyInCertificateFile = true;
        _company.EditFile = static text => text.PadRight(8000, '\n');
        string home = Path.GetDirectoryName(_company.Write().KeyFile)!, link = $"{home}/current";
        void Install(string issue, string folder)
        {
            _company.Leaf = _company.Issue(_company.Issuing);
            File.SetLastWriteTimeUtc(_company.Write(issue).CertificateFile, DateTime.UnixEpoch);
            Directory.CreateDirectory($"{home}/live/{folder}");
            File.Delete($"{home}/live/{folder}/pem");
            File.CreateSymbolicLink($"{home}/live/{folder}/pem", $"../../{issue}.crt");
            File.Delete(link);
            Directory.CreateSymbolicLink(link, $"live/{folder}");
        }

        Install("first", "a");
        var source = new TlsSource(new TlsFiles($"{link}/pem", $"{link}/pem", null, false), string.Empty, null);
        Assert.Same(source.Current, source.Current);
        Install("second", swapsFolder ? "b" : "a");
        Assert.Equal(_company.Leaf.Thumbprint, source.Current.Context.TargetCertificate.Thumbprint);
    }

    [Fact]
    public void A_renewed_key_is_loaded_once_it_can_be_read()
    {
        var source = new TlsSource(_company.Write(), string.Empty, null);
        _company.Leaf = _company.Issue(_company.Issuing);

        // Unlike a file's mode, a lock also keeps root out.
        using (File.Open(_company.Write().KeyFile, FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            Assert.NotEqual(_company.Leaf.Thumbprint, source.Current.Context.TargetCertificate.Thumbprint);
        }

        Assert.Equal(_company.Leaf.Thumbprint, source.Current.Context.TargetCertificate.Thumbprint);
        Assert.False(source.ReloadHasFailed);
    }

    [Theory]
    [MemberData(nameof(Revoking))]
    public async Task Every_list_in_the_file_counts(string setup)
    {
        Hosting.PeerTls plain = TlsSetup.ForPeers(_company.Write());
        _company.RevocationFile = CompanySetups.Revoking[setup](_company);
        Hosting.PeerTls checking = TlsSetup.ForPeers(_company.Write("checking"));
        Assert.IsType<AuthenticationException>((await ShakeAsync(checking.Server(), plain.Client(_company.Host))).Server);
        Assert.IsType<AuthenticationException>((await ShakeAsync(plain.Server(), checking.Client(_company.Host))).Client);
    }

    [Theory]
    [InlineData("key", true)]
    [InlineData("key", false)]
    [InlineData("ca", true)]
    [InlineData("crl", false)]
    public async Task A_file_that_is_half_written_holds_back_no_revocation_in_another(string broken, bool isByList)
    {
        Hosting.PeerTls caller = TlsSetup.ForPeers(_company.Write("caller"));
        _company.RevocationFile = Company.Crl(_company.Issuing);
        Hosting.PeerTls checking = TlsSetup.ForPeers(_company.Write());
        Assert.Null((await ShakeAsync(checking.Server(), caller.Client(_company.Host))).Server);

        _company.RevocationFile = Company.Crl(_company.Issuing, isByList ? [_company.Leaf] : []);
        _company.Trusted = [isByList ? _company.Root : _company.Ca("other", null)];
        await File.WriteAllTextAsync(Path.ChangeExtension(_company.Write().KeyFile, broken), "-----BEGIN");
        Assert.IsType<AuthenticationException>((await ShakeAsync(checking.Server(), caller.Client(_company.Host))).Server);
    }

    /// <summary>Not a row of the table, because only a program in Go sends both: .NET sends one chain.</summary>
    [Fact]
    public void Either_issue_of_a_cross_signed_intermediate_leads_to_its_root()
    {
        X509Certificate2 merged = _company.Ca("merged", null);
        Assert.All([_company.Root, merged], root =>
        {
            X509ChainPolicy policy = CertificateTrust.PolicyFor([root]);
            policy.ExtraStore.Add(_company.Issuing);
            policy.ExtraStore.Add(_company.Ca("issuing", merged, Company.KeyOf(_company.Issuing)));
            Assert.True(CertificateTrust.Accepts(policy, _company.Leaf, static _ => false));
        });
    }

    [Fact]
    public void A_file_with_a_list_that_cannot_be_read_is_refused()
    {
        byte[] der = Company.Crl(_company.Root), pem = Company.Pem(der);
        byte[][] files = [[], [.. pem, .. pem[..^40]], [.. pem[40..], .. pem], [.. der, .. der[..^1]], [.. pem, .. der], Company.Pem(_company.Root.RawData)];
        Assert.All(files, file =>
        {
            _company.RevocationFile = file;
            Assert.StartsWith("--peer-crl-file", Assert.Throws<ServerStartException>(() => TlsSetup.ForPeers(_company.Write())).Message);
        });
    }

    [Fact]
    public void Any_changed_byte_of_a_list_is_read_or_refused_in_words()
    {
        byte[] intact = Company.Crl(_company.Issuing, _company.Leaf);
        for (int position = 0; position < intact.Length; position++)
        {
            foreach (byte value in (byte[])[0, 1, 2, 3, 4, 5, 6, 0x17, 0x18, 0x1E, 0x28, 0x30, 0x31, 0x7F, 0x80, 0x84, 0xA0, 0xFF])
            {
                byte[] changed = [.. intact];
                changed[position] = value;
                Exception? failure = Record.Exception(() => RevocationList.Parse(changed));
                Assert.True(failure is null or CryptographicException, $"{value} at {position}: {failure}");
            }
        }

        byte[] nested = [.. Enumerable.Repeat<byte[]>([0x30, 0x80], 100_000).SelectMany(static header => header)];
        Assert.Throws<CryptographicException>(() => RevocationList.Parse(nested));
    }

    [Theory]
    [InlineData("https://a:1", "connection reset by peer", true)]
    [InlineData("https://a:1", "it closed the connection in the https handshake", true)]
    [InlineData("https://a:1", "connection refused", false)]
    [InlineData("http://a:1", "connection reset by peer", false)]
    public void A_closed_connection_points_at_the_client_certificate(string endpoint, string failure, bool hasHint) => Assert.Equal(
        hasHint, Advice.NobodyAnswers(new Dictionary<string, string> { [endpoint] = failure }, null).Message.Contains("revoked", StringComparison.Ordinal));

    [Fact]
    public void An_own_Ed25519_key_is_refused_with_advice()
    {
        TlsFiles files = _company.Write();
        using X509Certificate2 certificate = new Ed25519Ca().Root();
        File.WriteAllText(files.CertificateFile, certificate.ExportCertificatePem());
        Assert.EndsWith("issue the certificate for an ECDSA or RSA key", Assert.Throws<ServerStartException>(() => TlsSetup.ForPeers(files)).Message);
    }

    [Fact]
    public async Task A_caller_that_trusts_the_system_fetches_nothing()
    {
        TlsFiles files = _company.Write();
        SslClientAuthenticationOptions[] callers =
        [
            TlsSetup.ForPeers(files with { TrustedCaFile = null }).Client(_company.Host),
            ClientTls.Load(null, files.CertificateFile, files.KeyFile, skipsVerification: false, static (_, cause) => cause),
            OfflineTls.From(new SslClientAuthenticationOptions()),
        ];
        foreach (SslClientAuthenticationOptions caller in callers)
        {
            Assert.IsType<AuthenticationException>((await ShakeAsync(TlsSetup.ForPeers(files).Server(), caller)).Client);
        }
    }

    [Fact]
    public void An_applications_options_are_not_changed_and_its_context_keeps_its_own_trust()
    {
        var given = new SslClientAuthenticationOptions { CertificateChainPolicy = new X509ChainPolicy() };
        Assert.Equal(X509RevocationMode.Online, OfflineTls.From(given).CertificateChainPolicy!.RevocationMode);
        Assert.False(given.CertificateChainPolicy.DisableCertificateDownloads);

        var context = SslStreamCertificateContext.Create(_company.Leaf, [], offline: true, SslCertificateTrust.CreateForX509Collection([_company.Root]));
        Assert.Null(OfflineTls.From(new SslServerAuthenticationOptions { ServerCertificateContext = context }).CertificateChainPolicy);
    }

    private async Task<(Exception? Server, Exception? Client)[]> ShakeAllAsync(TlsFiles listener, TlsFiles caller)
    {
        SslServerAuthenticationOptions embedded = Company.InCode(listener).Server();
        embedded.ClientCertificateRequired = true;
        SslServerAuthenticationOptions forClients = await TlsSetup.ForClients(listener).OnConnection(new());
        var command = new ConnectionSettings
        {
            Endpoints = [], AuthorityFile = caller.TrustedCaFile, CertificateFile = caller.CertificateFile, KeyFile = caller.KeyFile,
        };
        return
        [
            await ShakeAsync(TlsSetup.ForPeers(listener).Server(), TlsSetup.ForPeers(caller).Client(_company.Host)),
            await ShakeAsync(OfflineTls.From(embedded), OfflineTls.From(Company.InCode(caller).Client(_company.Host))),
            await ShakeAsync(forClients, Channels.Tls(command)),
            await ShakeAsync(forClients, ClientTls.Load(caller.TrustedCaFile, caller.CertificateFile, caller.KeyFile, false, static (_, cause) => cause)),
        ];
    }

    private async Task<(Exception? Server, Exception? Client)> ShakeAsync(SslServerAuthenticationOptions server, SslClientAuthenticationOptions client)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using Socket calling = await TcpDialer.ConnectAsync(listener.LocalEndpoint, CancellationToken.None);
        using Socket called = await listener.AcceptSocketAsync();
        client.TargetHost = _company.Host;
        Exception?[] results = await Task.WhenAll(
            RunAsync(called, stream => stream.AuthenticateAsServerAsync(server)), RunAsync(calling, stream => stream.AuthenticateAsClientAsync(client)));
        Assert.Equal(0, _company.Fetches);
        return (results[0], results[1]);

        static async Task<Exception?> RunAsync(Socket socket, Func<SslStream, Task> shake)
        {
            await using var stream = new SslStream(new NetworkStream(socket));
            Exception? failure = await Record.ExceptionAsync(() => shake(stream));
            socket.Shutdown(SocketShutdown.Send);
            return failure;
        }
    }
}
