using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>State machines as services of an application.</summary>
public sealed class ReplicaTests : IAsyncDisposable
{
    private readonly Applications _applications = new();

    public ValueTask DisposeAsync() => _applications.Hosts.DisposeAsync();

    [Fact]
    public async Task Applications_share_a_state_and_one_that_stops_hands_leadership_over()
    {
        Dictionary<string, string?> settings = Applications.Members(3);
        IHost[] hosts = [.. Enumerable.Range(1, 3)
            .Select(id => _applications.Build(new(settings) { ["Replica:Id"] = $"{id}" }, static services => services.AddReplica<Pair>()))];
        await Task.WhenAll(hosts.Select(static host => host.StartAsync()));
        IReplica<Pair>[] replicas = [.. hosts.Select(static host => host.Services.GetRequiredService<IReplica<Pair>>())];
        for (int i = 0; i < 9; i++)
        {
            Assert.Equal(i + 1, await replicas[i % 3].ProposeAsync<long>(Add(1)));
            Assert.Equal((i + 1, i + 1), await replicas[(i + 1) % 3].ReadAsync(static pair => (pair.Left, pair.Right)));
        }

        int leader = (int)replicas[0].Leader.Value - 1;
        Assert.True(replicas[leader].IsLeader);
        await hosts[leader].StopAsync();
        Assert.Contains(replicas, replica => replica != replicas[leader] && replica.IsLeader);
        Assert.DoesNotContain(_applications.Logged, static line => line.Contains("leadership was not handed over", StringComparison.Ordinal));
        Assert.Equal(10, await replicas[(leader + 1) % 3].ProposeAsync<long>(Add(1)));
        await Task.WhenAll(hosts.Select(static host => ((IAsyncDisposable)host).DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task An_exception_in_Apply_stops_the_member_says_why_and_leaves_nothing_half_done()
    {
        string directory = Directory.CreateTempSubdirectory("veche-embedding-").FullName;
        Dictionary<string, string?> settings = new(Applications.Members(1)) { ["Replica:InMemory"] = null, ["Replica:DataDirectory"] = directory };
        using (IHost host = _applications.Build(settings, static services => services.AddReplica<Fragile>().AddHealthChecks().AddReplica()))
        {
            await host.StartAsync();
            IReplica<Fragile> replica = host.Services.GetRequiredService<IReplica<Fragile>>();
            HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
            Assert.Equal(1, await replica.ProposeAsync<long>(Add(1)));
            Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);

            const string Reason = "Fragile threw IOException when it applied entry ";
            OutcomeUnknownException unknown = await Assert.ThrowsAsync<OutcomeUnknownException>(async () =>
                await replica.ProposeAsync<long>(Add(Fragile.Dreaded)));
            Assert.Contains(Reason, unknown.Message, StringComparison.Ordinal);
            Assert.Contains(
                "Fragile.HalfWay", Assert.IsType<StateMachineFailedException>(replica.Failure).InnerException!.StackTrace, StringComparison.Ordinal);
            Assert.Contains(_applications.Logged, static line =>
                line.StartsWith("Critical: ", StringComparison.Ordinal)
                && line.Contains("at Veche.Embedding.Tests.Fragile.HalfWay(", StringComparison.Ordinal));
            Assert.Contains(
                Reason, (await Assert.ThrowsAsync<RefusedException>(async () => await replica.ProposeAsync<long>(Add(1)))).Message, StringComparison.Ordinal);
            Assert.Contains(
                Reason,
                (await Assert.ThrowsAsync<RefusedException>(async () => await replica.ReadAsync(static pair => pair.Left))).Message,
                StringComparison.Ordinal);
            Assert.Contains(Reason, Assert.Throws<RefusedException>(() => replica.ReadLocal(static pair => pair.Left)).Message, StringComparison.Ordinal);
            HealthReportEntry entry = (await health.CheckHealthAsync()).Entries["replica"];
            Assert.Equal(HealthStatus.Unhealthy, entry.Status);
            Assert.Contains(Reason, entry.Description, StringComparison.Ordinal);
            Assert.False(replica.IsLeader);
            await host.StopAsync();
        }

        // With the defect mended, the same command is applied once and whole.
        using (IHost host = _applications.Build(settings, static services => services.AddReplica<Pair>()))
        {
            await host.StartAsync();
            Assert.Equal((14, 14), await host.Services.GetRequiredService<IReplica<Pair>>().ReadAsync(static pair => (pair.Left, pair.Right)));
            await host.StopAsync();
        }

        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task A_member_is_replaced_as_the_manual_says()
    {
        string directory = Directory.CreateTempSubdirectory("veche-embedding-").FullName;
        Dictionary<string, string?> one = new(Applications.Members(1))
        {
            ["Replica:InMemory"] = null,
            ["Replica:DataDirectory"] = Path.Combine(directory, "1")
        };
        using (IHost alone = _applications.Build(one, static services => services.AddReplica<Pair>()))
        {
            await alone.StartAsync();
            Assert.Equal(3, await alone.Services.GetRequiredService<IReplica<Pair>>().ProposeAsync<long>(Add(3)));
            await alone.StopAsync();
        }

        Dictionary<string, string?> both = new(one) { ["Replica:Members:4"] = $"127.0.0.1:{TestPorts.Free()}" };
        using IHost old = _applications.Build(both, static services => services.AddReplica<Pair>());
        using IHost joining = _applications.Build(
            new(both) { ["Replica:Id"] = "4", ["Replica:Join"] = "true", ["Replica:DataDirectory"] = Path.Combine(directory, "4") },
            static services => services.AddReplica<Pair>());
        await Task.WhenAll(old.StartAsync(), joining.StartAsync());
        IReplica<Pair> replica = old.Services.GetRequiredService<IReplica<Pair>>();
        Assert.Equal(3, await replica.ReadAsync(static pair => pair.Left));
        await replica.Host.ChangeConfigurationAsync(ConfigurationChange.Of(ConfigurationOperation.AddVoter, new MemberId(4)));
        await replica.Host.TransferLeadershipAsync(new MemberId(4));
        IReplica<Pair> next = joining.Services.GetRequiredService<IReplica<Pair>>();
        Assert.Equal(3, await next.ReadAsync(static pair => pair.Left));
        await next.Host.ChangeConfigurationAsync(ConfigurationChange.Of(ConfigurationOperation.Remove, new MemberId(1)));
        await old.StopAsync();
        Assert.Equal(7, await next.ProposeAsync<long>(Add(4)));
        await joining.StopAsync();
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task A_member_without_a_majority_is_unhealthy_and_still_shows_what_it_has()
    {
        using IHost host = _applications.Build(Applications.Members(3), static services =>
            services.AddReplica<Pair>().AddHealthChecks().AddReplica(tags: ["ready"]));
        await host.StartAsync();
        HealthReportEntry entry =
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(static check => check.Tags.Contains("ready"))).Entries["replica"];
        Assert.Equal(HealthStatus.Unhealthy, entry.Status);
        Assert.StartsWith("The member has no data and no leader", entry.Description, StringComparison.Ordinal);
        Assert.Equal(0, host.Services.GetRequiredService<IReplica<Pair>>().ReadLocal(static pair => pair.Left));
        await host.StopAsync();
    }

    [Fact]
    public async Task An_application_has_several_replicas_by_name_and_each_is_measured()
    {
        Dictionary<string, string?> settings = new(Applications.Members(1, "Replica:left").Concat(Applications.Members(1, "Replica:right")));
        using IHost host = _applications.Build(settings, static services => services.AddKeyedReplica<Pair>("left").AddKeyedReplica<Pair>("right"));
        List<string> measured = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == ReplicaTelemetry.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Note($"{tags[0].Value} {instrument.Name}"));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Note($"{tags[0].Value} {instrument.Name} {value}"));
        listener.Start();
        await host.StartAsync();
        IReplica<Pair> left = host.Services.GetRequiredKeyedService<IReplica<Pair>>("left");
        Assert.Equal(5, await left.ProposeAsync<long>(Add(5)));
        Assert.Equal(7, await host.Services.GetRequiredKeyedService<IReplica<Pair>>("right").ProposeAsync<long>(Add(7)));
        Assert.Equal(5, await left.ReadAsync(static pair => pair.Right));
        Assert.Equal(["left veche.replica.proposal.duration", "right veche.replica.proposal.duration"], measured);
        listener.RecordObservableInstruments();
        Assert.Contains("left veche.replica.leads 1", measured);
        Assert.Contains("right veche.replica.leads 1", measured);
        await host.StopAsync();

        // The listener also hears the replicas of other tests.
        void Note(string line)
        {
            if (line.Split(' ')[0] is "left" or "right")
            {
                measured.Add(line);
            }
        }
    }

    [Fact]
    public async Task An_answer_of_another_type_and_a_read_that_goes_on_are_told()
    {
        using IHost host = _applications.Build(Applications.Members(1), static services => services.AddReplica<Pair>());
        IReplica<Pair> replica = host.Services.GetRequiredService<IReplica<Pair>>();
        Assert.Contains(
            "not running yet",
            (await Assert.ThrowsAsync<InvalidOperationException>(async () => await replica.ProposeAsync<long>(Add(1)))).Message,
            StringComparison.Ordinal);
        await host.StartAsync();
        InvalidCastException cast = await Assert.ThrowsAsync<InvalidCastException>(async () => await replica.ProposeAsync<string>(Add(1)));
        Assert.Equal("Pair answered with Int64, and the caller wants String. The command has been applied.", cast.Message);
        Assert.Equal(1L, await replica.ProposeAsync<object?>(Add(0)));
        await Assert.ThrowsAsync<ArgumentException>(async () => await replica.ReadAsync(static pair => Task.FromResult(pair.Left)));
        await host.StopAsync();
    }

    [Fact]
    public void A_second_replica_needs_a_name_of_its_own()
    {
        IServiceCollection services = new ServiceCollection().AddReplica<Pair>().AddKeyedReplica<Pair>("orders");
        Assert.Contains(
            "AddKeyedReplica<Fragile>", Assert.Throws<InvalidOperationException>(() => services.AddReplica<Fragile>()).Message, StringComparison.Ordinal);
        Assert.Contains(
            "'orders' already", Assert.Throws<InvalidOperationException>(() => services.AddKeyedReplica<Fragile>("orders")).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Id", "7", "Id is 7, and Members has 1, 2, 3.")]
    [InlineData("ClusterId", "0", "ClusterId is not set.")]
    [InlineData("Members:2", "10.0.0.2", "Members:2 is '10.0.0.2'. It wants a host and a port")]
    [InlineData("Members:two", "10.0.0.2:7000", "Members has the member 'two'.")]
    [InlineData("InMemory", "false", "DataDirectory is not set.")]
    [InlineData("DataDirectory", "data", "DataDirectory and InMemory are both set.")]
    [InlineData("Listen", "7000", "Listen is '7000'.")]
    [InlineData("ElectionTimeout", "00:00:00", "ElectionTimeout is 00:00:00")]
    [InlineData("RequestTimeout", "1.00:00:00", "RequestTimeout is 1.00:00:00")]
    public async Task An_application_with_settings_that_make_no_sense_does_not_start_and_says_why(string setting, string value, string what)
    {
        Dictionary<string, string?> settings = new(Applications.Members(3)) { [$"Replica:{setting}"] = value };
        using IHost host = _applications.Build(settings, static services => services.AddReplica<Pair>());
        OptionsValidationException refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.StartsWith($"The replica cannot be started as it is set: {what}", refused.Message, StringComparison.Ordinal);
        Assert.EndsWith("Settings come from the configuration section Replica and from AddReplica(…).", refused.Message, StringComparison.Ordinal);
    }

    private static byte[] Add(long amount) => BitConverter.GetBytes(amount);
}
