using System.Net.Security;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Veche.Client;

/// <summary>Endpoints, credentials, timeouts and retry policy of a client.</summary>
public sealed record VecheClientOptions
{
    /// <summary>
    /// The members, as <c>http://host:port</c> or <c>https://host:port</c>. At least one; every member forwards what it cannot do itself.
    /// </summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    /// <summary>The deadline of a call, retries included. Default 5 seconds.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The deadline of one attempt of a retryable call. Default 2 seconds. A write outside a session cannot be retried, and waits for the whole
    /// <see cref="Timeout"/>.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time limit for connecting. Default 1 second.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A connection is closed when a keep-alive ping has no answer for this long.</summary>
    internal TimeSpan PingTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The delay before the first retry; it doubles with each one, with jitter. Default 50 ms. Failing over from an unavailable member has no delay until
    /// all members were tried.
    /// </summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay between retries. Default 1 second.</summary>
    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The size of the retry budget that all calls share. Default 20; 0 disables retries, except after a new login. Each retry costs one, and each
    /// successful call earns <see cref="RetryBudgetPerCall"/>.
    /// </summary>
    public int RetryBudget { get; init; } = 20;

    /// <summary>What a successful call adds to the retry budget. Default 0.1: in the long run, retries add at most a tenth to the load.</summary>
    public double RetryBudgetPerCall { get; init; } = 0.1;

    /// <summary>The failure ratio that opens a member's circuit breaker. Default 0.5; above 0, at most 1.</summary>
    public double BreakRatio { get; init; } = 0.5;

    /// <summary>The minimum number of calls within 10 seconds before the circuit breaker may open. Default 5; at least 2.</summary>
    public int BreakMinimumCalls { get; init; } = 5;

    /// <summary>How long an open circuit breaker skips its member. Default 1 second; at least half a second.</summary>
    public TimeSpan BreakDuration { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long before a lease can expire its <see cref="VecheLease.Lost"/> token is cancelled, with those of its locks. It is the time that a holder has
    /// to stop, and must also cover late timers and clock drift. Default null: a tenth of the TTL. Positive; at most half of a lease's TTL is used.
    /// </summary>
    public TimeSpan? LeaseSafetyMargin { get; init; }

    /// <summary>Find the leader and send writes to it first, which saves a hop. Default true.</summary>
    public bool PreferLeader { get; init; } = true;

    /// <summary>The user name for authentication; null for none.</summary>
    public string? User { get; init; }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string? Password { get; init; }

    /// <summary>Client certificates and server validation for https; null for the system's defaults. Missing intermediates are not downloaded.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>The default settings of calls.</summary>
    public CallSettings Defaults { get; init; } = CallSettings.Default;

    /// <summary>The clock. Default: the system's.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Where the client logs, in the category <c>Veche.Client</c>. Default: nowhere.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// Creates the HTTP handler for an endpoint; the client disposes it. <see cref="Tls"/> and <see cref="ConnectTimeout"/> then do not apply.
    /// Default null: a handler with keep-alive pings that detect a dead member.
    /// </summary>
    public Func<string, HttpMessageHandler>? CreateHandler { get; init; }

    /// <summary>
    /// Creates the gRPC channel for an endpoint; the client does not dispose it. Takes precedence over <see cref="CreateHandler"/>.
    /// Default null: the client creates its own.
    /// </summary>
    public Func<string, GrpcChannel>? CreateChannel { get; init; }

    /// <summary>Validates the options, as the client's constructor does.</summary>
    /// <exception cref="ArgumentException">An option is invalid; the message names it and its range.</exception>
    public void Validate()
    {
        Check(Endpoints.Count > 0, $"{nameof(Endpoints)} is empty: name at least one member, as http://host:port.");
        foreach (string endpoint in Endpoints)
        {
            Check(
                Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? uri) && uri.Scheme is "http" or "https",
                $"{nameof(Endpoints)} has '{endpoint}'; an endpoint looks like http://host:port.");
        }

        Check(
            Timeout > TimeSpan.Zero && AttemptTimeout > TimeSpan.Zero && ConnectTimeout > TimeSpan.Zero,
            $"{nameof(Timeout)}, {nameof(AttemptTimeout)} and {nameof(ConnectTimeout)} must be positive.");
        Check(LeaseSafetyMargin is not { Ticks: <= 0 }, $"{nameof(LeaseSafetyMargin)} must be positive, or null for a tenth of the TTL.");
        Check(
            RetryDelay > TimeSpan.Zero && MaxRetryDelay >= RetryDelay,
            $"{nameof(RetryDelay)} must be positive and at most {nameof(MaxRetryDelay)}.");
        Check(RetryBudget >= 0 && RetryBudgetPerCall >= 0, $"{nameof(RetryBudget)} and {nameof(RetryBudgetPerCall)} must not be negative.");
        Check(
            BreakRatio is > 0 and <= 1 && BreakMinimumCalls >= 2 && BreakDuration >= TimeSpan.FromSeconds(0.5),
            $"{nameof(BreakRatio)} must be above 0 and at most 1, {nameof(BreakMinimumCalls)} at least 2, and {nameof(BreakDuration)} at least 0.5 s.");
        Check(User is null == Password is null, $"{nameof(User)} and {nameof(Password)} must be set together.");
    }

    internal TimeSpan MarginOf(TimeSpan timeToLive) => LeaseSafetyMargin > timeToLive / 2 ? timeToLive / 2 : LeaseSafetyMargin ?? (timeToLive / 10);

    private static void Check(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new ArgumentException(otherwise);
        }
    }
}
