using System.Globalization;
using System.Net;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>The volume of the state is full and that of the log is not: the member stays, can be shut down, and goes on when there is space.</summary>
public sealed class FullStateTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-full-state-").FullName;
    private readonly ManualHosts _hosts = new();

    [Flags]
    private enum Calls
    {
        None = 0,
        Apply = 1,
        Tidy = 2,
        Flush = 4,
        Restore = 8,
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_batch_is_applied_once_when_there_is_space_and_commands_are_refused_until_then(bool isShared)
    {
        var state = new Sum();
        var shared = new SharedStateMachine<Sum>(state);
        ReplicaHost host = Start(1, Members(1), isShared ? shared : state);
        Assert.Equal(1L, await host.ProposeAsync(Add(1)));
        state.Full = Calls.Apply;
        Task<object?> waiting = host.ProposeAsync(Add(2)).AsTask();
        await WaitsAsync(host, state);
        Assert.Equal(RefusalReason.NoSpace, (await Assert.ThrowsAsync<RefusedException>(async () => await host.ProposeAsync(Add(100)))).Reason);
        Assert.Equal(1, shared.Read(static sum => sum.Total));

        state.Full = Calls.None;
        Assert.Equal(3L, await waiting);
        Assert.Equal(7L, await host.ProposeAsync(Add(4)));
    }

    [Fact]
    public async Task Tidying_waits_for_space()
    {
        var state = new Sum { Full = Calls.Tidy, NeedsTidying = true };
        ReplicaHost host = Start(1, Members(1), state);
        await WaitsAsync(host, state);
        state.Full = Calls.None;
        await UntilAsync(() => !state.NeedsTidying && host.HasRoom);
        Assert.Equal(1L, await host.ProposeAsync(Add(1)));
    }

    [Fact]
    public async Task The_log_is_shortened_only_when_the_save_has_found_space_and_then_without_more_commands()
    {
        var state = new Sum { Full = Calls.Flush };
        ReplicaHost host = Start(1, Members(1), state);
        while (host.Status.LastIndex < 20)
        {
            await host.ProposeAsync(Add(1));
            await UntilAsync(() => host.Status.LastIndex >= state.Applied.Index);
        }

        await WaitsAsync(host, state);
        Assert.Equal(1, host.Status.FirstIndex);
        state.Full = Calls.None;
        await UntilAsync(() => host.Status.FirstIndex > 1 && host.HasRoom);
    }

    [Fact]
    public async Task A_member_that_waits_to_apply_shuts_down_cleanly_and_loses_nothing()
    {
        var state = new Sum();
        Dictionary<MemberId, DnsEndPoint> members = Members(1);
        ReplicaHost host = Start(1, members, state);
        await host.ProposeAsync(Add(1));
        state.Full = Calls.Apply;
        Task<object?> waiting = host.ProposeAsync(Add(2)).AsTask();
        await WaitsAsync(host, state);
        await host.StopAsync(TestContext.Current.CancellationToken);
        Assert.Null(host.Failure);
        await Assert.ThrowsAnyAsync<Exception>(() => waiting);

        state.Full = Calls.None;
        Assert.Equal(7L, await Start(1, members, state).ProposeAsync(Add(4)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_snapshot_is_installed_when_there_is_space(bool restarts)
    {
        Dictionary<MemberId, DnsEndPoint> members = Members(3);
        Sum[] states = [new(), new(), new() { Full = Calls.Restore }];
        ReplicaHost[] others = [Start(1, members, states[0]), Start(2, members, states[1])];
        long total = 0;
        while (others.Any(static host => host.Status.FirstIndex <= 2))
        {
            total = (long)(await others[0].ProposeAsync(Add(1)))!;
        }

        ReplicaHost late = Start(3, members, states[2]);
        await WaitsAsync(late, states[2]);
        if (restarts)
        {
            await late.StopAsync(TestContext.Current.CancellationToken);
            Assert.Null(late.Failure);
        }

        states[2].Full = Calls.None;
        late = restarts ? Start(3, members, states[2]) : late;
        await UntilAsync(() => late.HasRoom);
        Assert.Equal(total + 5, await late.ProposeAsync(Add(5)));
    }

    private static byte[] Add(long amount) => BitConverter.GetBytes(amount);

    private static Dictionary<MemberId, DnsEndPoint> Members(int count) =>
        Enumerable.Range(1, count).ToDictionary(static i => new MemberId((ulong)i), static _ => new DnsEndPoint("127.0.0.1", TestPorts.Free()));

    /// <summary>Until the host has repeated a call that found no space.</summary>
    private static async Task WaitsAsync(ReplicaHost host, Sum state)
    {
        await UntilAsync(() => state.Refusals > 1 || host.Failure is not null);
        Assert.Null(host.Failure);
        Assert.False(host.HasRoom);
    }

    private ReplicaHost Start(int number, Dictionary<MemberId, DnsEndPoint> members, IStateMachine state)
    {
        var id = new MemberId((ulong)number);
        var options = new ReplicaHostOptions
        {
            Id = id,
            ClusterId = 42,
            InitialMembers = members,
            FoundingTimeouts = 0,
            Listen = [new IPEndPoint(IPAddress.Loopback, members[id].Port)],
            DataDirectory = Path.Combine(_directory, number.ToString(CultureInfo.InvariantCulture)),
            LogSegmentBytes = 1 << 20,
            SnapshotEntries = 20,
            TrailingEntries = 5,
        };
        return ReplicaHost.Start(_hosts.Include(options), state);
    }

    /// <summary>A durable sum whose calls find no space on command.</summary>
    private sealed class Sum : IStateMachine
    {
        private volatile Calls _full;
        private int _refusals;

        public Calls Full
        {
            get => _full;
            set => _full = value;
        }

        public int Refusals => Volatile.Read(ref _refusals);

        public long Total { get; private set; }

        public LogPosition Applied { get; private set; }

        public bool IsDurable => true;

        public long DurableIndex => Applied.Index;

        public bool NeedsTidying { get; set; }

        public void Apply(ApplyBatch batch)
        {
            Write(Calls.Apply);
            for (int i = 0; i < batch.Count; i++)
            {
                if (batch.Entries[i].Kind == EntryKind.Command)
                {
                    batch.SetResult(i, Total += BitConverter.ToInt64(batch.Entries[i].Data.Span));
                }
            }

            Applied = batch.Last;
        }

        public void Tidy()
        {
            Write(Calls.Tidy);
            NeedsTidying = false;
        }

        public void Flush() => Write(Calls.Flush);

        public IStateImage Capture() => new Image(Applied, Total);

        public void Restore(Stream image, LogPosition applied)
        {
            // First, so that each attempt needs the image from its beginning.
            byte[] total = new byte[sizeof(long)];
            image.ReadExactly(total);
            Write(Calls.Restore);
            (Total, Applied) = (BitConverter.ToInt64(total), applied);
        }

        private void Write(Calls call)
        {
            if (Full.HasFlag(call))
            {
                Interlocked.Increment(ref _refusals);
                throw new StateFullException("No space left on device");
            }
        }
    }

    private sealed class Image(LogPosition applied, long total) : IStateImage
    {
        public LogPosition Applied => applied;

        public void WriteTo(Stream destination) => destination.Write(BitConverter.GetBytes(total));

        public void Dispose()
        {
            // Nothing is pinned.
        }
    }
}
