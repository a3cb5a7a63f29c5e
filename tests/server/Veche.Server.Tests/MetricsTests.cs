using System.Globalization;
using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Tests;

/// <summary>What people look at who run etcd.</summary>
public sealed class MetricsTests : SocketClusterTests
{
    /// <summary>
    /// Every metric that etcd's own dashboard and alerts ask for (contrib/mixin, 3.5 and 3.6), with labels by which they choose. Those behind "+" are
    /// above nothing here.
    /// </summary>
    private static readonly string[] OfDashboardAndAlerts =
    [
        "+etcd_disk_backend_commit_duration_seconds_bucket",
        "+etcd_disk_wal_fsync_duration_seconds_bucket",
        "+etcd_mvcc_db_total_size_in_bytes",
        "+etcd_mvcc_db_total_size_in_use_in_bytes",
        "+etcd_network_client_grpc_received_bytes_total",
        "+etcd_network_client_grpc_sent_bytes_total",
        "+etcd_network_peer_received_bytes_total{From=",
        "+etcd_network_peer_sent_bytes_total{To=",
        "etcd_network_peer_sent_failures_total{To=",
        "etcd_network_peer_round_trip_time_seconds_bucket{To=",
        "+etcd_server_has_leader",
        "+etcd_server_leader_changes_seen_total",
        "+etcd_server_proposals_applied_total",
        "+etcd_server_proposals_committed_total",
        "etcd_server_proposals_failed_total",
        "etcd_server_proposals_pending",
        "+etcd_server_quota_backend_bytes",
        "+grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}",
        "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}",
        "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"LeaseKeepAlive\",grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"}",
        "grpc_server_started_total{grpc_type=\"bidi_stream\",grpc_service=\"etcdserverpb.Watch\",grpc_method=\"Watch\"}",
        "+grpc_server_handling_seconds_bucket{grpc_type=\"unary\",grpc_service=\"etcdserverpb.KV\",grpc_method=\"Put\"",
        "+grpc_server_started_total{grpc_type=\"unary\",grpc_service=\"etcdserverpb.KV\",grpc_method=\"Put\"}",
        "+process_resident_memory_bytes",
    ];

    /// <summary>Others that etcd 3.5 has and people have put on their own.</summary>
    private static readonly string[] Others =
    [
        "+etcd_debugging_mvcc_db_total_size_in_bytes",
        "+etcd_disk_wal_write_duration_seconds_count",
        "etcd_server_heartbeat_send_failures_total",
        "+etcd_server_apply_duration_seconds_count{version=\"v3\",op=\"Put\",success=\"true\"}",
        "+etcd_server_apply_duration_seconds_count{version=\"v3\",op=\"LeaseRevoke\",success=\"false\"}",
        "+etcd_server_healthcheck{type=\"readyz\",name=\"linearizable_read\"}",
        "+etcd_server_healthchecks_total{type=\"readyz\",name=\"linearizable_read\",status=\"success\"}",
        "etcd_network_snapshot_send_success{To=",
        "etcd_network_snapshot_send_failures{To=",
        "etcd_network_snapshot_send_inflights_total{To=",
        "etcd_network_snapshot_send_total_duration_seconds_count{To=",
        "etcd_network_snapshot_receive_success{From=",
        "etcd_network_snapshot_receive_failures{From=",
        "etcd_network_snapshot_receive_inflights_total{From=",
        "etcd_network_snapshot_receive_total_duration_seconds_count{From=",
    ];

    [Fact]
    public async Task Etcds_dashboard_and_alerts_find_every_value()
    {
        (string Name, Uri Url)[] cluster = Places(2);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster, static options => options with { ExtensiveMetrics = true })));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));

        // A follower whose clock is advanced loses its leader for a moment.
        string leader = await LeaderAsync();
        await new KV.KVClient(ChannelTo(leader)).PutAsync(new PutRequest { Key = B("a") });
        await Assert.ThrowsAsync<RpcException>(async () => await new Lease.LeaseClient(ChannelTo(leader)).LeaseRevokeAsync(new LeaseRevokeRequest { ID = 7 }));
        using var http = new HttpClient { BaseAddress = new Uri(Servers[leader].ClientAddresses[0]) };
        await http.GetStringAsync("/readyz");

        // Members ask each other for a sign of life only every few seconds.
        await Member(leader).AdvanceUntilAsync(async () => Value(await http.GetStringAsync("/metrics"), "etcd_network_peer_round_trip_time_seconds_count") > 0);
        string text = await http.GetStringAsync("/metrics");
        Assert.All([.. OfDashboardAndAlerts, .. Others], name => Assert.True(name[0] == '+' ? Value(text, name[1..]) > 0 : Value(text, name) >= 0, name));
    }

    /// <summary>Nobody leads, so nothing can be proposed.</summary>
    [Fact]
    public async Task A_proposal_that_failed_is_counted()
    {
        (string Name, Uri Url)[] cluster = Places(2);
        await StartAsync("m0", cluster);
        using var http = new HttpClient { BaseAddress = new Uri(Servers["m0"].ClientAddresses[0]) };
        Assert.Equal(0, Value(await http.GetStringAsync("/metrics"), "etcd_server_proposals_failed_total"));
        RpcException refused = await Assert.ThrowsAsync<RpcException>(() =>
            Member("m0").TimeOutAsync(new KV.KVClient(ChannelTo("m0")).PutAsync(new PutRequest { Key = B("a") }).ResponseAsync));
        Assert.Equal(StatusCode.Unavailable, refused.StatusCode);
        Assert.Equal(1, Value(await http.GetStringAsync("/metrics"), "etcd_server_proposals_failed_total"));
        await Assert.ThrowsAsync<RpcException>(() =>
            Member("m0").TimeOutAsync(new KV.KVClient(ChannelTo("m0")).RangeAsync(new RangeRequest { Key = B("a") }).ResponseAsync));
        string text = await http.GetStringAsync("/metrics");
        Assert.Equal(1, Value(text, "etcd_server_request_duration_seconds_count{success=\"false\",type=\"Put\"}"));
        Assert.Equal(1, Value(text, "etcd_server_request_duration_seconds_count{success=\"false\",type=\"Range\"}"));
    }

    /// <summary>The largest value of the lines that begin so; -1 without one.</summary>
    private static double Value(string text, string name) => text.Split('\n')
        .Where(line => line.StartsWith(name, StringComparison.Ordinal) && (name.Contains('{', StringComparison.Ordinal) || line[name.Length] is ' ' or '{'))
        .Select(static line => double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture))
        .DefaultIfEmpty(-1)
        .Max();
}
