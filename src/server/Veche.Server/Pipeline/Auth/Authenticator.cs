using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Accounts;
using Veche.Server.Direct;
using Veche.Server.Reads;
using Veche.Server.Tls;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Auth;

/// <summary>Says who somebody is: by password, by token, or by certificate.</summary>
internal sealed class Authenticator(MemberContext member, ITokens tokens, Passwords passwords, ServerLog log, ReadConfirmation confirmation)
{
    private const string Bearer = "Bearer ";

    /// <summary>How long a local login waits for the leader. Well below the timeouts of clients.</summary>
    private static readonly TimeSpan CatchUpLimit = TimeSpan.FromSeconds(1);

    private readonly LocalTokens _local = new(member.Clock.Time);

    /// <summary>The token that came with a call, if any.</summary>
    public static string? TokenOf(ServerCallContext context) => context.RequestHeaders.GetValue("token") ?? context.RequestHeaders.GetValue("authorization");

    /// <summary>Who calls: whose token came with the call, or else whose certificate. Null when neither came, or authentication is off.</summary>
    /// <exception cref="StoreException">A token came that is not good.</exception>
    /// <exception cref="RpcException">It could not be found out now.</exception>
    public async ValueTask<Caller?> RecogniseAsync(ServerCallContext context)
    {
        if (!member.Store.Auth.IsEnabled)
        {
            return null;
        }

        if (TokenOf(context) is not { } token)
        {
            return Charged(FromCertificate(context), context);
        }

        token = token.StartsWith(Bearer, StringComparison.Ordinal) ? token[Bearer.Length..] : token;
        Caller? caller = !LocalTokens.IsLocal(token) ? await tokens.FindAsync(token, context.CancellationToken).ConfigureAwait(false)
            : AccessRules.AcceptsLocalToken(context.Method) ? _local.Find(token, member.Store.Auth)
            : null;
        return Charged(caller, context) ?? throw new StoreException(AuthErrors.InvalidToken);
    }

    /// <summary>Gives a token for a password.</summary>
    /// <exception cref="StoreException">The password is wrong, or there is no such user.</exception>
    /// <exception cref="RpcException">It could not be done now.</exception>
    public async Task<AuthenticateResponse> LogInAsync(string name, string password, CancellationToken cancellationToken)
    {
        await confirmation.ConfirmAsync(cancellationToken).ConfigureAwait(false);
        while (true)
        {
            AuthView auth = await CheckPasswordAsync(name, password, cancellationToken).ConfigureAwait(false);

            // Comparing takes long. Where users have changed meanwhile, the password may have too.
            if (await tokens.IssueAsync(name, auth.Revision, cancellationToken).ConfigureAwait(false) is { } response)
            {
                return response;
            }
        }
    }

    /// <summary>Gives one of the <see cref="LocalTokens"/> for a password. Needs no quorum and writes nothing.</summary>
    /// <exception cref="StoreException">The password is wrong, or there is no such user.</exception>
    public async Task<AuthenticateResponse> LogInLocallyAsync(string name, string password, CancellationToken cancellationToken)
    {
        if (!tokens.CanIssue)
        {
            return await LogInAsync(name, password, cancellationToken).ConfigureAwait(false);
        }

        if (!member.Host.Status.Leader.IsNone)
        {
            // While there is a quorum, a password that was changed at another member must count here.
            await confirmation.TryConfirmAsync(CatchUpLimit, cancellationToken).ConfigureAwait(false);
        }

        AuthView auth = await CheckPasswordAsync(name, password, cancellationToken).ConfigureAwait(false);
        return new AuthenticateResponse { Header = member.NewHeader(), Token = _local.Issue(name, auth.Revision) };
    }

    private static Caller? Charged(Caller? caller, ServerCallContext context)
    {
        if (caller is not null && StreamAccount.Of(context) is { } account)
        {
            account.User = caller.User;
        }

        return caller;
    }

    /// <returns>The users and roles that the password was checked against.</returns>
    private async Task<AuthView> CheckPasswordAsync(string name, string password, CancellationToken cancellationToken)
    {
        AuthView auth = member.Store.Auth;
        if (!auth.IsEnabled)
        {
            throw new StoreException(AuthErrors.NotEnabled);
        }

        User? user = auth.Users.GetValueOrDefault(name);
        if (user?.Options is { NoPassword: true })
        {
            throw new StoreException(AuthErrors.NoPasswordUser);
        }

        if (!await passwords.VerifyAsync(password, user?.Password, cancellationToken).ConfigureAwait(false))
        {
            log.LogInFailed(name);
            throw new StoreException(AuthErrors.AuthenticationFailed);
        }

        return auth;
    }

    /// <summary>
    /// The common name of the certificate that the caller showed. Only over gRPC: whoever passes on what others ask shows a certificate of its own.
    /// </summary>
    private Caller? FromCertificate(ServerCallContext context)
    {
        if (!member.Options.ClientCertificateAuth || context.RequestHeaders.GetValue("grpcgateway-accept") is not null)
        {
            return null;
        }

        X509Certificate2? certificate = context is DirectCall direct ? direct.Tls?.ClientCertificate
            : context.GetHttpContext() is var http && http.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true
                ? http.Connection.ClientCertificate
                : null;
        return certificate is not null && CertificateNames.CommonName(certificate) is { Length: > 0 } common
            ? new Caller { User = common, Revision = member.Store.Auth.Revision } : null;
    }
}
