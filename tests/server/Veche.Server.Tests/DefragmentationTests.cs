using Grpc.Health.V1;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;
using Veche.Server.Tests.Integrity;
using Veche.Server.Upkeep;
using Status = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace Veche.Server.Tests;

/// <summary>etcd's settings for what it has to do now and then, and Veche only when it is told to.</summary>
public sealed class DefragmentationTests
{
    [Theory]
    [InlineData(true, Status.NotServing)]
    [InlineData(false, Status.Serving)]
    public async Task Clients_that_look_at_health_go_elsewhere_meanwhile_where_that_is_asked_for(bool isAskedFor, Status expected)
    {
        using var member = new LaggingMember(options => options with { StopGrpcServiceOnDefrag = isAskedFor });
        var health = new HealthService(member.Context);
        member.Context.Meters.DefragmentsInFlight.Inc();
        Assert.Equal(expected, (await health.Check(new HealthCheckRequest(), null!)).Status);
        member.Context.Meters.DefragmentsInFlight.Dec();
        Assert.Equal(Status.Serving, (await health.Check(new HealthCheckRequest(), null!)).Status);
    }

    [Fact]
    public async Task A_start_says_when_there_is_too_little_to_free()
    {
        using var log = new EventLog();
        await using VecheServer server = await QuickServer.StartAsync(QuickServer.Options with { BootstrapDefragThresholdMegabytes = 1000 }, log);
        Assert.StartsWith("Skipping defragmentation", await log.Said(265), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Callers_that_arrive_during_a_run_share_the_next_one()
    {
        using SemaphoreSlim begun = new(0), mayEnd = new(0);
        int runs = 0;
        var shared = new SharedRuns(() =>
        {
            int run = Interlocked.Increment(ref runs);
            begun.Release();
            mayEnd.Wait();
            if (run == 1)
            {
                throw new IOException("the first run fails");
            }
        });
        Task first = shared.RunAsync();
        await begun.WaitAsync();
        Task[] later = [.. Enumerable.Range(0, 100).Select(_ => shared.RunAsync())];
        mayEnd.Release();
        await Assert.ThrowsAsync<IOException>(() => first);
        await begun.WaitAsync();
        Assert.DoesNotContain(later, static call => call.IsCompleted);
        mayEnd.Release(100);
        await Task.WhenAll(later);
        Assert.Equal(2, runs);
    }
}
