using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Crypto.Signers;

namespace Veche.Cli.Tests.Network;

/// <summary>A root CA with a kind of key that .NET cannot sign with.</summary>
internal sealed class Ed25519Ca : X509SignatureGenerator
{
    private static readonly X500DistinguishedName Name = new("O=edwards");
    private readonly Ed25519PrivateKeyParameters _key = new(RandomNumberGenerator.GetBytes(Ed25519PrivateKeyParameters.KeySize));

    public X509Certificate2 Root() => Certify(Name, PublicKey);

    public X509Certificate2 Certify(X500DistinguishedName authority, PublicKey key)
    {
        var request = new CertificateRequest(authority, key, HashAlgorithmName.SHA512);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.Create(Name, this, DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(90), RandomNumberGenerator.GetBytes(16));
    }

    /// <summary>RFC 8410, section 3.</summary>
    public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) => Convert.FromHexString("300506032B6570");

    public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm)
    {
        var signer = new Ed25519Signer();
        signer.Init(forSigning: true, _key);
        signer.BlockUpdate(data);
        return signer.GenerateSignature();
    }

    protected override PublicKey BuildPublicKey() => new(new Oid("1.3.101.112"), null, new AsnEncodedData(_key.GeneratePublicKey().GetEncoded()));
}
