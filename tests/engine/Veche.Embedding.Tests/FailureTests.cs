using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Handlers that throw at all members, or in a state that cannot be rolled back.</summary>
public sealed class FailureTests
{
    private static readonly Deposit Bad = new(13);

    /// <summary>By member, what its handler throws at <see cref="Bad"/>.</summary>
    private Func<int, Exception?> _thrown = static _ => new OverflowException("too much");

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Bad_inputs_among_good_ones_fail_only_their_callers(int size)
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(size);
        var random = new Random(size);
        int[] amounts = [.. Enumerable.Range(0, 100).Select(_ => random.Next(10, 15))];
        Exception?[] ends = await Task.WhenAll(amounts.Select(async (amount, i) =>
            await Record.ExceptionAsync(async () => await cluster[1 + (i % size)].ProposeAsync(new Deposit(amount)))));

        Assert.Equal(
            amounts.Select(static amount => amount == 13 ? "too much" : null), ends.Select(static end => ((CommandFailedException?)end)?.InnerException!.Message));
        await AssertTotalAsync(cluster, amounts.Where(static amount => amount != 13).Sum(), [.. Enumerable.Range(1, size)]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failed_command_stays_failed_for_retries_and_for_code_that_would_accept_it(bool hasSnapshot)
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(1);
        await Assert.ThrowsAsync<CommandFailedException>(async () => await cluster[1].ProposeAsync(Bad, "key"));
        await cluster[1].ProposeAsync(new Deposit(5));
        await (hasSnapshot ? cluster[1].SnapshotAsync() : Task.CompletedTask);

        _thrown = static _ => null;
        await cluster.RestartAsync(1);
        await cluster.StartAsync(2);
        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        await Assert.ThrowsAsync<CommandFailedException>(async () => await cluster[1].ProposeAsync(Bad, "key"));
        await AssertTotalAsync(cluster, 5, 1, 2);
    }

