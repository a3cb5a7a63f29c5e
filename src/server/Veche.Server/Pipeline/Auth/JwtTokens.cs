using System.Security.Cryptography;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Options;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Auth;

/// <summary>
/// Tokens that say themselves whose they are, signed. No member has to remember them, so they outlive restarts; they end with their time or
/// their user's password, and for keys with the next change of users, roles or permissions, because the revision is in them.
/// </summary>
internal sealed class JwtTokens : ITokens
{
    private const string UserClaim = "username";
    private const string RevisionClaim = "revision";
    private const string CredentialClaim = "credential";
    private static readonly StoreError OnlyChecks = new(StoreErrorCode.Unknown, "auth: token signing attempted with verify-only key");

    private readonly MemberContext _member;
    private readonly JsonWebTokenHandler _handler = new() { SetDefaultTimesOnTokenCreation = false };
    private readonly TokenValidationParameters _rules;
    private readonly SigningCredentials? _sign;
    private readonly TimeSpan _timeToLive;
    private readonly TimeProvider _time;

    /// <exception cref="OptionException">The keys cannot be used.</exception>
    public JwtTokens(MemberContext member, JwtSettings settings, TimeProvider time)
    {
        JwtKeys keys = JwtKeys.Load(settings);
        _member = member;
        _time = time;
        _timeToLive = settings.TimeToLive;
        _sign = keys.Sign is null ? null : new SigningCredentials(keys.Sign, settings.Method);
        _rules = new TokenValidationParameters
        {
            // The method that was configured and no other, whatever the token says.
            ValidAlgorithms = [settings.Method],
            IssuerSigningKey = keys.Check,
            TryAllIssuerSigningKeys = true,
            RequireSignedTokens = true,
            ValidateIssuer = false,
            ValidateAudience = false,

            // As in etcd: whoever has the key may make tokens that do not end.
            RequireExpirationTime = false,
            LifetimeValidator = IsAlive,
        };
        TryOut(settings);
    }

    public bool CanIssue => _sign is not null;

    public async ValueTask<Caller?> FindAsync(string token, CancellationToken cancellationToken)
    {
        TokenValidationResult result = await _handler.ValidateTokenAsync(token, _rules).ConfigureAwait(false);
        return result.IsValid
            && result.SecurityToken is JsonWebToken jwt
            && jwt.TryGetPayloadValue(UserClaim, out string? user)
            && user is not null
            && jwt.TryGetPayloadValue(RevisionClaim, out ulong revision)
            && revision > 0
            ? UnlessRevoked(jwt, new Caller { User = user, Revision = revision })
            : null;
    }

    public ValueTask<AuthenticateResponse?> IssueAsync(string user, ulong checkedRevision, CancellationToken cancellationToken)
    {
        if (_sign is null)
        {
            throw new StoreException(OnlyChecks);
        }

        AuthView auth = _member.Store.Auth;
        if (auth.Revision != checkedRevision)
        {
            return ValueTask.FromResult<AuthenticateResponse?>(null);
        }

        string token = Make(user, checkedRevision, CredentialOf(auth.Users[user]));
        return ValueTask.FromResult<AuthenticateResponse?>(new AuthenticateResponse { Header = _member.NewHeader(), Token = token });
    }

    /// <summary>Changes with the password. It cannot be used to guess that, because it hides bcrypt's salt too.</summary>
    private static string CredentialOf(User user) => Convert.ToHexStringLower(SHA256.HashData(user.Password.Span), 0, 16);

    /// <summary>
    /// The revision alone would end an administrator's token with the first change that it makes. It decides only for tokens of etcd and of earlier
    /// versions, which do not say which password they were issued for.
    /// </summary>
    /// <exception cref="StoreException">It is revoked.</exception>
    private Caller UnlessRevoked(JsonWebToken jwt, Caller caller)
    {
        AuthView auth = _member.Store.Auth;
        bool isValid = jwt.TryGetPayloadValue(CredentialClaim, out string? credential)
            ? auth.Users.TryGetValue(caller.User, out User? user) && CredentialOf(user) == credential
            : caller.Revision >= auth.Revision;
        return isValid ? caller : throw new StoreException(AuthErrors.OldRevision);
    }

    private string Make(string user, ulong revision, string credential) => _handler.CreateToken(new SecurityTokenDescriptor
    {
        Claims = new Dictionary<string, object> { [UserClaim] = user, [RevisionClaim] = (long)revision, [CredentialClaim] = credential },
        Expires = (_time.GetUtcNow() + _timeToLive).UtcDateTime,
        SigningCredentials = _sign,
    });

    private bool IsAlive(DateTime? notBefore, DateTime? expires, SecurityToken token, TokenValidationParameters rules)
    {
        DateTime now = _time.GetUtcNow().UtcDateTime;
        return (notBefore is null || notBefore <= now) && (expires is null || now < expires);
    }

    /// <summary>A key that cannot sign should be known when the member starts, not when the first user comes.</summary>
    private void TryOut(JwtSettings settings)
    {
        try
        {
            if (_sign is not null && !_handler.ValidateTokenAsync(Make("root", 1, string.Empty), _rules).GetAwaiter().GetResult().IsValid)
            {
                throw new OptionException($"--auth-token=jwt: what {settings.PrivateKeyFile} signs with {settings.Method} cannot be checked");
            }
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException or NotSupportedException or InvalidOperationException or SecurityTokenException)
        {
            throw new OptionException($"--auth-token=jwt: {settings.PrivateKeyFile} cannot be used with {settings.Method}: {exception.Message.Split('\n')[0]}");
        }
    }
}
