using System.Collections.Concurrent;
using System.Globalization;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Start;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>What a host makes of its options, what it admits, and how it ends.</summary>
public sealed class HostRuleTests : IReplicaObserver
{
    private readonly ConcurrentQueue<string> _observed = [];

    [Fact]
    public void Each_option_reaches_the_setting_of_its_name()
    {
        var random = new Random(1);
        for (int run = 0; run < 20; run++)
        {
            ReplicaHostOptions options = Defaults with { LeaderStallMs = run % 3 == 0 ? null : (run % 3) - 1, InitialWitnesses = [Three] };
            options = options with { MemoryDisk = run % 4 == 0 ? new MemoryDisk() : null, LeaseClockDriftBoundMs = 7 };
            foreach (var option in typeof(ReplicaHostOptions).GetProperties().Where(static one => one.PropertyType.IsPrimitive))
            {
                int value = random.Next(option.PropertyType == typeof(bool) ? 2 : 100_000);
                option.SetValue(options, Convert.ChangeType(value, option.PropertyType, CultureInfo.InvariantCulture));
            }

            MemberSettings settings = OpenedStorage.SettingsOf(options);
            Assert.Empty(
                from option in typeof(ReplicaHostOptions).GetProperties()
                join setting in typeof(MemberSettings).GetProperties() on option.Name equals setting.Name
                where !Equals(option.GetValue(options), setting.GetValue(settings))
                select option.Name);
            Assert.Equal((new LogIdentity(options.ClusterId, One), options.LogSegmentBytes), (settings.Log.Identity, settings.Log.SegmentBytes));
            Assert.Equal(options.Join ? Configuration.Empty : Voters(3).WithWitnesses([Three]), settings.Log.InitialBase.Configuration);
            Assert.Equal(options.LeaderStallMs == 0 ? null : options.LeaderStallMs ?? (4 * options.ElectionTimeoutMs), settings.StallBoundMs);
            Assert.Equal(run % 4 == 0, settings.LogOutlivesProcess);
            Assert.Equal(new QueueLimits(options.ReplicationBytes, options.MaxCommandBytes), settings.Queues);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_command_that_is_refused_does_not_reach_the_log(int lingerMs)
    {
        await using var cluster = new HostCluster(1) { Configure = options => options with { MaxCommandBytes = 8, ProposalLingerMs = lingerMs } };
        ReplicaHost host = cluster.Start(1, new ScriptedState());
        await cluster.ElectAsync();
        long last = (long)(await host.ProposeAsync(new byte[8]))!;
        var cancelled = new CancellationToken(canceled: true);
        Assert.Equal(RefusalReason.TooLarge, await RefusalOfAsync(async () => await host.ProposeAsync(new byte[9])));
        Assert.Equal(RefusalReason.NotLeader, await RefusalOfAsync(async () => await host.ProposeAsync(new byte[8], new ProposalTerms { OnlyInTerm = 1 })));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await host.ProposeAsync(new byte[8], cancelled));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await host.ReadBarrierAsync(new ReadBarrier(MaxEntriesBehind: -1)));
        host.StateHasRoom = false;
        Assert.False(host.StateHasRoom);
        Assert.Equal(RefusalReason.NoSpace, await RefusalOfAsync(async () => await host.ProposeAsync(new byte[8])));
        host.Append(new byte[1], host.Status.Term);

        // This one may use the reserve.
        Assert.Equal(last + 1, await host.ProposeAsync(new byte[1]));
        await host.DisposeAsync();
        Assert.Equal(RefusalReason.Stopping, await RefusalOfAsync(async () => await host.ProposeAsync(new byte[1])));
        Assert.Equal(RefusalReason.Stopping, await RefusalOfAsync(async () => await host.ReadBarrierAsync()));
    }

    [Theory]
    [InlineData(0, 1024, false)]
    [InlineData(0, 1025, true)]
    [InlineData(1, 1025, false)]
    public async Task Large_commands_are_refused_once_those_under_way_fill_three_quarters_of_the_share(int bytesLeft, int bytes, bool isRefused)
    {
        await using var cluster = new HostCluster(3) { Configure = options => options with { MaxCommandBytes = 2000, ReplicationBytes = 13_334 + bytesLeft } };
        ReplicaHost host = cluster.Start(1);
        Task Propose(int length) => host.ProposeAsync(new byte[length], new ProposalTerms()).AsTask();
        Assert.All(Enumerable.Repeat(2000 - CommandHeader.Length, 5).Select(Propose), static waiting => Assert.False(waiting.IsCompleted));
        Assert.Equal(isRefused, Propose(bytes).IsFaulted);
    }

