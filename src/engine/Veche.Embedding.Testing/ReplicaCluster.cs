using System.Globalization;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing;

/// <summary>Starts clusters of an application's own state machine in the process of a test.</summary>
public static class ReplicaCluster
{
    /// <summary>Starts a cluster, and returns when it has a leader that all members follow.</summary>
    /// <typeparam name="TStateMachine">Created by each member's services, as <c>AddReplica</c> does.</typeparam>
    /// <param name="options">Null for three members with the defaults.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message says which.</exception>
    public static async Task<ReplicaCluster<TStateMachine>> StartAsync<TStateMachine>(
        ReplicaClusterOptions? options = null, CancellationToken cancellationToken = default)
        where TStateMachine : class, IStateMachine
    {
        options ??= new ReplicaClusterOptions();
        options.Validate();
        var cluster = new ReplicaCluster<TStateMachine>(options);
        try
        {
            await cluster.StartAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}

/// <summary>
/// An in-process cluster with real threads and loopback sockets, and methods that inject faults. Not thread-safe. Every wait times out after a minute, with a
/// <see cref="TimeoutException"/> that describes each member.
/// </summary>
/// <typeparam name="TStateMachine">The replicated state machine.</typeparam>
public sealed class ReplicaCluster<TStateMachine> : IAsyncDisposable
    where TStateMachine : class, IStateMachine
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly ReplicaMember<TStateMachine>[] _founders;
    private volatile ReplicaMember<TStateMachine>[] _members;
    private volatile MemberId[][] _partitions = [];
    private ulong _lastId;

    internal ReplicaCluster(ReplicaClusterOptions options)
    {
        Options = options;
        _members = _founders =
            [.. Enumerable.Range(0, options.Members).Select(_ => new ReplicaMember<TStateMachine>(this, new MemberId(++_lastId), joins: false))];
    }

    /// <summary>All members in the order of their ids, also the stopped ones, except those that <see cref="RemoveMemberAsync"/> removed.</summary>
    public IReadOnlyList<ReplicaMember<TStateMachine>> Members => _members;

    /// <summary>The running member that a majority follows and can reach; null while there is none.</summary>
    public ReplicaMember<TStateMachine>? Leader => _members.FirstOrDefault(Leads);

    internal ReplicaClusterOptions Options { get; }

    /// <summary>Ports are reused, so a member must not take another cluster's for one of its own.</summary>
    internal ulong ClusterId { get; } = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    internal DirectoryInfo Directory { get; } = System.IO.Directory.CreateTempSubdirectory("veche-cluster-");

    internal bool IsDisposed { get; private set; }

    /// <summary>Returns when a majority has a leader.</summary>
    /// <exception cref="InvalidOperationException">A member has stopped itself, for example because Apply threw. The inner exception says why.</exception>
    public async Task<ReplicaMember<TStateMachine>> WaitForLeaderAsync(CancellationToken cancellationToken = default)
    {
        ReplicaMember<TStateMachine>? leader = null;
        await PollAsync("no leader was elected", _ => Task.FromResult((leader = Leader) is not null), cancellationToken).ConfigureAwait(false);
        return leader!;
    }

    /// <summary>
    /// Returns when every running member has applied everything that was committed before this call, so that <c>ReadLocal</c> shows it. Members that were
    /// removed from the cluster are left out.
    /// </summary>
    /// <exception cref="InvalidOperationException">Running members are partitioned from each other, or one has stopped itself.</exception>
    public async Task WaitForConvergenceAsync(CancellationToken cancellationToken = default)
    {
        ReplicaMember<TStateMachine>[] running = [.. _members.Where(member => member.IsRunning && !IsRemoved(member))];
        if (running.Length == 0 || running.Any(member => !AreConnected(running[0].Id, member.Id)))
        {
            throw new InvalidOperationException(
                running.Length == 0 ? "No member is running." : $"Partitioned members cannot converge. Call {nameof(Heal)}() first.");
        }

        foreach (ReplicaMember<TStateMachine> member in running)
        {
            await CatchUpAsync(member, () => IsRemoved(member), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Shuts the leader down cleanly. It transfers its leadership first.</summary>
    /// <returns>The former leader, which can be started again.</returns>
    public async Task<ReplicaMember<TStateMachine>> StopLeaderAsync(CancellationToken cancellationToken = default)
    {
        ReplicaMember<TStateMachine> leader = await WaitForLeaderAsync(cancellationToken).ConfigureAwait(false);
        await leader.StopAsync().ConfigureAwait(false);
        return leader;
    }

    /// <summary>Crashes the leader. The others elect a new one after the election timeout.</summary>
    /// <returns>The former leader, which can be started again.</returns>
    public async Task<ReplicaMember<TStateMachine>> KillLeaderAsync(CancellationToken cancellationToken = default)
    {
        ReplicaMember<TStateMachine> leader = await WaitForLeaderAsync(cancellationToken).ConfigureAwait(false);
        await leader.KillAsync().ConfigureAwait(false);
        return leader;
    }

    /// <summary>Cuts these members off from all others until <see cref="Heal"/>. Partitions add up, and outlast restarts.</summary>
    /// <exception cref="ArgumentException">The list is empty, has all members, or has a member of another cluster.</exception>
    public void Partition(params IReadOnlyList<ReplicaMember<TStateMachine>> side)
    {
        ArgumentNullException.ThrowIfNull(side);
        if (side.Count == 0 || side.Except(_members).Any() || !_members.Except(side).Any())
        {
            throw new ArgumentException("One side of a partition is some of this cluster's members, but not all of them.", nameof(side));
        }

        _partitions = [.. _partitions, [.. side.Select(static member => member.Id)]];
        CloseCutConnections();
    }

    /// <summary>Ends all partitions. Members reconnect within about a second.</summary>
    public void Heal() => _partitions = [];

    /// <summary>Starts a new member with an empty state, adds it as a learner, and returns when it has caught up and votes.</summary>
    public async Task<ReplicaMember<TStateMachine>> AddMemberAsync(CancellationToken cancellationToken = default)
    {
        var member = new ReplicaMember<TStateMachine>(this, new MemberId(++_lastId), joins: true);
        _members = [.. _members, member];
        await member.StartAsync(cancellationToken).ConfigureAwait(false);
        await ChangeAsync(new MembershipGoal(member.Id, member.Address, MemberId.None), $"{member.Name} was not added", cancellationToken).ConfigureAwait(false);
        return member;
    }

    /// <summary>Removes a running or stopped member from the configuration, and stops it.</summary>
    /// <exception cref="ArgumentException">It is not a member of this cluster, or the only one.</exception>
    public async Task RemoveMemberAsync(ReplicaMember<TStateMachine> member, CancellationToken cancellationToken = default)
    {
        if (!_members.Contains(member) || _members.Length == 1)
        {
            throw new ArgumentException("Only a member of this cluster can be removed, and not the last one.", nameof(member));
        }

        await ChangeAsync(MembershipGoal.Without(member.Id), $"{member.Name} was not removed", cancellationToken).ConfigureAwait(false);
        await member.KillAsync().ConfigureAwait(false);
        _members = [.. _members.Where(other => other != member)];
    }

    /// <summary>Kills all members and deletes their directories.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!IsDisposed)
        {
            IsDisposed = true;
            await Task.WhenAll(_members.Select(static member => member.KillAsync())).ConfigureAwait(false);
            Directory.Delete(recursive: true);
        }
    }

    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_members.Select(member => member.StartAsync(cancellationToken))).ConfigureAwait(false);

        // Waiting for an election timeout would be most of the start.
        _members[0].Host!.Campaign();
        await WaitForConvergenceAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A founder keeps the list that it founded the cluster with.</summary>
    internal Dictionary<string, string> AddressesFor(ReplicaMember<TStateMachine> member, bool joins) => (joins ? _members.Union([member]) : _founders)
        .ToDictionary(static known => known.Id.Value.ToString(CultureInfo.InvariantCulture), static known => known.Address);

    internal bool AreConnected(MemberId one, MemberId other) =>
        !_members.Any(member => member.IsDying && (member.Id == one || member.Id == other))
            && _partitions.All(side => side.Contains(one) == side.Contains(other));

    internal void CloseCutConnections()
    {
        foreach (ReplicaMember<TStateMachine> member in _members)
        {
            foreach (ReplicaMember<TStateMachine> other in _members.Where(other => other != member && !AreConnected(member.Id, other.Id)))
            {
                member.Host?.Disconnect(other.Id);
            }
        }
    }

    private bool Leads(ReplicaMember<TStateMachine> member) =>
        member.Host is { Failure: null, Status: { Role: Role.Leader } leading }
        && leading.Configuration.HasQuorum(id =>
            AreConnected(member.Id, id)
            && _members.FirstOrDefault(other => other.Id == id)?.Host is { Failure: null, Status: var status }
            && status.Term == leading.Term
            && status.Leader == member.Id);

    /// <summary>The application may remove a member itself, through <c>IReplica</c>.</summary>
    private bool IsRemoved(ReplicaMember<TStateMachine> member) =>
        member.Host?.Failure is MemberExpelledException
        || (Leader?.Host?.Status is { IsConfigurationCommitted: true } status && !status.Configuration.Contains(member.Id));

    private Task CatchUpAsync(ReplicaMember<TStateMachine> member, Func<bool> isLeftOut, CancellationToken cancellationToken) => PollAsync(
        $"{member.Name} did not catch up",
        async token =>
        {
            if (!isLeftOut())
            {
                await member.Host!.ReadBarrierAsync(token).ConfigureAwait(false);
            }

            return true;
        },
        cancellationToken);

    /// <summary>Asks the leader, through elections and unknown outcomes, until the change is committed.</summary>
    private Task ChangeAsync(MembershipGoal goal, string otherwise, CancellationToken cancellationToken) => PollAsync(
        otherwise,
        async token =>
        {
            if (Leader?.Host is not { } leader)
            {
                return false;
            }

            await leader.ReachAsync(goal, mayHaveBegun: true, token).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    private async Task PollAsync(string otherwise, Func<CancellationToken, Task<bool>> isDone, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Timeout);
        Exception? lastError = null;
        while (!limit.IsCancellationRequested)
        {
            if (_members.FirstOrDefault(static member => member.Host?.Failure is not (null or MemberExpelledException)) is { Host.Failure: { } failure } failed)
            {
                throw new InvalidOperationException($"{failed.Name} has stopped itself: {failure.Message}", failure);
            }

            try
            {
                if (await isDone(limit.Token).ConfigureAwait(false))
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
            {
                lastError = exception;
            }

            await Task.Delay(PollInterval, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
        throw new TimeoutException($"After a minute, {otherwise}: {string.Join(", ", Members)}. A majority must be running and connected.", lastError);
    }
}
