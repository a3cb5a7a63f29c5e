using System.Net;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>The files of a member whose state machine keeps its state itself.</summary>
public sealed class SnapshotFileTests : IDisposable
{
    private static readonly MemberId Alone = new(1);

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-snapshots-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_snapshot_from_another_member_goes_at_a_start_or_once_the_log_begins_behind_it()
    {
        var members = new Dictionary<MemberId, DnsEndPoint> { [Alone] = new("127.0.0.1", TestPorts.Free()) };
        using (var disk = new RealDisk(_directory))
        using (SnapshotWriter writer = SnapshotStore.Open(disk, new LogIdentity(42, Alone)).Begin(new SnapshotPoint(new LogPosition(1, 1), Configuration.Of([Alone]))))
        {
            writer.Commit();
        }

        string file = Directory.GetFiles(_directory).Single(static path => Path.GetFileName(path) != "lock");
        byte[] snapshot = await File.ReadAllBytesAsync(file);
        await using ReplicaHost host = ReplicaHost.Start(
            new ReplicaHostOptions
            {
                Id = Alone,
                ClusterId = 42,
                InitialMembers = members,
                Listen = [new IPEndPoint(IPAddress.Loopback, members[Alone].Port)],
                DataDirectory = _directory,
                LogSegmentBytes = 1 << 20,
                SnapshotEntries = 20,
                TrailingEntries = 5,
                Clock = HostCluster.StillClock,
            },
            new Durable());
        Assert.False(File.Exists(file));

        await File.WriteAllBytesAsync(file, snapshot);
        for (int i = 0; File.Exists(file); i++)
        {
            Assert.True(i < 20_000, $"it is still there, and the log begins at {host.Status.FirstIndex}");
            await host.ProposeAsync(new byte[1]);
        }

        Assert.True(host.Status.FirstIndex > 1);
    }

    /// <summary>Holds how far it is, and says that this survives.</summary>
    private sealed class Durable : IStateMachine
    {
        public LogPosition Applied { get; private set; }

        public bool IsDurable => true;

        public long DurableIndex => Applied.Index;

        public void Apply(ApplyBatch batch) => Applied = batch.Last;

        public void Flush()
        {
            // It always is.
        }

        public IStateImage Capture() => throw new NotSupportedException();

        public void Restore(Stream image, LogPosition applied) => Applied = applied;
    }
}
