using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Transport;

/// <summary>The client's auth token. Concurrent calls share one login, because checking a password is expensive for the server.</summary>
/// <param name="options">Has the user and the password.</param>
/// <param name="authenticate">Sends the request to some member.</param>
internal sealed class Login(VecheClientOptions options, Func<AuthenticateRequest, Task<AuthenticateResponse>> authenticate)
{
    public const string NotEnabled = "etcdserver: authentication is not enabled";

    private const string Header = "token";

    private readonly object _lock = new();
    private Task<string>? _token;
    private bool _isRefreshing;

    /// <summary>A login has succeeded, so authentication is on.</summary>
    public bool HasToken => Volatile.Read(ref _token) is { IsCompletedSuccessfully: true, Result.Length: > 0 };

    /// <summary>True when a new login may cure the failure. A call without a token gets "user name is empty" once authentication is enabled.</summary>
    public bool MayCure(RpcException exception) =>
        options.User is not null && (CallFailure.IsStaleToken(exception) || CallFailure.LacksToken(exception));

    /// <exception cref="RpcException">The login failed. The next call tries again.</exception>
    public async Task AddTokenAsync(Metadata headers, CancellationToken cancellationToken)
    {
        if (options.User is not { } user)
        {
            return;
        }

        Task<string> login;
        lock (_lock)
        {
            login = _token = _token is null or { IsFaulted: true } or { IsCanceled: true } ? AuthenticateAsync(user) : _token;
        }

        if (await login.WaitAsync(cancellationToken).ConfigureAwait(false) is { Length: > 0 } token)
        {
            headers.Add(Header, token);
        }
    }

    /// <summary>Drops the token that was sent with these headers, unless another call has replaced it already.</summary>
    public void Forget(Metadata? rejected)
    {
        lock (_lock)
        {
            if (IsCurrent(rejected))
            {
                _token = null;
            }
        }
    }

    /// <summary>
    /// After a timeout: logs in again in the background. etcd holds a call until it has applied the log index in the token, which a restored cluster may
    /// never reach. The old token stays in use meanwhile, because a login needs a quorum and a stale read does not.
    /// </summary>
    public void Refresh(Metadata? unanswered)
    {
        lock (_lock)
        {
            if (_isRefreshing || unanswered?.GetValue(Header) is null || !IsCurrent(unanswered))
            {
                return;
            }

            _isRefreshing = true;
        }

        _ = RefreshAsync(options.User!);
    }

    private bool IsCurrent(Metadata? headers) => _token is { IsCompletedSuccessfully: true } && _token.Result == (headers?.GetValue(Header) ?? string.Empty);

    private async Task RefreshAsync(string user)
    {
        Task<string> login = AuthenticateAsync(user);
        await ((Task)login).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _token = login.IsCompletedSuccessfully ? login : _token;
            _isRefreshing = false;
        }
    }

    private async Task<string> AuthenticateAsync(string user)
    {
        try
        {
            return (await authenticate(new AuthenticateRequest { Name = user, Password = options.Password }).ConfigureAwait(false)).Token;
        }
        catch (RpcException exception) when (exception.Status.Detail == NotEnabled)
        {
            // Calls need no token for now.
            return string.Empty;
        }
    }
}
