using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Reads;
using Veche.Server.Writes;
using Veche.Store.Auth;

namespace Veche.Server.Auth;

/// <summary>
/// Tokens that mean nothing by themselves: sixteen random letters, a dot, and the index of the entry that issued them, as etcd's. The entry holds only
/// a hash of the letters.
/// </summary>
internal sealed class SimpleTokens(MemberContext member, SimpleTokenTable table, Proposals proposals, ReadConfirmation confirmation) : ITokens
{
    private const int RandomLetters = 16;
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    public bool CanIssue => true;

    public async ValueTask<Caller?> FindAsync(string token, CancellationToken cancellationToken)
    {
        if (IndexOf(token) is not { } index)
        {
            return null;
        }

        // Before the look-up, or a token that is applied in between would be refused.
        long applied = member.Store.Applied.Index;
        if (Recognise(token) is { } caller)
        {
            return caller;
        }

        if (index <= applied)
        {
            return null;
        }

        // Another member issued it and this one has not come so far, or somebody made it up. What has been issued has been committed.
        await confirmation.ConfirmAsync(cancellationToken).ConfigureAwait(false);
        return Recognise(token);
    }

    public async ValueTask<AuthenticateResponse?> IssueAsync(string user, ulong checkedRevision, CancellationToken cancellationToken)
    {
        string secret = RandomNumberGenerator.GetString(Letters, RandomLetters);
        var issue = new IssueToken { User = user, RandomPart = HashOf(secret), CheckedRevision = checkedRevision };
        try
        {
            AuthenticateResponse issued = await proposals.ProposeAsync<AuthenticateResponse>(
                new Command { Auth = new AuthCommand { IssueToken = issue } }, cancellationToken).ConfigureAwait(false);
            return new AuthenticateResponse(issued) { Token = secret + issued.Token[issue.RandomPart.Length..] };
        }
        catch (RpcException exception) when (exception.Status.Detail == AuthErrors.OldRevision.Message)
        {
            return null;
        }
    }

    private Caller? Recognise(string token)
    {
        // The revision first: if the password changes in between, the request carries the old revision and is refused.
        ulong revision = member.Store.Auth.Revision;
        return UserOf(token) is { } user ? new Caller { User = user, Revision = revision } : null;
    }

    private string? UserOf(string token)
    {
        int dot = token.IndexOf('.', StringComparison.Ordinal);
        return table.Use(string.Concat(HashOf(token[..dot]), token.AsSpan(dot))) ?? table.Use(token);
    }

    /// <summary>With a dot of its own, so that no version's <see cref="IndexOf"/> takes what is in the log for a token.</summary>
    private static string HashOf(string secret) => "sha256." + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    private static long? IndexOf(string token)
    {
        int dot = token.IndexOf('.', StringComparison.Ordinal);
        return dot >= 0 && long.TryParse(token.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out long index) ? index : null;
    }
}
