using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Veche.Cli.Tests.Network;

/// <summary>Also signs with MD5 and SHA-1, which .NET's own generators refuse.</summary>
internal sealed class AnyHashSigner(AsymmetricAlgorithm key, bool isPss) : X509SignatureGenerator
{
    private readonly X509SignatureGenerator _usual =
        key is RSA rsa ? CreateForRSA(rsa, isPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1) : CreateForECDsa((ECDsa)key);

    public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) => hashAlgorithm.Name switch
    {
        "MD5" => Convert.FromHexString("300D06092A864886F70D0101040500"),
        "SHA1" => Convert.FromHexString(key is ECDsa ? "300906072A8648CE3D0401" : isPss ? "300D06092A864886F70D01010A3000" : "300D06092A864886F70D0101050500"),
        _ => _usual.GetSignatureAlgorithmIdentifier(hashAlgorithm),
    };

    public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => _usual.SignData(data, hashAlgorithm);

    protected override PublicKey BuildPublicKey() => _usual.PublicKey;
}
