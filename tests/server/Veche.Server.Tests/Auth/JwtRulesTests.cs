using System.Security.Cryptography;
using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Veche.Server.Auth;
using Veche.Server.Options;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Tests.Auth;

/// <summary>The settings, keys and claims of signed tokens, without a server. The time is 1000.</summary>
public sealed class JwtRulesTests : IDisposable
{
    private static readonly string Secret = new('s', 32);
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-jwt-").FullName;
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1000));
    private readonly LaggingMember _member = new();

    public JwtRulesTests() => _member.AddUsers(Convert.ToBase64String(B(BCrypt.Net.BCrypt.HashPassword("right", 4)).Span));

    public void Dispose()
    {
        _member.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("jwt,=HS256", "each setting once")]
    [InlineData("jwt,sign-method=", "needs sign-method")]
    [InlineData("jwt,sign-method=HS256,ttl=0s", "should be a duration")]
    public void A_setting_needs_a_name_and_a_value(string text, string problem) =>
        AssertRefused(problem, () => JwtSettings.Parse(TokenSettings.Parse(text).Settings));

    [Fact]
    public void A_secret_is_at_least_as_long_as_its_hash() => AssertRefused("needs at least 32", () => Tokens("HS256", null, Secret[1..]));

    [Theory]
    [InlineData("""{"username":"alice","revision":7,"nbf":1000,"exp":1001}""", true)]
    [InlineData("""{"username":"alice","revision":7,"nbf":1001}""", false)]
    [InlineData("""{"username":"alice","revision":7,"exp":1000}""", false)]
    [InlineData("""{"username":null,"revision":7}""", false)]
    public async Task A_token_names_a_user_and_is_valid_from_its_start_until_before_its_end(string claims, bool isValid)
    {
        string token = new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }
            .CreateToken(claims, new SigningCredentials(new SymmetricSecurityKey(B(Secret).ToByteArray()), "HS256"));
        Assert.Equal(isValid, await Tokens("HS256", null, Secret).FindAsync(token, default) is not null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_token_ends_with_its_password_or_its_user(bool isDeleted)
    {
        JwtTokens tokens = Tokens("HS256", null, Secret);
        string token = await IssueAsync(tokens);
        _member.Do(new() { Auth = isDeleted ? new() { UserDelete = new() { Name = "alice" } } : new() { UserChangePassword = new() { Name = "alice" } } });
        Assert.Same(AuthErrors.OldRevision, (await Assert.ThrowsAsync<StoreException>(() => tokens.FindAsync(token, default).AsTask())).Error);
    }

    [Theory]
    [InlineData("RS256")]
    [InlineData("ES256")]
    [InlineData("EdDSA")]
    public async Task A_private_key_alone_signs_what_its_public_key_alone_checks(string method)
    {
        (string publicPem, string privatePem) = Pair(method, 1);
        string token = await IssueAsync(Tokens(method, null, privatePem));
        JwtTokens checks = Tokens(method, publicPem, null);
        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal("alice", (await checks.FindAsync(token, default))?.User);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await checks.FindAsync(token, default));
    }

    [Theory]
    [InlineData("ES256")]
    [InlineData("EdDSA")]
    public void Keys_of_two_pairs_are_refused(string method) =>
        AssertRefused("do not belong together", () => Tokens(method, Pair(method, 1).Public, Pair(method, 2).Private));

    [Fact]
    public void The_wrong_half_of_a_pair_is_named() =>
        AssertRefused("is a PRIVATE KEY, not a PUBLIC KEY", () => Tokens("EdDSA", Pair("EdDSA", 1).Private, null));

    [Fact]
    public async Task A_member_that_only_checks_tokens_gives_no_local_one()
    {
        using var passwords = new Passwords(cost: 4);
        _member.TokenFor("root");
        Authenticator authenticator = _member.NewAuthenticator(Tokens("EdDSA", Pair("EdDSA", 1).Public, null), passwords);
        StoreException refused = await Assert.ThrowsAsync<StoreException>(() => authenticator.LogInLocallyAsync("alice", "right", default));
        Assert.Contains("verify-only", refused.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_Ed25519_key_serves_only_its_method_and_needs_64_bytes_for_a_signature()
    {
        Ed25519Key key = Ed25519Key.FromPrivatePem(Pair("EdDSA", 1).Private);
        ICryptoProvider provider = key.CryptoProviderFactory.CustomCryptoProvider;
        Assert.False(provider.IsSupportedAlgorithm("HS256", key));
        Assert.False(provider.IsSupportedAlgorithm("EdDSA"));
        Assert.False(provider.IsSupportedAlgorithm("EdDSA", "no key"));

        using SignatureProvider signer = key.CryptoProviderFactory.CreateForSigning(key, "EdDSA");
        Assert.Equal((false, 0), (signer.Sign("text"u8, new byte[63], out int written), written));
        Assert.Equal((true, 64), (signer.Sign("text"u8, new byte[64], out written), written));
    }

    private static void AssertRefused(string problem, Func<object> load) =>
        Assert.Contains(problem, Assert.Throws<OptionException>(load).Message, StringComparison.Ordinal);

    private static (string Public, string Private) Pair(string method, byte seed)
    {
        if (method == "EdDSA")
        {
            byte[] secret = SHA256.HashData([seed]);
            byte[] open = new Org.BouncyCastle.Crypto.Parameters.Ed25519PrivateKeyParameters(secret).GeneratePublicKey().GetEncoded();
            return (
                PemEncoding.WriteString("PUBLIC KEY", [.. Convert.FromHexString("302a300506032b6570032100"), .. open]),
                PemEncoding.WriteString("PRIVATE KEY", [.. Convert.FromHexString("302e020100300506032b657004220420"), .. secret]));
        }

        using AsymmetricAlgorithm key = method == "RS256" ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return (key.ExportSubjectPublicKeyInfoPem(), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<string> IssueAsync(JwtTokens tokens) => (await tokens.IssueAsync("alice", _member.Store.Auth.Revision, default))!.Token;

    private JwtTokens Tokens(string method, string? publicKey, string? privateKey) =>
        new(_member.Context, new JwtSettings(method, Write("public", publicKey), Write("private", privateKey), TimeSpan.FromMinutes(1)), _time);

    private string? Write(string name, string? text)
    {
        string path = Path.Combine(_directory, name);
        File.WriteAllText(path, text);
        return text is null ? null : path;
    }
}
