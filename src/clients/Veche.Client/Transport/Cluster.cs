using Grpc.Core;
using Polly;
using Polly.CircuitBreaker;
using Polly.Retry;
using Veche.Api;
using Veche.Client.Telemetry;

namespace Veche.Client.Transport;

/// <summary>
/// Speaks to a cluster through whichever member answers. A call that may be made twice is made again elsewhere; a write outside a session only
/// when it is certain that it was not begun.
/// </summary>
internal sealed class Cluster : IDisposable
{
    /// <summary>Logins of one call that cost nothing of the retry budget: an expired token is no sign of overload.</summary>
    private const int FreeLogins = 2;

    private static readonly ResiliencePropertyKey<Undertaking> UndertakingKey = new("veche");
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);

    private readonly VecheClientOptions _options;
    private readonly Endpoint[] _endpoints;
    private readonly RetryBudget _budget;
    private readonly ResiliencePipeline _retry;
    private volatile Endpoint? _leader;
    private int _current;
    private int _looking;

    public Cluster(VecheClientOptions options, ClientLog log)
    {
        _options = options;
        _endpoints = [.. options.Endpoints.Select(address => new Endpoint(address, options, log))];
        Login = new Login(options, AuthenticateAsync);
        _budget = new RetryBudget(options.RetryBudget, options.RetryBudgetPerCall);
        _retry = new ResiliencePipelineBuilder { TimeProvider = options.TimeProvider }
            .AddRetry(new RetryStrategyOptions
            {
                MaxRetryAttempts = int.MaxValue,
                BackoffType = DelayBackoffType.Exponential,
                UseJitter = true,
                Delay = options.RetryDelay,
                MaxDelay = options.MaxRetryDelay,
                ShouldHandle = arguments => ValueTask.FromResult(MayRepeat(arguments.Outcome.Exception, Of(arguments.Context))),

                OnRetry = arguments =>
                {
                    Undertaking undertaking = Of(arguments.Context);
                    string reason = arguments.Outcome.Exception is RpcException { Status.Detail: var detail }
                        ? detail
                        : arguments.Outcome.Exception?.Message ?? string.Empty;
                    log.Repeats(undertaking.Operation, reason);
                    undertaking.Telemetry.Repeat(reason);
                    return ValueTask.CompletedTask;
                },

                // Who never got the call costs nobody's time while there are others to ask.
                DelayGenerator = arguments => ValueTask.FromResult<TimeSpan?>(
                    arguments.AttemptNumber < _endpoints.Length - 1
                        && arguments.Outcome.Exception is BrokenCircuitException or RpcException { StatusCode: StatusCode.Unavailable }
                        ? TimeSpan.Zero
                        : null),
            })
            .Build();
    }

    public Login Login { get; }

    public IReadOnlyList<Endpoint> Endpoints => _endpoints;

    /// <summary>The member that is asked next, unless the leader is.</summary>
    public Endpoint Current => Next(prefersLeader: false);

    /// <summary>Where the leader was last seen; null when it is not known.</summary>
    public string? LeaderAddress => _leader?.Address;

    /// <param name="operation">What it is, in a word, for those who watch over the process.</param>
    /// <param name="attempt">Makes one attempt.</param>
    /// <param name="repetition">Whether there may be more of them.</param>
    /// <param name="isWrite">Whether the leader is asked first.</param>
    /// <param name="headers">What goes with each.</param>
    /// <param name="timeout">For all together.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="outcomeToken">What to ask with when it is not known what became of it, where that is known before; else the server may give one.</param>
    /// <param name="only">The one member to ask; null for any.</param>
    /// <param name="hooks">Null for none.</param>
    public async Task<(T Answer, Metadata Trailers)> CallAsync<T>(
        string operation,
        Attempt<T> attempt,
        Repetition repetition,
        bool isWrite,
        Metadata headers,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        string? outcomeToken = null,
        Endpoint? only = null,
        CallHooks? hooks = null)
    {
        using var telemetry = new CallTelemetry(operation);
        try
        {
            return await CallAsync(
                new Undertaking
                {
                    Operation = operation,
                    Telemetry = telemetry,
                    Repetition = repetition,
                    PrefersLeader = isWrite && _options.PreferLeader,
                    Started = _options.TimeProvider.GetTimestamp(),
                    Timeout = timeout,
                    OutcomeToken = outcomeToken,
                    Only = only,
                    Hooks = hooks,
                },
                attempt,
                headers,
                cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            telemetry.Fail(exception);
            throw;
        }
    }

    private async Task<(T Answer, Metadata Trailers)> CallAsync<T>(
        Undertaking undertaking, Attempt<T> attempt, Metadata headers, CancellationToken cancellationToken)
    {
        ResilienceContext context = ResilienceContextPool.Shared.Get(cancellationToken);
        context.Properties.Set(UndertakingKey, undertaking);
        try
        {
            (T, Metadata) done = await _retry.ExecuteAsync(
                static async (context, state) =>
                    await state.Self.TryOnceAsync(state.Attempt, Of(context), state.Headers, context.CancellationToken).ConfigureAwait(false),
                context,
                (Self: this, Attempt: attempt, Headers: headers)).ConfigureAwait(false);
            _budget.Succeeded();
            return done;
        }
        catch (RpcException exception)
        {
            throw Explain(exception, undertaking, cancellationToken);
        }
        catch (BrokenCircuitException exception)
        {
            throw undertaking.MayHaveBegun
                ? OutcomeUnknown(exception.Message, undertaking, exception)
                : new VecheUnavailableException($"the circuit breaker is open for every member: {Names()}", exception);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }
    }

    /// <summary>Calls one member, whatever its circuit breaker says. Only a rejected token is retried.</summary>
    /// <exception cref="ArgumentException">The address is not one of the client's endpoints.</exception>
    public async Task<T> CallMemberAsync<T>(string operation, string endpoint, Attempt<T> attempt, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        Endpoint member = _endpoints.FirstOrDefault(one => one.Address.TrimEnd('/') == endpoint.TrimEnd('/'))
            ?? throw new ArgumentException($"'{endpoint}' is not one of the client's endpoints ({Names()}).", nameof(endpoint));
        return (await CallAsync(operation, attempt, Repetition.Harmless, isWrite: false, [], timeout, cancellationToken, only: member)
            .ConfigureAwait(false)).Answer;
    }

    /// <summary>For streams, which their owners reopen after <see cref="MoveOn"/>.</summary>
    public async Task<(Endpoint Member, CallOptions Options)> StreamAsync(CancellationToken cancellationToken)
    {
        // The member ends the stream when it knows no leader any more, rather than fall silent.
        var headers = new Metadata { { "hasleader", "true" }, { MetadataNames.CanFailOver, "true" } };
        await Login.AddTokenAsync(headers, cancellationToken).ConfigureAwait(false);
        return (Next(prefersLeader: false), new CallOptions(headers, cancellationToken: cancellationToken));
    }

    /// <summary>Leaves a member that failed. Calls that fail together move on by one member, so they do not come round to the same one.</summary>
    public void MoveOn(Endpoint failed)
    {
        if (ReferenceEquals(failed, _leader))
        {
            _leader = null;
        }

        if (ReferenceEquals(failed, _endpoints[Volatile.Read(ref _current) % _endpoints.Length]) || ReferenceEquals(failed, Next(prefersLeader: false)))
        {
            Volatile.Write(ref _current, Array.IndexOf(_endpoints, failed) + 1);
        }
    }

    /// <summary>Asks all members who leads; the one that says so of itself in the latest term is believed.</summary>
    public async Task<string?> FindLeaderAsync(CancellationToken cancellationToken)
    {
        (Endpoint Endpoint, StatusResponse? Status)[] answers = await Task.WhenAll(
            _endpoints.Select(async endpoint => (endpoint, await StatusOfAsync(endpoint, cancellationToken).ConfigureAwait(false)))).ConfigureAwait(false);

        // The endpoints may be of a primary and its standby, whose terms say nothing about each other. Refusals have moved the current one to the primary.
        Endpoint current = Next(prefersLeader: false);
        ulong? cluster = answers.First(answer => ReferenceEquals(answer.Endpoint, current)).Status?.Header.ClusterId;
        _leader = answers.Where(static answer => answer.Status is { } status && status.Leader != 0 && status.Leader == status.Header.MemberId)
            .Where(answer => cluster is null || answer.Status!.Header.ClusterId == cluster)
            .OrderByDescending(static answer => answer.Status!.RaftTerm).FirstOrDefault().Endpoint;
        return LeaderAddress;
    }

    public void Dispose()
    {
        foreach (Endpoint endpoint in _endpoints)
        {
            endpoint.Dispose();
        }
    }

    private static Undertaking Of(ResilienceContext context) => context.Properties.GetValue(UndertakingKey, null!);

    private async Task<StatusResponse?> StatusOfAsync(Endpoint endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var headers = new Metadata();
            await Login.AddTokenAsync(headers, cancellationToken).ConfigureAwait(false);
            return await new Maintenance.MaintenanceClient(endpoint.Invoker)
                .StatusAsync(new StatusRequest(), new CallOptions(headers, DateTime.UtcNow + StatusTimeout, cancellationToken)).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // Who does not answer is not asked to lead.
            return null;
        }
    }

    private async Task<(T, Metadata)> TryOnceAsync<T>(Attempt<T> attempt, Undertaking undertaking, Metadata headers, CancellationToken cancellationToken)
    {
        TimeSpan rest = Rest(undertaking);
        if (rest <= TimeSpan.Zero)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "the deadline passed before a member answered"));
        }

        // One that hangs must not use up the time of the others; what may not be repeated has to be waited for.
        bool mayFailOver = undertaking.Repetition != Repetition.OnlyIfNotBegun && undertaking.Only is null;
        TimeSpan patience = mayFailOver && rest > _options.AttemptTimeout ? _options.AttemptTimeout : rest;
        Metadata all = [.. headers];
        if (undertaking.Only is null && ++undertaking.Attempts < _endpoints.Length)
        {
            all.Add(MetadataNames.CanFailOver, "true");
        }

        if (undertaking.PrefersLeader && _leader is null)
        {
            LookForLeader();
        }

        Endpoint endpoint = undertaking.Only ?? Next(undertaking.PrefersLeader);
        undertaking.Telemetry.Ask(endpoint.Uri);
        Login login = undertaking.Login = undertaking.Hooks?.LoginAt(endpoint) ?? Login;
        bool sent = false;
        try
        {
            await login.AddTokenAsync(all, cancellationToken).ConfigureAwait(false);
            sent = true;
            return await (undertaking.Only is null ? endpoint.Breaker : ResiliencePipeline.Empty).ExecuteAsync(
                async token => await attempt(endpoint.Invoker, new CallOptions(all, DateTime.UtcNow + patience, token)).ConfigureAwait(false),
                cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RpcException or BrokenCircuitException)
        {
            if (sent
                && undertaking.Repetition != Repetition.Harmless
                && exception is RpcException unanswered
                && CallFailure.HasNoAnswer(unanswered)
                && !CallFailure.WasNotBegun(unanswered))
            {
                undertaking.MayHaveBegun = true;
                undertaking.OutcomeToken ??= unanswered.Trailers.GetValue(MetadataNames.Outcome);
            }

            undertaking.IsGivenUp = exception is RpcException seen && undertaking.Hooks?.Failed(endpoint, seen) == false;
            if (exception is RpcException failure && login.MayCure(failure))
            {
                login.Forget(all);

                // The next token comes from the current endpoint. A leader in another cluster would refuse that one too.
                _leader = ReferenceEquals(endpoint, _leader) ? null : _leader;
            }
            else if ((sent || login != Login) && (exception is not RpcException call || CallFailure.HasNoAnswer(call) || CallFailure.WasNotBegun(call)))
            {
                MoveOn(endpoint);
            }

            if (exception is RpcException { StatusCode: StatusCode.DeadlineExceeded })
            {
                login.Refresh(all);
            }

            throw;
        }
    }

    private bool MayRepeat(Exception? exception, Undertaking undertaking)
    {
        if (undertaking.IsGivenUp)
        {
            return false;
        }

        if (exception is RpcException rejected && undertaking.Login?.MayCure(rejected) == true)
        {
            return Rest(undertaking) > TimeSpan.Zero && (undertaking.Logins++ < FreeLogins || _budget.TrySpend());
        }

        bool worthIt = undertaking.Only is null && exception switch
        {
            BrokenCircuitException => true,
            RpcException failure when undertaking.Repetition == Repetition.Idempotent && CallFailure.IsCommitted(failure) => false,
            RpcException failure =>
                CallFailure.WasNotBegun(failure) || (undertaking.Repetition != Repetition.OnlyIfNotBegun && CallFailure.HasNoAnswer(failure)),
            _ => false,
        };
        return worthIt && Rest(undertaking) > TimeSpan.Zero && _budget.TrySpend();
    }

    private TimeSpan Rest(Undertaking undertaking) => undertaking.Timeout - _options.TimeProvider.GetElapsedTime(undertaking.Started);

    private VecheException Explain(RpcException exception, Undertaking undertaking, CancellationToken cancellationToken)
    {
        if (undertaking is { MayHaveBegun: true, Repetition: Repetition.Idempotent })
        {
            cancellationToken.ThrowIfCancellationRequested();
            return OutcomeUnknown(exception.Status.Detail, undertaking, exception);
        }

        bool notBegun = CallFailure.WasNotBegun(exception);
        bool noAnswer = CallFailure.HasNoAnswer(exception);
        if (undertaking.MayHaveBegun && (notBegun || noAnswer || CallFailure.SaysNothingOfEarlierAttempts(exception)))
        {
            return OutcomeUnknown(exception.Status.Detail, undertaking, exception);
        }

        if (notBegun || noAnswer)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new VecheUnavailableException(
                $"the call did not complete in time ({undertaking.Only?.Address ?? Names()}): {exception.Status.Detail}", exception);
        }

        // Only the response of such a write is missing, and a refusal would promise that nothing was changed.
        return exception.Status.Detail.StartsWith("veche: the request happened", StringComparison.Ordinal)
            ? new VecheOutcomeUnknownException(exception.Status.Detail, undertaking.OutcomeToken, exception)
            : new VecheRefusedException(exception.StatusCode, exception.Status.Detail, exception);
    }

    private static VecheOutcomeUnknownException OutcomeUnknown(string last, Undertaking undertaking, Exception exception) => new(
        $"the outcome is unknown: the request got no response, and may or may not take effect{(last.Length > 0 ? $" ({last})" : string.Empty)}",
        undertaking.OutcomeToken,
        exception);

    private Endpoint Next(bool prefersLeader)
    {
        if (prefersLeader && _leader is { IsBroken: false } leader)
        {
            return leader;
        }

        int first = (int)((uint)Volatile.Read(ref _current) % _endpoints.Length);
        for (int i = 0; i < _endpoints.Length; i++)
        {
            Endpoint endpoint = _endpoints[(first + i) % _endpoints.Length];
            if (!endpoint.IsBroken)
            {
                return endpoint;
            }
        }

        return _endpoints[first];
    }

    private void LookForLeader()
    {
        if (_endpoints.Length > 1 && Interlocked.Exchange(ref _looking, 1) == 0)
        {
            _ = LookAsync();
        }
    }

    private async Task LookAsync()
    {
        try
        {
            await FindLeaderAsync(CancellationToken.None).ConfigureAwait(false);
            await Task.Delay(StatusTimeout, _options.TimeProvider).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is VecheException or ObjectDisposedException)
        {
            // Without a leader that is known, any member passes the write on.
        }

        Volatile.Write(ref _looking, 0);
    }

    private async Task<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request)
    {
        Endpoint endpoint = Next(prefersLeader: false);
        try
        {
            return await new Auth.AuthClient(endpoint.Invoker)
                .AuthenticateAsync(request, deadline: DateTime.UtcNow + _options.AttemptTimeout).ConfigureAwait(false);
        }
        catch (RpcException exception) when (CallFailure.HasNoAnswer(exception) || CallFailure.WasNotBegun(exception))
        {
            MoveOn(endpoint);
            throw;
        }
    }

    private string Names() => string.Join(", ", _endpoints.Select(static endpoint => endpoint.Address));

    /// <summary>A call with all its attempts.</summary>
    private sealed class Undertaking
    {
        public required string Operation { get; init; }

        public required CallTelemetry Telemetry { get; init; }

        public required Repetition Repetition { get; init; }

        public required bool PrefersLeader { get; init; }

        public required long Started { get; init; }

        public required TimeSpan Timeout { get; init; }

        public required Endpoint? Only { get; init; }

        public required CallHooks? Hooks { get; init; }

        /// <summary>Of the last attempt.</summary>
        public Login? Login { get; set; }

        public bool IsGivenUp { get; set; }

        public int Logins { get; set; }

        public int Attempts { get; set; }

        /// <summary>An attempt of what is not harmless was not answered: nothing that is said of a later one takes that back.</summary>
        public bool MayHaveBegun { get; set; }

        /// <summary>What to ask with what became of it; null when nobody has said.</summary>
        public string? OutcomeToken { get; set; }
    }
}