    [Fact]
    public async Task A_command_that_is_applied_without_reaching_its_rule_says_so_at_its_own_deadline()
    {
        await using var cluster = new HostCluster(3);
        ReplicaHost host = cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        Task Propose(int ms) => host.ProposeAsync(Adder.Add(1), new ProposalTerms { Rule = AckRule.All(AckStage.Durable), TimeoutMs = ms }).AsTask();
        Task later = Propose(51), due = Propose(50);
        await host.ProposeAsync(Adder.Add(1));
        await ManualHosts.AdvanceAsync(host, TimeSpan.FromMilliseconds(50));
        Assert.Equal(2L, (await Assert.ThrowsAsync<RuleNotReachedException>(() => due)).Outcome.Result);
        await host.DisposeAsync();
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => later);
    }

    [Theory]
    [InlineData(999, false, false)]
    [InlineData(1000, true, false)]
    [InlineData(2999, true, false)]
    [InlineData(3000, true, true)]
    public async Task An_election_is_overdue_after_one_timeout_and_impatient_commands_are_refused_after_three(int ms, bool isOverdue, bool refuses)
    {
        await using var cluster = new HostCluster(3);
        ReplicaHost host = cluster.Start(1);
        await ManualHosts.AdvanceAsync(host, TimeSpan.FromMilliseconds(ms));
        Task patient = host.ProposeAsync(Adder.Add(1), new ProposalTerms()).AsTask();
        Task impatient = host.ProposeAsync(Adder.Add(1), new ProposalTerms { RefuseWithoutLeader = true }).AsTask();
        Assert.Equal((isOverdue, false, refuses), (host.IsElectionOverdue, patient.IsCompleted, impatient.IsFaulted));
    }

    [Theory]
    [InlineData("expelled", RefusalReason.Stopping, "failed")]
    [InlineData("distrusted", RefusalReason.StateDiffers, "damaged")]
    [InlineData("replaced", RefusalReason.StateDiffers, "")]
    [InlineData("stopping", RefusalReason.Stopping, "")]
    public async Task A_member_that_cannot_go_on_tells_its_callers_and_its_observer(string cause, RefusalReason ofReads, string observed)
    {
        await using var cluster = new HostCluster(3);
        var host = ReplicaHost.Start(cluster.OptionsOf(1), new Adder(), observer: this, logger: cluster.Log);
        Task command = host.ProposeAsync(Adder.Add(1)).AsTask(), read = host.ReadBarrierAsync().AsTask();
        Action end = cause switch
        {
            "expelled" => () => host.Expel(PeerVerdict.Removed),
            "stopping" => host.EndWaits,
            _ => () => host.Distrust("a test", isReplaced: cause == "replaced"),
        };
        end();
        Assert.Equal(observed, string.Concat(_observed));
        Assert.Equal(cause == "expelled", cluster.Log.Warnings.Any(static line => line.Contains("itself: the member has been", StringComparison.Ordinal)));
        Assert.Equal(new CommandIdentity(One, host.LastSequence, 0), (await Assert.ThrowsAsync<OutcomeUnknownException>(() => command)).Command);
        Assert.Equal(ofReads, await RefusalOfAsync(() => read));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Only_a_member_that_is_alone_takes_another_incarnation(int size)
    {
        await using var cluster = new HostCluster(size);
        ReplicaHost host = cluster.Start(1);
        ulong other = host.Incarnation ^ 1;
        Assert.Equal((size == 1, size == 1), (host.TryResume(other), host.Incarnation == other));
    }

    [Fact]
    public async Task A_new_cluster_is_forced_once_and_only_from_a_log_and_a_check_uses_nothing_up()
    {
        string directory = Directory.CreateTempSubdirectory("veche-forced-").FullName;
        await using (var cluster = new HostCluster(3, directory))
        {
            async Task<string> StartAsync(bool forces)
            {
                cluster.Log.Lines.Clear();
                cluster.Configure = options => options with { ForceNewCluster = forces, LogSegmentBytes = 8 << 10 };
                await cluster.Start(1).DisposeAsync();
                return string.Concat(cluster.Log.Warnings.Where(static line => line.Contains("force", StringComparison.Ordinal)));
            }

            await Assert.ThrowsAsync<HostStartException>(() => StartAsync(forces: true));
            Assert.Empty(await StartAsync(forces: false));
            Configuration? found = null;
            Assert.Equal((false, Voters(3)), (ForceCheck.IsUsedUp(cluster.OptionsOf(1), (_, start) => found = start.Base.Configuration), found));
            Assert.StartsWith("forced a new cluster: 1 is the only member from index 1", await StartAsync(forces: true), StringComparison.Ordinal);

            // The log alone proves it, and so does the mark alone.
            string[] Files(string prefix) => Directory.GetFiles(cluster.OptionsOf(1).DataDirectory!, $"{prefix}*");
            Array.ForEach(Files("forced-"), File.Delete);
            Assert.True(ForceCheck.IsUsedUp(cluster.OptionsOf(1), static (_, _) => Assert.Fail()));
            Assert.StartsWith("refusing to force", await StartAsync(forces: true), StringComparison.Ordinal);
            Array.ForEach(Files("wal-"), static path => File.WriteAllText(path, new string('x', 8 << 10)));
            Assert.True(ForceCheck.IsUsedUp(cluster.OptionsOf(1), static (_, _) => Assert.Fail()));
        }

        Directory.Delete(directory, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_ends_once_and_with_it_every_wait_for_its_threads(bool fails)
    {
        List<Exception> told = [];
        using var life = new Lifetime(told.Add);
        var work = new TaskCompletionSource<int>();
        Task waiting = life.AwaitAsync(work, default);
        Exception[] failures = fails ? [new IOException(), new FormatException()] : [];
        Array.ForEach(failures, life.Fail);
        Assert.True(fails || (await life.TryStopAsync() && !await life.TryStopAsync()));
        Assert.Equal(failures.Take(1), told);
        Assert.Equal((failures.FirstOrDefault(), !fails, !fails), (life.Failure, life.IsStopping, life.Stopping.IsCancellationRequested));
        Assert.False(work.TrySetResult(1));
        Assert.Equal(RefusalReason.Stopping, await RefusalOfAsync(() => waiting));
        Assert.Throws<RefusedException>(life.ThrowIfOver);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_deadline_ends_with_either_token_and_lets_go_of_both(int cancelled)
    {
        CancellationTokenSource[] sources = [new(), new()];
        HostCluster.StillClock.Limit(10, sources[0].Token, sources[1].Token).Dispose();
        using Deadline deadline = HostCluster.StillClock.Limit(10, sources[0].Token, sources[1].Token);
        Assert.False(deadline.IsCancellationRequested);
        sources[cancelled].Cancel();
        Assert.True(deadline.IsCancellationRequested);
    }

    [Fact]
    public void A_shared_state_announces_each_change_and_is_readable_unless_it_is_half_changed_or_quarantined()
    {
        var random = new Random(1);
        var inner = new ScriptedState { IsDurable = true };
        var shared = new SharedStateMachine<ScriptedState>(inner);
        bool isHalfChanged = false, isQuarantined = false;
        for (int step = 0; step < 100; step++)
        {
            Task[] changes = [shared.NextChangeAsync(), shared.NextChangeAsync()];
            Assert.False(changes[0].IsCompleted);
            switch (random.Next(3))
            {
                case 0:
                    isQuarantined = !isQuarantined;
                    ((IStateMachine)shared).Quarantine(isQuarantined ? "differs" : null);
                    break;
                case 1:
                    shared.Restore(Stream.Null, new LogPosition(step, 1));
                    shared.Flush();
                    Assert.Equal((step, step, true, false), (shared.Applied.Index, shared.DurableIndex, shared.IsDurable, shared.NeedsTidying));
                    isHalfChanged = false;
                    break;
                default:
                    inner.Fail(nameof(inner.Tidy), random.Next(2) == 0 ? new StateFullException("full") : new FormatException());
                    isHalfChanged |= Assert.ThrowsAny<Exception>(shared.Tidy) is FormatException;
                    break;
            }

            Assert.True(Task.WhenAll(changes).IsCompleted);
            var refused = (RefusedException?)Record.Exception(() => shared.Read(static state => state.Applied));
            Assert.Equal(isHalfChanged ? RefusalReason.Stopping : isQuarantined ? RefusalReason.StateDiffers : null, refused?.Reason);
        }
    }

    void IReplicaObserver.LeadershipChanged(MemberStatus status) => Assert.True(status.Leader.IsNone);

    void IReplicaObserver.ConfigurationChanged(Configuration configuration) => Assert.Equal(Voters(3), configuration);

    void IReplicaObserver.StateDamaged(string reason) => _observed.Enqueue("damaged");

    void IReplicaObserver.Failed(Exception reason) => _observed.Enqueue("failed");
}
