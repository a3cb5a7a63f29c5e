using System.Diagnostics.Metrics;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding.Tests;

public sealed class MeterTests
{
    private const string Name = nameof(MeterTests);

    private readonly Dictionary<string, double> _values = [];

    [Fact]
    public async Task Each_instrument_shows_its_own_value_until_the_meter_is_disposed_of()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(1, 2);
        for (int i = 0; i < 5; i++)
        {
            await cluster[1].ProposeAsync(new Count(1));
        }

        // Once it is stopped, its values stand still.
        var host = (ReplicaHost)cluster[await cluster.LeaderAsync()].Host;
        await cluster.CrashAsync(1, 2);
        (MemberStatus status, ReplicaMetrics metrics) = (host.Status, host.Metrics);
        PeerMetrics peer = metrics.OfPeer(new MemberId(3));
        Array.ForEach([peer.SnapshotsSent, peer.SnapshotsSent, peer.SnapshotsReceived], static transfers => transfers.End(transfers.Begin(), arrived: true));
        metrics.SaveSeconds.Observe(500_000_000);
        using MeterListener listener = Listen();
        using (var meter = new ReplicaMeter(Name, () => host, typed: null))
        {
            listener.RecordObservableInstruments();
            meter.Proposed(0, null, new RefusedException(RefusalReason.TooBusy, "busy"));
            meter.Proposed(0, null, failure: null);
        }

        (string Instrument, double Value)[] expected =
        [
            ("leads", 1), ("failed", 0), ("term", status.Term), ("committed", status.CommitIndex), ("applied", status.AppliedIndex), ("version", 1),
            ("state.agreed", 0), ("state.differs", 0), ("state.repairs", 0), ("leader_changes", metrics.LeaderChanges),
            ("log.syncs", metrics.LogSyncSeconds.Count), ("log.sync.time", metrics.LogSyncSeconds.SumSeconds), ("snapshots.sent", 2), ("snapshots.received", 1),
            ("follower.lag 3", status.LastIndex), ("follower.lag.size 3", status.Followers[^1].LagBytes), ("follower.lag.time 3", 0),
        ];
        Assert.All(expected, one => Assert.Equal(one.Value, _values[one.Instrument]));
        Assert.InRange(_values["snapshots.saved"], 1, metrics.SaveSeconds.Count);
        Assert.InRange(_values["snapshots.save.time"], 0.5, metrics.SaveSeconds.SumSeconds);
        Assert.True(_values.ContainsKey("proposal.duration") && _values.ContainsKey("proposal.duration TooBusy"));
        _values.Clear();
        listener.RecordObservableInstruments();
        Assert.Empty(_values);
    }

    private MeterListener Listen()
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == ReplicaTelemetry.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.Start();
        return listener;
    }

    private void Note(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (tags is [{ Value: Name }, ..])
        {
            Assert.Matches(@"^(1|s|By|\{\w+\}) .+\.$", $"{instrument.Unit} {instrument.Description}");
            _values[instrument.Name["veche.replica.".Length..] + (tags is [_, var tag] ? $" {tag.Value}" : string.Empty)] = value;
        }
    }
}
