using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;
using Veche.Server.Options;

namespace Veche.Server.Tls;

/// <summary>The certificates, CAs and revocation lists that are in force together.</summary>
internal sealed class TlsMaterial
{
    private readonly string _side;
    private readonly X509Certificate2Collection? _trusted;
    private readonly RevocationList? _revoked;

    private TlsMaterial(
        string side, (SslStreamCertificateContext, SslStreamCertificateContext) own, X509Certificate2Collection? trusted, RevocationList? revoked)
    {
        _side = side;
        (Context, ClientContext) = own;
        _trusted = trusted;
        _revoked = revoked;
    }

    /// <summary>The certificate, with its key and those that the file names after it.</summary>
    public SslStreamCertificateContext Context { get; }

    /// <summary>What this member shows when it is the client.</summary>
    public SslStreamCertificateContext ClientContext { get; }

    /// <param name="files">Which files.</param>
    /// <param name="side">What the names of their settings begin with: nothing, or <c>peer-</c>.</param>
    /// <exception cref="ServerStartException">A file cannot be read, or is not what it should be.</exception>
    public static TlsMaterial Load(TlsFiles files, string side) =>
        new(side, LoadOwn(files, side), LoadTrusted(files, side), LoadRevoked(files, side));

    /// <summary>Only the part that cannot be used stays as it is here: a renewal that is half done must not hold back a revocation.</summary>
    /// <param name="files">Which files.</param>
    /// <param name="problems">Gets the reason for each such part.</param>
    public TlsMaterial Reload(TlsFiles files, List<string> problems)
    {
        return new(_side, OrKeep(LoadOwn, (Context, ClientContext)), OrKeep(LoadTrusted, _trusted), OrKeep(LoadRevoked, _revoked));

        T OrKeep<T>(Func<TlsFiles, string, T> load, T kept)
        {
            try
            {
                return load(files, _side);
            }
            catch (ServerStartException exception)
            {
                problems.Add(exception.Message);
                return kept;
            }
        }
    }

    /// <summary>How long each file is valid. The member's own certificate comes first.</summary>
    public IEnumerable<CertificateValidity> Validities(DateTimeOffset now)
    {
        X509Certificate2[] own = [Context.TargetCertificate, .. Context.IntermediateCertificates];
        X509Certificate2[] asClient = [ClientContext.TargetCertificate, .. ClientContext.IntermediateCertificates];
        yield return CertificateValidity.OfChain(_side + "cert-file", own);
        if (ClientContext != Context)
        {
            yield return CertificateValidity.OfChain(_side + "client-cert-file", asClient);
        }

        if (_trusted is not null)
        {
            yield return CertificateValidity.OfCas(_side + "trusted-ca-file", _trusted, [.. own, .. asClient], now);
        }
    }

    /// <summary>Signed by whom we trust, in time, and meant for this purpose.</summary>
    /// <param name="shown">The certificate.</param>
    /// <param name="sent">What the other side has sent beside it: those between its own and the authority that is trusted.</param>
    /// <param name="purpose">What it must be for.</param>
    public bool Trusts(X509Certificate2 shown, X509Certificate2Collection? sent, Oid purpose)
    {
        X509ChainPolicy policy = NewPolicy();
        policy.ExtraStore.AddRange(sent ?? []);
        policy.ApplicationPolicy.Add(purpose);
        return CertificateTrust.Accepts(policy, shown, IsRevokedCa);
    }

    /// <summary>The same in a handshake. The chain that it has built is usually valid, and then no other is built.</summary>
    public bool TrustsChain(X509Certificate2 shown, X509Chain? built, Oid purpose) =>
        (built is { ChainStatus: [] } && _trusted is not null && CertificateTrust.Reaches(built, _trusted, [purpose], IsRevokedCa))
        || Trusts(shown, built?.ChainPolicy.ExtraStore, purpose);

    /// <summary>A CA that was trusted before is not in the file any more.</summary>
    public bool LacksCaOf(TlsMaterial before) =>
        before._trusted?.Any(earlier => !_trusted!.Any(now => now.RawDataMemory.Span.SequenceEqual(earlier.RawDataMemory.Span))) == true;

    /// <summary>Without a policy, the framework fetches the URLs in the other side's certificate before it calls back.</summary>
    public X509ChainPolicy NewPolicy() => CertificateTrust.PolicyFor(_trusted);

    /// <summary>A certificate, or one of the CAs after it, is on a revocation list.</summary>
    public bool IsRevoked(params CertificateSerial[] chain) => _revoked is not null && (_revoked.Revokes(chain[0]) || chain.Skip(1).Any(_revoked.RevokesCa));

    private bool IsRevokedCa(X509Certificate2 authority) => _revoked?.RevokesCa(CertificateSerial.Of(authority)) == true;

    private static (SslStreamCertificateContext AsServer, SslStreamCertificateContext AsClient) LoadOwn(TlsFiles files, string side)
    {
        SslStreamCertificateContext context = LoadCertificate(files.CertificateFile, files.KeyFile, side);
        return files is { ClientCertificateFile: { } certificate, ClientKeyFile: { } key }
            ? (context, LoadCertificate(certificate, key, side + "client-"))
            : (context, context);
    }

    private static X509Certificate2Collection? LoadTrusted(TlsFiles files, string side) => files.TrustedCaFile is not { } path ? null : Try(
        () =>
        {
            var collection = new X509Certificate2Collection();
            collection.ImportFromPemFile(path);
            return collection.Count > 0 ? collection : throw new CryptographicException("it has no certificate in it");
        },
        $"--{side}trusted-ca-file {path}");

    private static RevocationList? LoadRevoked(TlsFiles files, string side) => files.RevocationFile is not { } list
        ? null
        : Try(() => RevocationList.Parse(File.ReadAllBytes(list)), $"--{(side.Length > 0 ? side : "client-")}crl-file {list}");

    private static SslStreamCertificateContext LoadCertificate(string certificateFile, string keyFile, string side) => Try(
        () =>
        {
            X509Certificate2 certificate = PemCertificate.Load(certificateFile, keyFile);
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(certificateFile);
            chain.RemoveAt(0);
            return SslStreamCertificateContext.Create(certificate, chain, offline: true);
        },
        $"--{side}cert-file {certificateFile} with --{side}key-file {keyFile}");

    private static T Try<T>(Func<T> load, string what)
    {
        try
        {
            return load();
        }
        catch (Exception exception) when (exception is CryptographicException
            or ArgumentException // An EC key that does not match its certificate.
            or IOException
            or UnauthorizedAccessException)
        {
            throw new ServerStartException($"{what} cannot be used: {exception.Message}", exception);
        }
    }
}
