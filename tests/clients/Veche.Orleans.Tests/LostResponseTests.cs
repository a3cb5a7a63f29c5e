using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Veche.Client;

namespace Veche.Orleans.Tests;

/// <summary>The first attempt of every write takes effect and gets no response, as when the leader dies. Orleans sees no exception.</summary>
[Trait("Category", "Slow")]
public sealed class LostResponseTests : IAsyncLifetime
{
    private static readonly SiloAddress Silo = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 11111), 1);
    private static readonly GrainId Grain = GrainId.Create("shop", "tea");

    private TestCluster _cluster = null!;
    private VecheClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync();
        _client = new VecheClient(_cluster.Client.Options with { CreateHandler = static _ => new Lossy(), BreakMinimumCalls = 1000 });
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_grain_is_registered_and_removed()
    {
        IGrainDirectory directory = new VecheGrainDirectory(_client, "a", "default", new VecheGrainDirectoryOptions());
        var address = new GrainAddress { GrainId = Grain, ActivationId = ActivationId.NewId(), SiloAddress = Silo };
        Assert.Equal(address, await directory.Register(address));
        await directory.Unregister(address);
        Assert.Null(await directory.Lookup(Grain));
        await directory.Register(address);
        await directory.UnregisterSilos([Silo]);
        Assert.Null(await directory.Lookup(Grain));
    }

    [Fact]
    public async Task A_reminder_is_written_and_removed()
    {
        IReminderTable table = new VecheReminderTable(_client, "a", new VecheReminderOptions());
        string? etag = await table.UpsertRow(new ReminderEntry { GrainId = Grain, ReminderName = "ring", StartAt = DateTime.UnixEpoch });
        Assert.True(await table.RemoveRow(Grain, "ring", etag!));
        Assert.False(await table.RemoveRow(Grain, "ring", etag!));
    }

    [Fact]
    public async Task A_silo_joins_once()
    {
        var table = new VecheMembershipTable(_client, Options.Create(new ClusterOptions { ClusterId = "a" }), Options.Create(new VecheClusteringOptions()));
        var entry = new MembershipEntry { SiloAddress = Silo, SiloName = "s", HostName = "h", Status = SiloStatus.Joining };
        await table.InsertRowAsync(entry, (await table.ReadAllAsync()).Version.Next());
        await table.UpdateIAmAliveAsync(entry);
        MembershipTableData all = await table.ReadAllAsync();
        Assert.Equal((1, Silo), (all.Version.Version, Assert.Single(all.Members).Item1.SiloAddress));
        await table.DeleteMembershipTableEntriesAsync("a");
        Assert.Empty((await table.ReadAllAsync()).Members);
    }

    private sealed class Lossy() : DelegatingHandler(new SocketsHttpHandler())
    {
        private int _writes;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
            if (request.RequestUri!.Segments[^1] is "Txn" or "Put" or "DeleteRange" && Interlocked.Increment(ref _writes) % 2 == 1)
            {
                response.Dispose();
                throw new HttpRequestException("the connection ended", new IOException());
            }

            return response;
        }
    }
}
