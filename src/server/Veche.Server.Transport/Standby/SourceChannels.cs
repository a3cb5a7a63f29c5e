using System.Net.Security;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Client.Transport;
using Veche.Hosting;
using Veche.Hosting.Network;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Server.Standby;

/// <summary>Calls to the members of another cluster, with TLS and a login. It stays with one member until a call to it fails. Safe from several threads.</summary>
/// <param name="endpoints">Client URLs; at least one.</param>
/// <param name="credentials">Who this side is.</param>
/// <param name="headers">Sent with every call. Default: none.</param>
internal sealed class SourceChannels(IReadOnlyList<string> endpoints, SourceOptions credentials, Metadata? headers = null) : IDisposable
{
    /// <summary>One revision cannot be split, and may delete a million keys.</summary>
    private const int MaxResponseBytes = 256 << 20;

    /// <summary>A whole report fits, so that its size does not cost round trips between distant sites.</summary>
    private const int StreamWindowBytes = 4 << 20;

    private readonly System.Threading.Lock _lock = new();
    private readonly Link?[] _links = new Link?[endpoints.Count];
    private int _current;

    /// <summary>What an operator can do when the other cluster refuses the user.</summary>
    public string LoginAdvice { get; init; } =
        "start every member with --veche-source-user and --veche-source-password-file of a user with the role root there";

    /// <summary>Of the calls' deadlines.</summary>
    public MemberClock Clock { get; init; } = MemberClock.System;

    /// <summary>Which of the endpoints is in use.</summary>
    public int Current => Volatile.Read(ref _current);

    /// <summary>Runs a call at one member after another, until one answers. The function may make several calls, which then reach the same member.</summary>
    /// <param name="call">Gets the member and the headers. It may be run more than once.</param>
    /// <param name="timeout">For each member; infinite for a call that watches its own progress.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="SourceException">No member answered, or one refused. After a refusal the inner exception is the <see cref="RpcException"/>.</exception>
    public async Task<T> CallAsync<T>(Func<CallInvoker, CallOptions, Task<T>> call, TimeSpan timeout, CancellationToken cancellationToken)
    {
        List<string> failures = [];
        int first = Volatile.Read(ref _current);
        for (int i = 0; i < endpoints.Count; i++)
        {
            int index = (first + i) % endpoints.Count;
            Volatile.Write(ref _current, index);
            using Deadline limit = Clock.Limit(timeout, cancellationToken);
            try
            {
                return await CallAsync(LinkTo(index), call, limit.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is RpcException or OperationCanceledException)
            {
                if (exception is RpcException refusal && !limit.IsCancellationRequested && !IsOfOneMember(refusal))
                {
                    throw new SourceException($"{endpoints[index]}: {Explain(refusal)}", refusal);
                }

                // Also when the caller gave up: its next call must not wait for the same silent member.
                Volatile.Write(ref _current, (index + 1) % endpoints.Count);
                cancellationToken.ThrowIfCancellationRequested();
                failures.Add($"{endpoints[index]}: {(limit.IsCancellationRequested ? "no answer in time" : Explain((RpcException)exception))}");

                // The next connection reads the certificates again.
                Close(index, onlyIfBroken: exception as RpcException);
            }
        }

        throw new SourceException(string.Join("; ", failures));
    }

    /// <summary>A handler with the TLS settings, for plain HTTP requests to the same members.</summary>
    /// <exception cref="SourceException">A TLS file cannot be read.</exception>
    public SocketsHttpHandler NewHandler(string endpoint) => new()
    {
        ConnectTimeout = Clock.InRealTime(TimeSpan.FromSeconds(3)),
        ConnectCallback = TcpDialer.ConnectHttpAsync,
        KeepAlivePingDelay = TimeSpan.FromSeconds(10),
        KeepAlivePingTimeout = Clock.InRealTime(TimeSpan.FromSeconds(5)),

        // etcd closes a connection that pings without a call.
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        InitialHttp2StreamWindowSize = StreamWindowBytes,
        AllowAutoRedirect = false,
        UseProxy = false,
        SslOptions = endpoint.StartsWith("https:", StringComparison.OrdinalIgnoreCase) ? Tls() : new SslClientAuthenticationOptions(),
    };

    public void Dispose()
    {
        for (int i = 0; i < _links.Length; i++)
        {
            Close(i);
        }
    }

    /// <summary>Another member may answer: this one is down, has no leader, is overloaded or full, or is a learner or a witness.</summary>
    private static bool IsOfOneMember(RpcException exception) =>
        CallFailure.HasNoAnswer(exception) || CallFailure.WasNeverSent(exception) || exception.StatusCode == StatusCode.ResourceExhausted
        || exception.Status.Detail.Contains("rpc not supported for", StringComparison.Ordinal);

    private static bool NeedsLogin(RpcException exception) =>
        exception.StatusCode == StatusCode.Unauthenticated || CallFailure.LacksToken(exception) || CallFailure.IsStaleToken(exception);

    private string Explain(RpcException exception) =>
        NeedsLogin(exception) || CallFailure.IsAccessDenied(exception.StatusCode, exception.Status.Detail)
            ? $"{exception.Status.Detail}; {LoginAdvice}"
            : exception.Status.DebugException?.GetBaseException().Message switch
            {
                null => exception.Status.Detail,
                var cause when cause.Contains("frame size", StringComparison.Ordinal) => "it answers in plain text, not https",
                var cause => cause,
            };

    private async Task<T> CallAsync<T>(Link link, Func<CallInvoker, CallOptions, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            // Without a token etcd takes the certificate's name for the user, and refuses that one.
            if (credentials.User is not null && link.Token is null)
            {
                await LogInAsync(link, cancellationToken).ConfigureAwait(false);
            }

            return await call(link.Invoker, OptionsOf(link.Token, cancellationToken)).ConfigureAwait(false);
        }
        catch (RpcException exception) when (credentials.User is not null && link.Token is not null
            && (NeedsLogin(exception) || exception.StatusCode == StatusCode.PermissionDenied))
        {
            await LogInAsync(link, cancellationToken).ConfigureAwait(false);
            return await call(link.Invoker, OptionsOf(link.Token, cancellationToken)).ConfigureAwait(false);
        }
    }

