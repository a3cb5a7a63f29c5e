using System.Buffers.Binary;
using System.Net;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Members on real sockets, threads and disks.</summary>
public sealed class ReplicaHostTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-host-").FullName;
    private readonly ManualHosts _hosts = new();
    private Dictionary<MemberId, DnsEndPoint> _members = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_single_member_keeps_what_it_acknowledged()
    {
        ReplicaHost host = Start(1, alone: true);
        Assert.Equal(5L, await host.ProposeAsync(Add(5)));
        Assert.Equal(12L, await host.ProposeAsync(Add(7)));
        await host.DisposeAsync();
        host = Start(1, alone: true);
        Assert.Equal(15L, await host.ProposeAsync(Add(3)));
        Assert.True(await host.ReadBarrierAsync() > 0);
    }

    /// <summary>Any other caller may block, or wait for the next command, and would stop the state machine for good.</summary>
    [Fact]
    public async Task The_thread_that_applies_runs_brief_callers_and_no_others()
    {
        var counter = new Counter();
        ReplicaHost host = ReplicaHost.Start(
            Options(1, new Dictionary<MemberId, DnsEndPoint> { [new MemberId(1)] = new("127.0.0.1", TestPorts.Free()) }), counter);
        await host.ProposeAsync(Add(1));

        // In turn: a waiter is used again, and must not keep what its last caller allowed.
        foreach (bool isBrief in (bool[])[false, true, false, true, false])
        {
            Task<string?> thread;
            lock (counter.Applying)
            {
                thread = ThreadAfterAsync(((IReplicaHost)host).ProposeForClientAsync(Add(1), isBrief, default));
            }

            Assert.Equal(isBrief, await thread == "veche-apply");

            // The test itself must not stay on that thread.
            await Task.Yield();
        }

        static async Task<string?> ThreadAfterAsync(ValueTask<object?> answer)
        {
            await answer.ConfigureAwait(false);
            return Thread.CurrentThread.Name;
        }
    }

    [Fact]
    public async Task Every_member_takes_commands_and_a_new_leader_takes_over()
    {
        ReplicaHost[] hosts = StartThree();
        for (int i = 0; i < 30; i++)
        {
            await hosts[i % 3].ProposeAsync(Add(1));
        }

        ReplicaHost leader = await LeaderAsync(hosts);
        ReplicaHost[] others = [.. hosts.Where(host => host != leader)];
        await leader.DisposeAsync();

        // A command that is forwarded into a connection that has just ended has an unknown outcome.
        await UntilAsync(() => others.All(host => !host.IsConnected(leader.Id)));
        Assert.Equal(31L, await others[0].ProposeAsync(Add(1)));
        Assert.Equal(32L, await others[1].ProposeAsync(Add(1)));
        await others[0].ReadBarrierAsync();
        Assert.Contains(others, static host => host.Status.Role == Role.Leader);
    }

    [Fact]
    public async Task Leadership_is_handed_over_on_request()
    {
        ReplicaHost[] hosts = StartThree();
        await hosts[0].ProposeAsync(Add(1));
        ReplicaHost leader = await LeaderAsync(hosts);
        ReplicaHost next = hosts.First(host => host != leader);
        await leader.TransferLeadershipAsync(next.Id);
        Assert.Equal(next.Id, leader.Status.Leader);
        RefusedException refused = await Assert.ThrowsAsync<RefusedException>(() => leader.TransferLeadershipAsync(next.Id));
        Assert.Equal(RefusalReason.NotLeader, refused.Reason);
    }

    [Fact]
    public async Task A_member_that_is_far_behind_gets_a_snapshot()
    {
        ReplicaHost[] hosts = StartThree();
        await hosts[0].ProposeAsync(Add(1));
        ReplicaHost late = hosts.First(static host => host.Status.Role != Role.Leader);
        await late.DisposeAsync();
        ReplicaHost working = hosts.First(host => host != late);
        for (int i = 0; i < 300; i++)
        {
            await working.ProposeAsync(Add(1));
        }

        ReplicaHost again = Start((int)late.Id.Value, alone: false);

        // First what it missed: the answer to a command that reaches it inside a snapshot is not in there.
        await again.ReadBarrierAsync();
        Assert.Equal(302L, await again.ProposeAsync(Add(1)));
        Assert.True(again.Status.FirstIndex > 100, $"its log begins at {again.Status.FirstIndex}: it was not brought up by a snapshot");
    }

    [Fact]
    public async Task The_status_says_where_the_log_begins_though_nothing_else_happens()
    {
        ReplicaHost host = Start(1, alone: true);
        while (host.Status.AppliedIndex < 50)
        {
            await host.ProposeAsync(Add(1));
        }

        await UntilAsync(() => host.Status.FirstIndex > 1);
    }

    [Fact]
    public async Task What_is_too_large_or_of_another_cluster_is_refused()
    {
        ReplicaHost host = Start(1, alone: true);
        Assert.Equal(RefusalReason.TooLarge, (await Assert.ThrowsAsync<RefusedException>(async () => await host.ProposeAsync(new byte[3 << 20]))).Reason);
        await host.DisposeAsync();
        HostStartException refused = Assert.Throws<HostStartException>(() => ReplicaHost.Start(Options(1, _members) with { ClusterId = 43 }, new Counter()));
        Assert.Contains("cluster 2a", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_is_found_where_it_is_committed_and_nowhere_else()
    {
        ReplicaHost host = Start(1, alone: true);
        long before = await host.ReadBarrierAsync();
        await host.ProposeAsync(Add(1));
        long sequence = host.LastSequence;
        long at = await host.ReadBarrierAsync();
        await host.ProposeAsync(Add(1));
        CommandSearch found = await host.FindCommandAsync(new CommandIdentity(host.Id, sequence, before));
        Assert.Equal((at, before + 1), (found.Index, found.SearchedFrom));
        CommandSearch missing = await host.FindCommandAsync(new CommandIdentity(host.Id, sequence + 9, before));
        Assert.Equal((0, before + 1, at + 1), (missing.Index, missing.SearchedFrom, missing.SearchedThrough));
        Assert.Equal(0, (await host.FindCommandAsync(new CommandIdentity(new MemberId(9), sequence, before))).Index);

        // Once it is dropped from the log, the search says that it did not look there.
        while (host.Status.FirstIndex <= at)
        {
            await host.ProposeAsync(Add(1));
        }

        CommandSearch dropped = await host.FindCommandAsync(new CommandIdentity(host.Id, sequence, before));
        Assert.True(dropped.Index == 0 && dropped.SearchedFrom > at, dropped.ToString());
    }

    /// <summary>Nobody reads the entry; the member stops itself before somebody needs it, and does not start again as if nothing were.</summary>
    [Fact]
    public async Task Damage_to_a_log_in_use_is_found_by_reading_it_back()
    {
        _members = new Dictionary<MemberId, DnsEndPoint> { [new MemberId(1)] = new("127.0.0.1", TestPorts.Free()) };
        ReplicaHostOptions options = Options(1, _members) with { SnapshotEntries = 100_000 };
        var observer = new FailureObserver();
        ReplicaHost host = ReplicaHost.Start(options, new Counter(), observer: observer);
        for (int i = 0; i < 20; i++)
        {
            await host.ProposeAsync(Add(0x1122334455667788));
        }

        string log = Directory.GetFiles(options.DataDirectory!, "wal-*.log").Single();
        using (var file = new FileStream(log, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete))
        {
            byte[] bytes = new byte[64 << 10];
            file.ReadExactly(bytes);
            int at = bytes.AsSpan().IndexOf(Add(0x1122334455667788));
            file.Position = at;
            file.WriteByte(0x89);
        }

        Exception failure = await observer.Failure.Task;
        Assert.Contains("is not what was written there", failure.Message, StringComparison.Ordinal);
        await host.DisposeAsync();
        HostStartException refused = Assert.Throws<HostStartException>(() => ReplicaHost.Start(options, new Counter()));
        Assert.IsType<Veche.Log.LogDamagedException>(refused.InnerException);
    }

    /// <summary>Who knew it could store what a member takes for records of its own log.</summary>
    [Fact]
    public void The_salt_of_a_log_is_random()
    {
        ReplicaHostOptions options = Options(1, new Dictionary<MemberId, DnsEndPoint> { [new MemberId(1)] = new("127.0.0.1", TestPorts.Free()) });
        Assert.NotEqual(OpenedStorage.LogOptionsOf(options).Salt, OpenedStorage.LogOptionsOf(options).Salt);
    }

    private static byte[] Add(long amount) => BitConverter.GetBytes(amount);

    /// <summary>Who leads. Leadership may just be on its way to somebody else, and is waited for.</summary>
    private static async Task<ReplicaHost> LeaderAsync(ReplicaHost[] hosts)
    {
        ReplicaHost? leader = null;
        await UntilAsync(() => (leader = hosts.Where(static host => host.Status.Role == Role.Leader).MaxBy(static host => host.Status.Term)) is not null);
        return leader!;
    }

    private ReplicaHost[] StartThree()
    {
        _members = Enumerable.Range(1, 3).ToDictionary(static i => new MemberId((ulong)i), static _ => new DnsEndPoint("127.0.0.1", TestPorts.Free()));
        return [.. Enumerable.Range(1, 3).Select(i => Start(i, alone: false))];
    }

    private ReplicaHost Start(int number, bool alone)
    {
        if (alone && _members.Count == 0)
        {
            _members = new Dictionary<MemberId, DnsEndPoint> { [new MemberId((ulong)number)] = new("127.0.0.1", TestPorts.Free()) };
        }

        return ReplicaHost.Start(Options(number, _members), new Counter());
    }

    private ReplicaHostOptions Options(int number, Dictionary<MemberId, DnsEndPoint> members) => _hosts.Include(new()
    {
        Id = new MemberId((ulong)number),
        ClusterId = 42,
        InitialMembers = members,
        Listen = [new IPEndPoint(IPAddress.Loopback, members[new MemberId((ulong)number)].Port)],
        DataDirectory = Path.Combine(_directory, number.ToString(System.Globalization.CultureInfo.InvariantCulture)),
        LogSegmentBytes = 1 << 20,
        SnapshotEntries = 50,
        TrailingEntries = 10,
        EntryCacheBytes = 1000,
    });

    private sealed class FailureObserver : IReplicaObserver
    {
        public TaskCompletionSource<Exception> Failure { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void LeadershipChanged(MemberStatus status)
        {
        }

        public void ConfigurationChanged(Configuration configuration)
        {
        }

        public void Failed(Exception exception) => Failure.TrySetResult(exception);
    }

    private sealed class Counter : InMemoryStateMachine
    {
        private long _total;

        /// <summary>Who holds it keeps commands from being applied.</summary>
        public Lock Applying { get; } = new();

        protected override object? Apply(ReadOnlySpan<byte> command)
        {
            lock (Applying)
            {
                return _total += BinaryPrimitives.ReadInt64LittleEndian(command);
            }
        }

        protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(_total));

        protected override void Load(Stream source)
        {
            byte[] bytes = new byte[8];
            source.ReadExactly(bytes);
            _total = BitConverter.ToInt64(bytes);
        }
    }
}
