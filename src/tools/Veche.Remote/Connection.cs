using System.Collections.Concurrent;
using Grpc.Core;
using Veche.Api;
using Veche.Client;
using Veche.Client.Telemetry;
using Veche.Client.Transport;
using Failover = Veche.Client.Transport.Cluster;

namespace Veche.Remote;

/// <summary>The client's failover and logins, with the messages and exit statuses of the command line.</summary>
internal sealed class Connection : IDisposable
{
    /// <summary>How long members are asked for the reason when a call has failed.</summary>
    private static readonly TimeSpan LastQuestion = TimeSpan.FromSeconds(1);

    private readonly VecheClientOptions _options;
    private readonly Lazy<Failover> _cluster;
    private readonly Login _login;
    private readonly ConcurrentDictionary<Endpoint, Login> _localLogins = [];

    /// <summary>Members that the cluster has named, and the settings have not.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Endpoint>> _others = [];
    private readonly Metadata _said = [];

    public Connection(ConnectionSettings settings)
    {
        Settings = settings;
        _options = Clients.ForOneCall(settings);
        _cluster = new Lazy<Failover>(() => new Failover(_options with { User = null }, new ClientLog(_options.Loggers)));
        _login = new Login(_options, AuthenticateAsync);
    }

    /// <summary>One call: the client stub is made of the first, the second goes with it.</summary>
    public delegate AsyncUnaryCall<T> Call<T>(CallInvoker member, CallOptions options);

    public ConnectionSettings Settings { get; }

    /// <summary>
    /// Logs in at each member that is called, with a token that needs no quorum. Only for calls that read what that member holds. etcd and earlier
    /// versions of Veche ignore the wish and give an ordinary token.
    /// </summary>
    public bool LogsInLocally { get; set; }

    /// <summary>A login has succeeded, so authentication is on.</summary>
    public bool HasToken => _login.HasToken || _localLogins.Values.Any(static login => login.HasToken);

    /// <summary>The member that answered last, or is asked next.</summary>
    public string Endpoint => _cluster.Value.Current.Address;

    /// <summary>What the last reply said beside itself.</summary>
    public Metadata Trailers { get; private set; } = [];

    /// <summary>Says something beside every request from now on.</summary>
    public void Say(string name, string value) => _said.Add(name, value);

    public Task<T> ReadAsync<T>(Call<T> call, Need need, CancellationToken cancellationToken) =>
        AttemptAsync(call, need, Repetition.Harmless, cancellationToken);

    public Task<T> WriteAsync<T>(Call<T> call, Need need, CancellationToken cancellationToken) =>
        AttemptAsync(call, need, Repetition.OnlyIfNotBegun, cancellationToken);

    public Task<T> WriteInSessionAsync<T>(Call<T> call, Need need, CancellationToken cancellationToken) =>
        AttemptAsync(call, need, Repetition.Numbered, cancellationToken);

    /// <summary>Asks one member and no other.</summary>
    /// <exception cref="RpcException">It did not answer, or refused.</exception>
    public async Task<T> AskAsync<T>(string endpoint, Call<T> call, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var attempts = new FailedAttempts(Settings);
        var hooks = new CallHooks(member => LoginAt(member, timeout), (member, failure) => attempts.Add(member.Address, failure));
        try
        {
            return (await _cluster.Value.CallAsync(
                "command", AttemptOf(call), Repetition.Harmless, isWrite: false, _said, timeout, cancellationToken, only: MemberAt(endpoint), hooks: hooks)
                .ConfigureAwait(false)).Answer;
        }
        catch (Exception exception) when (exception is VecheException or OperationCanceledException)
        {
            throw exception.InnerException as RpcException ?? new RpcException(Grpc.Core.Status.DefaultCancelled);
        }
    }

    /// <summary>One attempt at one member, with the user's token. When the member refuses the token, the next call logs in again.</summary>
    public async Task<T> CallOnceAsync<T>(string endpoint, Metadata headers, Func<CallInvoker, Metadata, Task<T>> call)
    {
        await _login.AddTokenAsync(headers, CancellationToken.None).ConfigureAwait(false);
        try
        {
            return await call(MemberAt(endpoint).Invoker, headers).ConfigureAwait(false);
        }
        catch (RpcException exception) when (_login.MayCure(exception))
        {
            _login.Forget(headers);
            throw;
        }
    }

