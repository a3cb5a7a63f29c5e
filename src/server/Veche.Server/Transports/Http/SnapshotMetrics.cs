using System.Globalization;
using System.Text;
using Veche.Hosting;

namespace Veche.Server.Http;

/// <summary>Snapshots between this member and the others, by member, under etcd's names.</summary>
internal static class SnapshotMetrics
{
    public static void Append(StringBuilder text, ReplicaMetrics metrics)
    {
        IReadOnlyCollection<PeerMetrics> peers = metrics.Peers;
        Append(text, "send", "sent to", "To", [.. peers.Select(static peer => (peer.Peer.ToString(), peer.SnapshotsSent))]);
        Append(text, "receive", "received from", "From", [.. peers.Select(static peer => (peer.Peer.ToString(), peer.SnapshotsReceived))]);
    }

    private static void Append(StringBuilder text, string way, string said, string label, (string Peer, TransferMetrics Transfers)[] peers)
    {
        void Each(string name, string help, string type, Func<TransferMetrics, long> value)
        {
            HistogramText.AppendHead(text, name, help, type);
            foreach ((string peer, TransferMetrics transfers) in peers)
            {
                text.Append(CultureInfo.InvariantCulture, $"{name}{{{label}=\"{peer}\"}} {value(transfers)}\n");
            }
        }

        Each($"etcd_network_snapshot_{way}_success", $"Snapshots {said} another member.", "counter", static transfers => transfers.Succeeded);
        Each($"etcd_network_snapshot_{way}_failures", $"Snapshots that could not be {said} another member.", "counter", static transfers => transfers.Failed);
        Each($"etcd_network_snapshot_{way}_inflights_total", $"Snapshots being {said} another member now.", "gauge", static transfers => transfers.InFlight);
        string seconds = $"etcd_network_snapshot_{way}_total_duration_seconds";
        HistogramText.AppendHead(text, seconds, $"How long snapshots {said} another member took.", "histogram");
        foreach ((string peer, TransferMetrics transfers) in peers)
        {
            HistogramText.AppendSeries(text, seconds, $"{label}=\"{peer}\"", transfers.Seconds);
        }
    }
}
