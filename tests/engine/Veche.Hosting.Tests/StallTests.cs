using Microsoft.Extensions.Time.Testing;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>What holds up writes is logged, and what need not hold them up does not.</summary>
public sealed class StallTests
{
    [Theory]
    [InlineData("Flush", 200, 300, null)]
    [InlineData("Flush", 200, 301, "stalled for 501 ms in apply")]
    [InlineData("Flush", 400, 200, "stalled for 600 ms in flush")]
    [InlineData("Merge", 700, 0, "stalled for 700 ms in merge")]
    [InlineData("Collection", 700, 0, "stalled for 700 ms in collection")]
    public async Task A_batch_of_over_half_a_second_is_logged_with_its_longest_part(string cause, int waitMs, int applyMs, string? expected)
    {
        await using var cluster = new HostCluster(1);
        var state = new Waiting();
        var time = (FakeTimeProvider)cluster.Start(1, state).Options.TimeProvider;
        await cluster.ElectAsync();
        state.Applying = _ =>
        {
            state.WaitsFor!(Enum.Parse<StallCause>(cause));
            time.Advance(TimeSpan.FromMilliseconds(waitMs));
            state.WaitsFor(null);
            time.Advance(TimeSpan.FromMilliseconds(applyMs));
        };

        await cluster[1].ProposeAsync(Adder.Add(1));

        // The log's thread may see the clock jump too.
        Assert.Equal(expected, Stalls(cluster).SingleOrDefault(static stall => !stall.EndsWith("sync", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_slow_sync_is_logged()
    {
        using var directory = new SyncedDirectory();
        await using var cluster = new HostCluster(1, directory.PathOf(""));
        cluster.Start(1);
        await cluster.ElectAsync();
        Task held = directory.HoldAsync(static path => path.EndsWith(".log", StringComparison.Ordinal));
        Task<object?> answer = cluster[1].ProposeAsync(Adder.Add(1)).AsTask();
        await held;
        await ManualHosts.AdvanceAsync(cluster[1], TimeSpan.FromMilliseconds(600));
        directory.Release();
        await answer;

        await cluster[1].ProposeAsync(Adder.Add(1));
        Assert.Equal(["stalled for 600 ms in sync"], Stalls(cluster));
    }

    [Fact]
    public async Task Commands_are_committed_while_an_old_segment_is_deleted()
    {
        using var directory = new SyncedDirectory();
        await using var cluster = new HostCluster(1, directory.PathOf(""))
        {
            Configure = static options => options with { SnapshotEntries = 10, TrailingEntries = 2 },
        };
        cluster.Start(1);
        await cluster.ElectAsync();
        string first = Assert.Single(Directory.GetFiles(directory.PathOf("1"), "*.log"));
        await cluster[1].ProposeAsync(new byte[700_000]);
        await cluster[1].ProposeAsync(new byte[700_000]);
        Task held = directory.HoldAsync(path => path == "1" && !File.Exists(first));
        try
        {
            while (!held.IsCompleted)
            {
                await cluster[1].ProposeAsync(Adder.Add(0));
            }

            Assert.Equal(1L, await cluster[1].ProposeAsync(Adder.Add(1)));
        }
        finally
        {
            directory.Release();
        }
    }

    private static IEnumerable<string> Stalls(HostCluster cluster) =>
        cluster.Log.Warnings.Where(static text => text.StartsWith("stalled", StringComparison.Ordinal)).Select(static text => text.Split(" (")[0]);

    private sealed class Waiting : Adder, IReportsWaits
    {
        public Action<StallCause?>? WaitsFor { get; set; }
    }
}
