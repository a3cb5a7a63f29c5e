using Veche.Log;

namespace Veche.Hosting.Tests;

/// <summary>A repair may be interrupted after each step, and the member does not count as intact before it has everything again.</summary>
public sealed class DamagedLogRepairTests : IDisposable
{
    private const long Amount = 0x1122334455667788;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-repair-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_repair_goes_on_after_a_restart_at_every_step()
    {
        await using var cluster = new HostCluster(3, _directory);
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster[1].ProposeAsync(Adder.Add(Amount));
        await cluster[1].ProposeAsync(Adder.Add(1));
        long term = cluster[1].Status.Term;
        await cluster.StopAsync(1);
        await cluster.StopAsync(2);

        ReplicaHostOptions options = cluster.OptionsOf(2);
        string segment = Assert.Single(Directory.GetFiles(options.DataDirectory!, "*.log"));
        byte[] bytes = await File.ReadAllBytesAsync(segment);
        bytes[bytes.AsSpan().IndexOf(Adder.Add(Amount))] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes);
        Assert.IsType<LogDamagedException>(Assert.Throws<HostStartException>(() => cluster.Start(2)).InnerException);
        Assert.False(DamagedLogRepair.AwaitsEmptyState(options));

        // The old state may be ahead of the new log, so the member does not start until it is gone.
        for (int attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal(term, DamagedLogRepair.Begin(options));
            Assert.True(DamagedLogRepair.AwaitsEmptyState(options));
            Assert.Throws<HostStartException>(() => cluster.Start(2));
        }

        DamagedLogRepair.StateIsEmpty(options);
        for (int attempt = 0; attempt < 2; attempt++)
        {
            Assert.False(DamagedLogRepair.AwaitsEmptyState(options));
            cluster.Start(2);
            await cluster.SettleAsync(2);
            Assert.True(cluster[2].Status.IsRecovering);
            await cluster.StopAsync(2);
        }

        // Member 3 has never had the writes. With member 2's vote it could lead, and they would be lost.
        var state = new Adder();
        cluster.Start(3);
        cluster.Start(2, state);
        cluster.Start(1);
        cluster.Hosts.HoldsElections = true;
        await UntilAsync(() => !cluster[2].Status.IsRecovering);
        await cluster[2].ReadBarrierAsync();
        Assert.Equal(Amount + 1, state.Total);
        await cluster.StopAsync(2);
        Assert.False(cluster.Start(2).Status.IsRecovering);
    }
}