    private async Task LogInAsync(Link link, CancellationToken cancellationToken)
    {
        var request = new AuthenticateRequest { Name = credentials.User, Password = ReadPassword() };
        try
        {
            var auth = new Api.Auth.AuthClient(link.Invoker);
            link.Token = (await auth.AuthenticateAsync(request, OptionsOf(null, cancellationToken)).ConfigureAwait(false)).Token;
        }
        catch (RpcException exception) when (exception.Status.Detail == Login.NotEnabled)
        {
            link.Token = string.Empty;
        }
    }

    private CallOptions OptionsOf(string? token, CancellationToken cancellationToken)
    {
        Metadata all = [.. headers ?? Metadata.Empty];
        if (!string.IsNullOrEmpty(token))
        {
            all.Add("token", token);
        }

        return new CallOptions(all, cancellationToken: cancellationToken);
    }

    private string ReadPassword()
    {
        try
        {
            return File.ReadLines(credentials.PasswordFile!).FirstOrDefault() ?? string.Empty;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new SourceException($"cannot read the password file: {exception.Message}", exception);
        }
    }

    private SslClientAuthenticationOptions Tls() => ClientTls.Load(
        credentials.CaFile, credentials.CertificateFile, credentials.KeyFile, skipsVerification: false,
        static (_, cause) => new SourceException($"cannot read the TLS files for the other cluster: {cause.Message}", cause));

    private Link LinkTo(int index)
    {
        lock (_lock)
        {
            if (credentials.Connect is { } connect)
            {
                return _links[index] ??= new Link(connect(endpoints[index]), Channel: null);
            }

            return _links[index] ??= Link.Over(GrpcChannel.ForAddress(endpoints[index], new GrpcChannelOptions
            {
                HttpHandler = NewHandler(endpoints[index]),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = MaxResponseBytes,
            }));
        }
    }

    private void Close(int index, RpcException? onlyIfBroken = null)
    {
        if (onlyIfBroken is { Status.DebugException: null })
        {
            return;
        }

        lock (_lock)
        {
            _links[index]?.Channel?.Dispose();
            _links[index] = null;
        }
    }

    private sealed record Link(CallInvoker Invoker, GrpcChannel? Channel)
    {
        /// <summary>Null before the first login; empty while authentication is off.</summary>
        public string? Token { get; set; }

        public static Link Over(GrpcChannel channel) => new(channel.CreateCallInvoker(), channel);
    }
}