    [Fact]
    public async Task A_member_that_is_down_delays_no_failure()
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(3);
        int leader = await cluster.LeaderAsync();
        int down = 1 + (leader % 3);
        await cluster.CrashAsync(down);
        await Assert.ThrowsAsync<CommandFailedException>(async () => await cluster[leader].ProposeAsync(Bad));
        await cluster.StartAsync(down);
        await AssertTotalAsync(cluster, 0, 1, 2, 3);
    }

    [Fact]
    public async Task A_member_that_hangs_delays_only_the_first_failure()
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(3, requestTimeoutMs: 3_600_000);
        int leader = await cluster.LeaderAsync();
        var mayGoOn = new TaskCompletionSource();
        _thrown = id =>
        {
            (id == 1 + (leader % 3) ? mayGoOn.Task : Task.CompletedTask).Wait();
            return new OverflowException();
        };
        Task first = cluster[leader].ProposeAsync(Bad).AsTask();
        await AdvanceUntilAsync(cluster[leader].Host, () => first.IsCompleted);

        // The clocks stand still from here on.
        Exception? second = await Record.ExceptionAsync(async () => await cluster[leader].ProposeAsync(Bad));
        mayGoOn.SetResult();
        await Assert.ThrowsAsync<CommandFailedException>(() => first);
        Assert.IsType<CommandFailedException>(second);
        await AssertTotalAsync(cluster, 0, 1, 2, 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_command_fails_without_its_proposer_unless_that_has_another_build(bool hasSameBuild)
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(3, requestTimeoutMs: 3_600_000);
        int leader = await cluster.LeaderAsync();
        int origin = 1 + (leader % 3);
        await cluster[origin].ProposeAsync(new Deposit(0));
        cluster[origin].ReadLocal(purse => purse.Build += hasSameBuild ? "" : " fixed");
        await ((ReplicaHost)cluster[origin].Host).Activator!.Peers.AskAsync(cluster[leader].Host.Id);
        TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously), mayGoOn = new();
        _thrown = id =>
        {
            begun.TrySetResult();
            (id == origin ? mayGoOn.Task : Task.CompletedTask).Wait();
            return new OverflowException();
        };
        Task bad = cluster[origin].ProposeAsync(Bad).AsTask();
        await begun.Task;
        Task good = cluster[leader].ProposeAsync(new Deposit(5)).AsTask();
        await AdvanceUntilAsync(cluster[leader].Host, () => good.IsCompleted || cluster[leader].Stuck?.Advice.Contains("and decides", StringComparison.Ordinal) == true);
        bool hasGoneOn = good.IsCompleted;
        mayGoOn.SetResult();

        Assert.Equal(hasSameBuild, hasGoneOn);
        await Assert.ThrowsAsync<CommandFailedException>(() => bad);
        await good;
        await AssertTotalAsync(cluster, 5, 1, 2, 3);
    }

    [Fact]
    public async Task A_handler_that_does_not_return_can_be_skipped_and_has_no_effect_if_it_does()
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(3, requestTimeoutMs: 3_600_000);
        int leader = await cluster.LeaderAsync();
        int running = 0;
        var mayReturn = new TaskCompletionSource();
        _thrown = _ =>
        {
            Interlocked.Increment(ref running);
            mayReturn.Task.Wait();
            return null;
        };
        Task endless = cluster[leader].ProposeAsync(Bad).AsTask();
        try
        {
            await UntilAsync(() => running == 3);
            await Assert.ThrowsAsync<InvalidOperationException>(() => cluster[leader].SkipAsync(cluster[leader].Host.Status.LastIndex));
            await AdvanceUntilAsync(cluster[leader].Host, () => cluster[leader].Stuck is not null);
            await cluster[leader].SkipAsync(cluster[leader].Stuck!.Index);
            await UntilAsync(() => Enumerable.Range(1, 3).All(id => cluster[id].Stuck?.Advice.StartsWith("It is skipped", StringComparison.Ordinal) == true));
        }
        finally
        {
            mayReturn.SetResult();
        }

        await Assert.ThrowsAsync<CommandFailedException>(() => endless);
        await AssertTotalAsync(cluster, 0, 1, 2, 3);
    }

    [Theory]
    [InlineData(typeof(OutOfMemoryException))]
    [InlineData(typeof(IOException))]
    [InlineData(typeof(DllNotFoundException))]
    public async Task A_failure_of_the_machine_is_no_result_until_an_operator_says_so(Type type)
    {
        _thrown = _ => new InvalidOperationException("wrapped", (Exception)Activator.CreateInstance(type)!);
        await using Cluster<Purse> cluster = await StartAsync<Purse>(1);
        Task proposal = cluster[1].ProposeAsync(Bad).AsTask();
        await UntilAsync(() => cluster[1].Stuck is not null || proposal.IsCompleted);
        Assert.StartsWith("The machine may be", cluster[1].Stuck?.Advice, StringComparison.Ordinal);

        await cluster[1].SkipAsync(cluster[1].Stuck!.Index);
        await Assert.ThrowsAsync<CommandFailedException>(() => proposal);
        await AssertTotalAsync(cluster, 0, 1);
    }

    [Fact]
    public async Task A_setting_lets_an_operator_see_and_skip_what_has_stopped_a_mutable_state()
    {
        await using Cluster<Drawer> cluster = await StartAsync<Drawer>(3);
        await cluster[1].ProposeAsync(new Deposit(5_000_000));
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await cluster[1].ProposeAsync(Bad));
        Assert.IsType<StateMachineFailedException>(cluster[1].Failure);

        await cluster.CrashAsync(1, 2, 3);
        cluster.Options = static options => options with { IsolatesFailures = true, RequestTimeoutMs = 600_000 };
        await cluster.StartAsync(1, 2, 3);
        await cluster.ConnectedAsync();
        await UntilAsync(() => Enumerable.Range(1, 3).All(id => cluster[id].Stuck is not null));
        StuckEntry stuck = cluster[2].Stuck!;
        Assert.Equal(("deposit", """{"Amount":13}"""), (stuck.Command, Encoding.UTF8.GetString(stuck.Content.Span)));
        Assert.Equal(HealthStatus.Unhealthy, (await cluster.HealthAsync(2)).Status);
        Assert.Throws<RefusedException>(() => cluster[2].ReadLocal(static drawer => drawer.Total));
        ((ReplicaHost)cluster[2].Host).SaveSoon();
        await UntilAsync(() => cluster.Applications.Logged.Any(static line => line.Contains("half of a command", StringComparison.Ordinal)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster[2].SkipAsync(stuck.Index - 1));

        await cluster[2].SkipAsync(stuck.Index);
        await cluster[2].SkipAsync(stuck.Index);
        await UntilAsync(() => Enumerable.Range(1, 3).All(id => cluster[id].Stuck!.Advice.StartsWith("It is skipped", StringComparison.Ordinal)));
        await cluster.RestartAsync(1, 2, 3);
        Assert.All([1, 2, 3], id => Assert.Equal(5_000_000, cluster[id].ReadLocal(static drawer => drawer.Total)));

        // Without the setting, fixed code would apply it after all.
        _thrown = static _ => null;
        cluster.Options = static options => options;
        await Assert.ThrowsAsync<HostStartException>(() => cluster.RestartAsync(1));
    }

    /// <summary>The handler keeps what a process that ended there would leave. eng/check-database ends real ones.</summary>
    [Fact]
    public async Task A_member_stops_before_a_command_that_keeps_ending_its_process()
    {
        await using Cluster<Purse> cluster = await StartAsync<Purse>(1);
        cluster.Options = static options => options with { VerifiesReplay = false };
        string path = Path.Combine(cluster.DirectoryOf(1), Replica.Failures.CrashGuard.FileName);
        List<byte[]> left = [];
        _thrown = _ =>
        {
            left.Add(File.Exists(path) ? File.ReadAllBytes(path) : []);
            return new IOException();
        };
        await cluster[1].ProposeAsync(new Deposit(5));
        _ = cluster[1].ProposeAsync(Bad).AsTask();
        await UntilAsync(() => cluster[1].Stuck is not null);
        for (int ends = 1; ends <= 4; ends++)
        {
            await cluster.CrashAsync(1);
            File.WriteAllBytes(path, left[^1]);
            await cluster.StartAsync(1);
            await UntilAsync(() => cluster[1].Stuck is not null);
            Assert.Equal(ends == 4, cluster[1].Stuck!.Exception is Replica.Failures.ProcessEndedException);
        }

        await cluster[1].SkipAsync(cluster[1].Stuck!.Index);
        await cluster.RestartAsync(1);
        await AssertTotalAsync(cluster, 5, 1);
        Assert.Equal(4, left.Count);
    }

    [Fact]
    public async Task A_long_batch_of_short_commands_is_not_stuck()
    {
        _thrown = static _ => null;
        await using Cluster<Purse> cluster = await StartAsync<Purse>(1);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => cluster[1].ProposeAsync(Bad).AsTask()));
        await cluster.CrashAsync(1);
        using SemaphoreSlim begun = new(0), mayEnd = new(0);
        _thrown = _ =>
        {
            begun.Release();
            mayEnd.Wait();
            return null;
        };
        cluster.Options = static options => options with { VerifiesReplay = false };
        await cluster.StartAsync(1);
        List<StuckEntry?> seen = [];
        for (int command = 0; command < 4; command++)
        {
            await begun.WaitAsync();
            seen.Add(cluster[1].Stuck);
            await ManualHosts.AdvanceAsync(cluster[1].Host, TimeSpan.FromSeconds(20));
            seen.Add(cluster[1].Stuck);
            mayEnd.Release();
        }

        Assert.All(seen, Assert.Null);
    }

    private static Task AdvanceUntilAsync(IReplicaHost leader, Func<bool> holds) => UntilAsync(async () =>
    {
        // The leader must hear the others between two steps, or it would step down.
        await leader.ReadBarrierAsync(new ReadBarrier { MaxEntriesBehind = long.MaxValue });
        await ManualHosts.AdvanceAsync(leader, TimeSpan.FromMilliseconds(200));
        return holds();
    });

    private static async Task AssertTotalAsync(Cluster<Purse> cluster, long expected, params int[] ids)
    {
        foreach (int id in ids)
        {
            Assert.Equal((id, expected), (id, await cluster[id].ReadAsync(static purse => purse.State)));
        }
    }

    private async Task<Cluster<T>> StartAsync<T>(int size, int? requestTimeoutMs = null)
        where T : TypedStateMachine
    {
        var cluster = new Cluster<T>(size)
        {
            Services = (id, services) => services.AddSingleton<Func<Deposit, Exception?>>(deposit => deposit == Bad ? _thrown(id) : null),
            Options = options => options with { RequestTimeoutMs = requestTimeoutMs ?? options.RequestTimeoutMs },
        };
        await cluster.StartAsync([.. Enumerable.Range(1, size)]);
        await cluster.ConnectedAsync();
        await cluster[1].ProposeAsync(new Deposit(0));
        return cluster;
    }

    private sealed class Purse : ImmutableStateMachine<long>
    {
        public Purse(Func<Deposit, Exception?> fault)
            : base(0, BankFormats.Default) => Handle("deposit", (Deposit deposit) =>
            {
                State += deposit.Amount;
                return fault(deposit) is { } thrown ? throw thrown : State;
            });

        public override bool IsolatesFailures => true;
    }

    private sealed class Drawer : TypedStateMachine
    {
        public Drawer(Func<Deposit, Exception?> fault)
            : base(BankFormats.Default) => Handle("deposit", (Deposit deposit) =>
            {
                Total += deposit.Amount;
                return fault(deposit) is { } thrown ? throw thrown : Total;
            });

        public long Total { get; private set; }

        protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(Total));

        protected override void Load(Stream source) => Total = new BinaryReader(source).ReadInt64();
    }
}
