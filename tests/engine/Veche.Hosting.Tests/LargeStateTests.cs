using Veche.Log;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Snapshots of states that are expensive to write.</summary>
public sealed class LargeStateTests
{
    [Fact]
    public async Task Commands_go_on_while_a_frozen_state_is_written()
    {
        using var mayWrite = new ManualResetEventSlim();
        var isWriting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var disk = new MemoryDisk();
        await using var cluster = new HostCluster(1) { Configure = options => options with { MemoryDisk = disk, SnapshotEntries = 5, TrailingEntries = 0 } };
        cluster.Start(1, new Padded(0)
        {
            Writing = () =>
            {
                isWriting.TrySetResult();
                mayWrite.Wait();
            },
        });
        await cluster.ElectAsync();
        await CountAsync(cluster[1], 5);
        await isWriting.Task;
        Assert.Equal(8, await CountAsync(cluster[1], 3));
        mayWrite.Set();
        await UntilAsync(() => cluster[1].Status.FirstIndex > 1);
        await cluster.StopAsync(1);
        cluster.Start(1, new Padded(0));
        await cluster.ElectAsync();
        Assert.Equal(9, await CountAsync(cluster[1], 1));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_large_state_is_saved_through_a_file_and_again_only_when_the_log_has_grown_by_its_size()
    {
        const int Megabytes = 16;
        var disk = new MemoryDisk();
        bool hadScratchFile = false;
        var state = new Padded(Megabytes) { Saved = () => hadScratchFile = HasScratchFile() };
        await using var cluster = new HostCluster(1) { Configure = options => options with { MemoryDisk = disk, SnapshotEntries = 5, TrailingEntries = 0 } };
        cluster.Start(1, state);
        await cluster.ElectAsync();
        await CountAsync(cluster[1], 4);
        await UntilAsync(() => cluster[1].Status.FirstIndex > 1);
        Assert.True(hadScratchFile);
        Assert.False(HasScratchFile());
        long firstIndex = cluster[1].Status.FirstIndex;
        await CountAsync(cluster[1], Megabytes - 1, commandBytes: 1 << 20);
        Assert.Equal(1, state.Saves);
        long total = await CountAsync(cluster[1], 1, commandBytes: 1 << 20);
        await UntilAsync(() => cluster[1].Status.FirstIndex > firstIndex);
        await cluster.StopAsync(1);
        cluster.Start(1, new Padded(Megabytes));
        await cluster.ElectAsync();
        Assert.Equal(total + 1, await CountAsync(cluster[1], 1));

        bool HasScratchFile() => disk.List().Any(static name => name.StartsWith("scratch", StringComparison.Ordinal));
    }

    private static async Task<long> CountAsync(ReplicaHost host, int times, int commandBytes = 1)
    {
        long total = 0;
        for (int i = 0; i < times; i++)
        {
            total = (long)(await host.ProposeAsync(new byte[commandBytes]))!;
        }

        return total;
    }

    /// <summary>Counts its commands. Its snapshot has padding, and the count is filled in afterwards by seeking back.</summary>
    private sealed class Padded(int megabytes) : InMemoryStateMachine
    {
        private long _count;

        public Action? Writing { get; init; }

        public int Saves { get; private set; }

        public Action? Saved { get; init; }

        protected override object? Apply(ReadOnlySpan<byte> command) => ++_count;

        protected override Action<Stream>? Freeze()
        {
            long count = _count;
            return Writing is null ? null : destination =>
            {
                Writing();
                destination.Write(BitConverter.GetBytes(count));
            };
        }

        protected override void Save(Stream destination)
        {
            Saves++;
            byte[] padding = new byte[1 << 20];
            using var writer = new BinaryWriter(destination);
            writer.Write(0L);
            for (int i = 0; i < megabytes; i++)
            {
                writer.Write(padding);
            }

            writer.Seek(0, SeekOrigin.Begin);
            writer.Write(_count);
            Saved?.Invoke();
        }

        protected override void Load(Stream source)
        {
            using var reader = new BinaryReader(source);
            _count = reader.ReadInt64();
            source.ReadExactly(new byte[megabytes << 20]);
        }
    }
}
