using System.Diagnostics;
using Microsoft.Extensions.Time.Testing;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Testing;

/// <summary>
/// Holds the elections of a cluster whose clocks stand still. It has one member campaign, and only while none leads. So no leader is deposed and no vote is
/// split, however slow the machine is.
/// </summary>
internal sealed class Elections : IAsyncDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest log loses against one that ends in a later term, which a status does not show. After so long the next member tries.</summary>
    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(10);

    private readonly Func<IEnumerable<ReplicaHost>> _members;
    private readonly Func<bool> _isHandingOver;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <param name="members">Those that run and reach each other. Each has a <see cref="FakeTimeProvider"/>.</param>
    /// <param name="isHandingOver">Whether one that is no longer among them is shutting down, and may still transfer its leadership.</param>
    public Elections(Func<IEnumerable<ReplicaHost>> members, Func<bool>? isHandingOver = null)
    {
        _members = members;
        _isHandingOver = isHandingOver ?? (static () => false);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Moves a member's clock to the end of any lease that it has promised.</summary>
    public static void WaitOutLease(ReplicaHost member)
    {
        if (member.LeaseRemaining is { Ticks: > 0 } remaining)
        {
            (member.Options.TimeProvider as FakeTimeProvider)?.Advance(remaining);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            await ElectAsync(Present()).ConfigureAwait(false);
            await Pause.ForAsync(LookEvery, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns when one of the members leads, or others are present.</summary>
    private async Task ElectAsync(ReplicaHost[] members)
    {
        long began = Stopwatch.GetTimestamp();
        int waitedTurn = -1;
        for (TimeSpan pause = LookEvery; !_stop.IsCancellationRequested && members.Length > 0; pause = pause < MaxPause ? 2 * pause : pause)
        {
            int turn = (int)(Stopwatch.GetElapsedTime(began) / TurnTime);

            // A candidate has won its pre-vote or was handed the leadership, and needs no help. It may lead a moment later, so that is asked again.
            bool isUnderWay = turn == 0 && members.Any(static member => member.Status.Role == Role.Candidate);
            if (!isUnderWay && Present().SequenceEqual(members))
            {
                Array.ForEach(members, member => WaitOutLeader(member, isFirstLook: waitedTurn != turn));
                waitedTurn = turn;
            }

            // Members that have seen their leader's connections close hold their own election.
            if (!isUnderWay && (turn > 0 || !members.Any(static member => member.IsCampaigning)) && Present().SequenceEqual(members))
            {
                ReplicaHost[] eligible = [.. members.Where(MayLead).OrderByDescending(static member => member.Status.LastIndex)];
                eligible.ElementAtOrDefault(turn % Math.Max(1, eligible.Length))?.Campaign();
            }

            await Pause.ForAsync(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!Present().SequenceEqual(members))
            {
                return;
            }
        }
    }

    /// <summary>The members of the largest cluster that has no leader. A test may have put them into several.</summary>
    private ReplicaHost[] Present() => _members()
        .Where(static member => member is { Failure: null, IsStopped: false })
        .GroupBy(static member => member.Options.ClusterId, static (_, cluster) => cluster.ToArray())
        .Where(cluster => !HasLeader(cluster))
        .MaxBy(static cluster => cluster.Length) ?? [];

    private bool HasLeader(ReplicaHost[] members) => _isHandingOver() || members.Any(static member => member.Status.Role == Role.Leader);

    /// <summary>A member gives no vote for an election timeout after it has heard a leader, or while a lease may rest on it, as after a restart.</summary>
    private static void WaitOutLeader(ReplicaHost member, bool isFirstLook)
    {
        if (isFirstLook && (!member.Status.Leader.IsNone || member.Options.LeaseClockDriftBoundMs is not null))
        {
            (member.Options.TimeProvider as FakeTimeProvider)?.Advance(TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs));
        }

        WaitOutLease(member);
    }

    private static bool MayLead(ReplicaHost member) =>
        member.Status is { IsRecovering: false, IsSuspended: false, Configuration: var all }
        && all.IsVoter(member.Id) && !all.IsWitness(member.Id) && all.PriorityOf(member.Id) > 0;
}
