using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;

namespace Veche.Server.Auth;

/// <summary>
/// Tokens for a login without a quorum. The member checks the password against its own state, which may be stale. So the token is valid only in this
/// process, only for methods that read (<see cref="AccessRules.AcceptsLocalToken"/>), and only until the member applies a change of users or roles.
/// Each token is signed with a key that never leaves the process, so the member keeps no table.
/// </summary>
internal sealed class LocalTokens(TimeProvider time)
{
    public static readonly TimeSpan TimeToLive = TimeSpan.FromMinutes(5);

    private const string Prefix = "local:";

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);

    /// <summary>The client of an <c>Authenticate</c> call asks for such a token.</summary>
    public static bool IsAskedFor(ServerCallContext context) => context.RequestHeaders.GetValue(MetadataNames.Login) == MetadataNames.LocalLogin;

    public static bool IsLocal(string token) => token.StartsWith(Prefix, StringComparison.Ordinal);

    public string Issue(string user, ulong authRevision) => Sign(user, authRevision, time.GetTimestamp());

    /// <summary>The token's user; null when it is forged, has expired, or was issued at another revision of users and roles.</summary>
    public Caller? Find(string token, AuthView auth)
    {
        if (token.Split(':') is not [_, string name, string issued, _]
            || !Base64Url.IsValid(name)
            || !long.TryParse(issued, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long issuedAt))
        {
            return null;
        }

        string user = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(name));
        bool isGenuine = CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(Sign(user, auth.Revision, issuedAt)));
        return isGenuine && time.GetElapsedTime(issuedAt) < TimeToLive ? new Caller { User = user, Revision = auth.Revision } : null;
    }

    private string Sign(string user, ulong authRevision, long issuedAt)
    {
        string claims = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user))}:{issuedAt}");
        byte[] signature = HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{claims}:{authRevision}")));
        return $"{claims}:{Base64Url.EncodeToString(signature)}";
    }
}
