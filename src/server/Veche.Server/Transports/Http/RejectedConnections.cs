using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Veche.Server.Http;

/// <summary>
/// Tells the operator of connections that ended in the TLS handshake. The framework tells the reason to its own log alone, at a level that nobody has on.
/// </summary>
/// <param name="log">Told of each.</param>
internal sealed class RejectedConnections(ServerLog log) : ILoggerProvider, ILogger
{
    private const string FrameworkCategory = "Microsoft.AspNetCore.Server.Kestrel.Https.Internal.HttpsConnectionMiddleware";

    /// <summary>The handshake that the calling code belongs to.</summary>
    private static readonly AsyncLocal<Attempt?> Current = new();

    /// <summary>Has the framework tell why a handshake failed, and nothing else.</summary>
    public void Listen(ILoggingBuilder logging) => logging
        .AddFilter<RejectedConnections>(null, LogLevel.None)
        .AddFilter<RejectedConnections>(FrameworkCategory, LogLevel.Debug)
        .AddProvider(this);

    /// <summary>TLS on every connection, where each that fails is told of.</summary>
    public void UseHttps(ListenOptions listen, TlsHandshakeCallbackOptions tls)
    {
        listen.Use(next => async connection =>
        {
            var attempt = new Attempt();
            Current.Value = attempt;
            await next(connection).ConfigureAwait(false);
            if (attempt.Failure is { } failure)
            {
                log.ClientRejected(connection.RemoteEndPoint?.ToString() ?? "a client", failure);
            }
        });
        listen.UseHttps(tls);
        listen.Use(next => connection =>
        {
            // The handshake has succeeded: the framework's message was no failure. What serves the connection for hours need not carry it along.
            Current.Value?.Failure = null;
            Current.Value = null;
            return next(connection);
        });
    }

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        // An IOException means that the client hung up: a TCP health check, or a client that dialed several members and needs only one.
        if (Current.Value is { } attempt && exception is not IOException)
        {
            attempt.Failure = (exception?.InnerException ?? exception)?.Message ?? formatter(state, exception);
        }
    }

    public void Dispose()
    {
        // Holds nothing: the server closes its log itself.
    }

    private sealed class Attempt
    {
        public string? Failure { get; set; }
    }
}
