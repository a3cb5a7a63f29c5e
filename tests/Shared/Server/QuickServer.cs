using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Tests;

/// <summary>A single member, for tests that need no cluster.</summary>
internal static class QuickServer
{
    /// <summary>In memory, on any port, with hashes that take no time, and a new clock that stands still.</summary>
    public static ServerOptions Options => new()
    {
        Memory = true,
        ListenClientUrls = [new Uri("http://127.0.0.1:0")],
        ListenPeerUrls = [new Uri("http://127.0.0.1:0")],
        ElectionTimeoutMs = 100,
        HeartbeatIntervalMs = 20,
        BcryptCost = 4,
        TimeProvider = new FakeTimeProvider(DateTimeOffset.UtcNow),
    };

    /// <summary>Starts a member whose state is in the report of a hang.</summary>
    public static async Task<VecheServer> StartAsync(ServerOptions? options = null, ILoggerFactory? loggers = null)
    {
        options ??= Options;
        VecheServer server = await VecheServer.StartAsync(options, loggers ?? NullLoggerFactory.Instance);
        var weak = new WeakReference<VecheServer>(server);
        TimeLimit.Report(() => $"{options.Name}: {(weak.TryGetTarget(out VecheServer? running) ? Clusters.Describe(running) : "stopped")}");
        return server;
    }

    /// <summary>Moves the clock that <see cref="Options"/> gave a member.</summary>
    public static void Advance(this ServerOptions options, TimeSpan time) => ((FakeTimeProvider)options.TimeProvider).Advance(time);
}
