using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Veche.Embedding.Tests;

public sealed class TelemetryTests : IAsyncDisposable
{
    private readonly Applications _applications = new();

    public ValueTask DisposeAsync() => _applications.Hosts.DisposeAsync();

    [Fact]
    public async Task A_proposal_is_a_span_below_its_callers()
    {
        ConcurrentQueue<Activity> ended = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ReplicaTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = ended.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1);
        using Activity request = new Activity("request").Start();

        await cluster[1].ProposeAsync(new Count(1));
        await Assert.ThrowsAsync<ArgumentException>(async () => await cluster[1].ProposeAsync(new Count(1), Guid.Empty));

        Assert.Equal(
            [("propose Count", ActivityStatusCode.Unset, null), ("propose Count", ActivityStatusCode.Error, "ArgumentException")],
            ended.Where(span => span.ParentSpanId == request.SpanId).Select(static span => (span.DisplayName, span.Status, (string?)span.GetTagItem("error.type"))));
        Assert.Same(request, Activity.Current);
    }

    [Fact]
    public async Task Syncs_snapshots_and_the_lag_of_a_member_that_is_down_are_measured()
    {
        const string Name = "measured";
        ConcurrentDictionary<string, double> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == ReplicaTelemetry.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.Start();
        Dictionary<string, string?> members = Applications.Members(3, $"Replica:{Name}");
        using IHost first = Build(1), second = Build(2);
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        IReplica<Tally> replica = first.Services.GetRequiredKeyedService<IReplica<Tally>>(Name);
        for (int i = 0; i < 10; i++)
        {
            await replica.ProposeAsync(new Count(1));
        }

        await UntilAsync(() =>
        {
            listener.RecordObservableInstruments();
            return values["snapshots.saved"] > 0 && values.GetValueOrDefault("follower.lag 3") > 10;
        });
        Assert.All(["log.syncs", "log.sync.time", "snapshots.save.time"], name => Assert.True(values[name] > 0, name));
        Assert.Equal((0, 0, 0), (values["failed"], values["snapshots.sent"], values["snapshots.received"]));

        IHost Build(ulong id) => _applications.Build(members, services => services.AddKeyedReplica<Tally>(Name, settings =>
            settings.Change(static options => options with { SnapshotEntries = 5, FoundingTimeouts = 0 }).Id = id));

        void Note(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags is [{ Value: Name }, ..])
            {
                values[instrument.Name["veche.replica.".Length..] + (tags.Length > 1 ? $" {tags[1].Value}" : string.Empty)] = value;
            }
        }
    }
}
