using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;

namespace Veche.Hosting.Tests;

/// <summary>A snapshot travels as it is stored, unless its receiver runs a release that does not know that.</summary>
public sealed class NativeSnapshotTests
{
    [Fact]
    public async Task A_member_gets_the_shorter_format()
    {
        await using var cluster = new HostCluster(3);
        cluster.Configure = static options => options with { SnapshotEntries = 5, TrailingEntries = 0 };
        cluster.Start(1, new TwoFormats());
        cluster.Start(2, new TwoFormats());
        await cluster.ElectAsync();
        while (cluster[1].Status.FirstIndex == 1)
        {
            await cluster[1].ProposeAsync(Adder.Add(1));
        }

        var state = new TwoFormats();
        ReplicaHost third = cluster.Start(3, state);
        await third.ReadBarrierAsync();
        Assert.Equal("native", state.Restored);
    }

    /// <summary>Its images say in which format they were written.</summary>
    private sealed class TwoFormats : IStateMachine
    {
        public string? Restored { get; private set; }

        public LogPosition Applied { get; private set; }

        public bool IsDurable => false;

        public long DurableIndex => 0;

        public void Apply(ApplyBatch batch) => Applied = batch.Last;

        public void Flush() => throw new NotSupportedException();

        public IStateImage Capture() => new Image(Applied);

        public void Restore(Stream image, LogPosition applied)
        {
            using var text = new StreamReader(image);
            (Restored, Applied) = (text.ReadToEnd(), applied);
        }
    }

    private sealed class Image(LogPosition applied) : IStateImage, INativeImage
    {
        public LogPosition Applied => applied;

        public bool HasNativeFormat { get; private set; } = true;

        public void WriteTo(Stream destination) => destination.Write("portable"u8);

        public void WriteNativeTo(Stream destination) => destination.Write("native"u8);

        public void Dispose() => HasNativeFormat = false;
    }
}