    /// <summary>Whether a member knows a leader, asked without a login; null when it does not say.</summary>
    public async Task<bool?> HasLeaderAsync(string endpoint, CancellationToken cancellationToken)
    {
        // With these headers a member without a leader refuses at once. Status needs a user while authentication is on; AuthStatus does not.
        var options = new CallOptions([new("hasleader", "true"), new(MetadataNames.CanFailOver, "true")], DateTime.UtcNow + LastQuestion, cancellationToken);
        CallInvoker member = MemberAt(endpoint).Invoker;
        try
        {
            try
            {
                return (await new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options).ConfigureAwait(false)).Leader != 0;
            }
            catch (RpcException exception) when (CallFailure.IsAboutUser(exception) || exception.StatusCode == StatusCode.DeadlineExceeded)
            {
                await new Auth.AuthClient(member).AuthStatusAsync(new AuthStatusRequest(), options.WithDeadline(DateTime.UtcNow + LastQuestion))
                    .ConfigureAwait(false);
                return true;
            }
        }
        catch (RpcException exception)
        {
            return exception.Status.Detail == "etcdserver: no leader" ? false : null;
        }
    }

    /// <summary>For a stream at <see cref="Endpoint"/>.</summary>
    public async Task<(CallInvoker Member, CallOptions Options)> StreamAsync(CancellationToken cancellationToken)
    {
        // With "hasleader" the member ends the stream when it knows no leader any more, rather than fall silent.
        Metadata headers = LogsInLocally ? [.. _said] : [.. _said, new("hasleader", "true"), new(MetadataNames.CanFailOver, "true")];
        await LoginAt(_cluster.Value.Current, Settings.Timeout).AddTokenAsync(headers, cancellationToken).ConfigureAwait(false);
        return (_cluster.Value.Current.Invoker, new CallOptions(headers, cancellationToken: cancellationToken));
    }

    public void Dispose()
    {
        (_cluster.IsValueCreated ? _cluster.Value : null)?.Dispose();
        foreach (Lazy<Endpoint> other in _others.Values.Where(static other => other.IsValueCreated))
        {
            other.Value.Dispose();
        }
    }

    private async Task<T> AttemptAsync<T>(Call<T> call, Need? need, Repetition repetition, CancellationToken cancellationToken)
    {
        // Without a need the call is the login itself. That comes first, so that the call goes to the member that has answered it.
        if (need is not null && !LogsInLocally)
        {
            await _login.AddTokenAsync([], cancellationToken).ConfigureAwait(false);
        }

        var attempts = new FailedAttempts(Settings);
        var hooks = new CallHooks(
            member => need is null ? _cluster.Value.Login : LoginAt(member, _options.AttemptTimeout),
            (member, failure) => attempts.Add(member.Address, failure));
        try
        {
            (T answer, Metadata trailers) = await _cluster.Value.CallAsync(
                "command", AttemptOf(call), repetition, isWrite: false, need is null ? [] : _said, Settings.Timeout, cancellationToken, hooks: hooks)
                .ConfigureAwait(false);
            Trailers = need is null ? Trailers : trailers;
            return answer;
        }
        catch (Exception exception) when (exception is VecheException or OperationCanceledException)
        {
            (string endpoint, RpcException last) = attempts.Last ?? (Endpoint, new RpcException(Grpc.Core.Status.DefaultCancelled));
            throw exception switch
            {
                _ when cancellationToken.IsCancellationRequested =>
                    repetition == Repetition.Harmless || (repetition == Repetition.OnlyIfNotBegun && CallFailure.WasNotBegun(last))
                    ? new OperationCanceledException(cancellationToken)
                    : Advice.OutcomeUnknown(endpoint, "interrupted"),
                _ when Veche.Client.Transport.CallFailure.IsCommitted(last) && last.Trailers.GetValue(MetadataNames.Warning) is { } warning =>
                    new CommandFailedException(ExitCode.OutcomeUnknown, $"{warning}. `veche status` shows which member is behind."),
                VecheOutcomeUnknownException unknown => Advice.OutcomeUnknown(
                    endpoint, CallFailure.Describe(last), unknown.OutcomeToken, await FindLeaderlessAsync(cancellationToken).ConfigureAwait(false)),
                _ when CallFailure.HasNoAnswer(last) || CallFailure.WasNotBegun(last) =>
                    attempts.Explain(attempts.IsHopeless ? null : await FindLeaderlessAsync(cancellationToken).ConfigureAwait(false)),
                _ when need is null && last.Status.Detail == Login.NotEnabled => (Exception)last,
                _ => Advice.Of(last, need ?? Need.Root, endpoint, Settings.User),
            };
        }
    }

    /// <summary>Only where something was said is something answered beside the reply; a stream that is asked once has no end to look at.</summary>
    private Attempt<T> AttemptOf<T>(Call<T> call) => async (member, options) =>
    {
        AsyncUnaryCall<T> made = call(member, options);
        return (await made.ConfigureAwait(false), _said.Count > 0 ? made.GetTrailers() : Metadata.Empty);
    };

    /// <summary>An endpoint that answers and knows no leader, when none knows one; null when that is not why nothing came back.</summary>
    private async Task<string?> FindLeaderlessAsync(CancellationToken cancellationToken)
    {
        bool?[] answers = await Task.WhenAll(Settings.Endpoints.Select(endpoint => HasLeaderAsync(endpoint, cancellationToken))).ConfigureAwait(false);
        return !answers.Contains(true) && Array.IndexOf(answers, false) is >= 0 and int first ? Settings.Endpoints[first] : null;
    }

    private Login LoginAt(Endpoint member, TimeSpan timeout) =>
        LogsInLocally ? _localLogins.GetOrAdd(member, _ => new Login(_options, request => AuthenticateLocallyAsync(member, request, timeout))) : _login;

    private async Task<AuthenticateResponse> AuthenticateLocallyAsync(Endpoint member, AuthenticateRequest request, TimeSpan timeout)
    {
        var options = new CallOptions([new(MetadataNames.Login, MetadataNames.LocalLogin)], DateTime.UtcNow + timeout);
        try
        {
            return await new Auth.AuthClient(member.Invoker).AuthenticateAsync(request, options).ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.Status.Detail.Contains("witness", StringComparison.Ordinal))
        {
            // A witness knows no users.
            return new AuthenticateResponse();
        }
        catch (RpcException exception) when (CallFailure.IssuesNoTokens(exception))
        {
            try
            {
                return await AuthenticateAsync(request).ConfigureAwait(false);
            }
            catch (CommandFailedException failed) when (failed.Code != ExitCode.NotAllowed)
            {
                throw new RpcException(exception.Status);
            }
        }
    }

    private Task<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request) => AttemptAsync(
        (member, options) => new Auth.AuthClient(member).AuthenticateAsync(request, options), need: null, Repetition.Harmless, CancellationToken.None);

    private Endpoint MemberAt(string endpoint) => _cluster.Value.Endpoints.FirstOrDefault(known => known.Address == endpoint)
        ?? _others.GetOrAdd(endpoint, address => new Lazy<Endpoint>(() => new Endpoint(address, _options, new ClientLog(_options.Loggers)))).Value;
}
