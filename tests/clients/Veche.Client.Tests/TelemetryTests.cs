using System.Diagnostics;
using System.Diagnostics.Metrics;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;

namespace Veche.Client.Tests;

/// <summary>What the client tells those who watch over its process, and what it is given by them.</summary>
public sealed class TelemetryTests
{
    [Fact]
    public async Task A_call_is_a_span_and_a_measurement_and_says_nothing_of_its_keys()
    {
        var spans = new List<Activity>();
        var measured = new List<Dictionary<string, object?>>();
        using var parent = new Activity("test");
        parent.Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == VecheTelemetry.ActivitySourceName,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span =>
            {
                // Other tests run beside this one.
                if (span.TraceId == parent.TraceId)
                {
                    spans.Add(span);
                }
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using TestCluster cluster = await Clusters.StartAsync();
        int port = new Uri(cluster.Endpoints[0]).Port;
        using var meters = new MeterListener
        {
            InstrumentPublished = static (instrument, meters) =>
            {
                if (instrument is { Meter.Name: VecheTelemetry.MeterName, Name: "db.client.operation.duration" })
                {
                    meters.EnableMeasurementEvents(instrument);
                }
            }
        };
        meters.SetMeasurementEventCallback<double>((_, seconds, tags, _) =>
        {
            Dictionary<string, object?> told = tags.ToArray().ToDictionary();
            if (told.TryGetValue("server.port", out object? at) && Equals(at, port))
            {
                Assert.InRange(seconds, 0, 60);
                measured.Add(told);
            }
        });
        meters.Start();

        await cluster.Client.PutAsync("secret", "v");
        await Assert.ThrowsAsync<VecheRefusedException>(() => cluster.Client.PutAsync(string.Empty, "v"));
        Assert.Equal(["put", "put"], spans.Select(static span => span.DisplayName));
        Assert.All(spans, static span => Assert.Equal(ActivityKind.Client, span.Kind));
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], spans.Select(static span => span.Status));
        Assert.Equal(
            [
                ("db.operation.name", "put"),
                ("db.response.status_code", "3"),
                ("db.system.name", "veche"),
                ("error.type", "InvalidArgument"),
                ("server.address", "127.0.0.1"),
                ("server.port", $"{port}")
            ],
            spans[1].TagObjects.Select(static tag => (tag.Key, $"{tag.Value}")).Order());
        Assert.DoesNotContain(spans.SelectMany(static span => span.TagObjects), static tag => $"{tag.Value}".Contains("secret", StringComparison.Ordinal));
        Assert.Equal([null, "InvalidArgument"], measured.Select(static told => told.GetValueOrDefault("error.type")));
    }

    [Fact]
    public async Task A_channel_or_handler_of_ones_own_is_used_and_repetitions_are_logged()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(cluster.Endpoints[0]);
        await using (var client = new VecheClient(Clusters.ClientOptions("http://nowhere.invalid") with { CreateChannel = _ => channel }))
        {
            await client.PutAsync("own", "channel");
        }

        using var log = new Recorded();
        var made = new List<string>();
        string[] endpoints = ["http://127.0.0.1:1", cluster.Endpoints[0]];
        HttpMessageHandler Make(string address)
        {
            made.Add(address);
            return new SocketsHttpHandler();
        }

        await using (var client = new VecheClient(Clusters.ClientOptions(endpoints) with { CreateHandler = Make, Loggers = log, PreferLeader = false }))
        {
            // The channel that was lent is still good, and the first member is not there.
            Assert.Equal("channel", (await client.GetAsync("own"))?.Value.ToString());
        }

        Assert.Equal(endpoints, made);
        Assert.Contains("Retrying 'get'", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lock_that_is_free_is_had_without_waiting()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await using VecheLease first = await cluster.Client.GrantLeaseAsync(Never);
        await using VecheLease second = await cluster.Client.GrantLeaseAsync(Never);
        await using VecheLock held = await cluster.Client.LockAsync("free", first, TimeSpan.Zero);
        await Assert.ThrowsAsync<TimeoutException>(() => cluster.Client.LockAsync("free", second, TimeSpan.Zero));
    }

    private sealed class Recorded : ILoggerFactory, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
