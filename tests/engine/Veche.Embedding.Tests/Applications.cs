using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Veche.Embedding.Tests;

/// <summary>Applications as their owners build them, and what they have logged.</summary>
internal sealed class Applications : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _logged = new();

    /// <summary>The members of these applications.</summary>
    public ManualHosts Hosts { get; } = new();

    /// <summary>Each with the whole exception.</summary>
    public IEnumerable<string> Logged => _logged;

    /// <summary>The settings of members that reach each other on this machine.</summary>
    public static Dictionary<string, string?> Members(int count, string section = "Replica")
    {
        int[] ports = TestPorts.Free(count);
        var settings = Enumerable.Range(1, count).ToDictionary(id => $"{section}:Members:{id}", id => (string?)$"127.0.0.1:{ports[id - 1]}");
        settings[$"{section}:Id"] = "1";
        settings[$"{section}:ClusterId"] = "42";
        settings[$"{section}:InMemory"] = "true";
        return settings;
    }

    public IHost Build(Dictionary<string, string?> settings, Action<IServiceCollection> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Logging.AddProvider(this);
        builder.Services.ConfigureAll<ReplicaSettings>(replica => replica.Change(Hosts.Include));
        configure(builder.Services);
        return builder.Build();
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _logged.Enqueue($"{logLevel}: {formatter(state, exception)} {exception}");

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Dispose()
    {
        // Each application disposes of its providers; what was logged stays.
    }
}
