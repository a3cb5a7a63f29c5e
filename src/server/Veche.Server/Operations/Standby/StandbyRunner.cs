using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Replica;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>A member's background work for its cluster's role: at the leader it runs the <see cref="StandbyDriver"/>, elsewhere it asks the leader for the lag.</summary>
internal sealed class StandbyRunner(MemberContext member, Sources sources, StandbyCommands commands, StandbyLog log) : IAsyncDisposable
{
    private static readonly TimeSpan AskIntervalAtStandby = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AskIntervalAtPrimary = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private StandbyState _logged = new();
    private bool _hasProblem;

    /// <summary>Decided at the start. The leader may never reach the cluster that this member did.</summary>
    private StandbyCommand? _givingWay;

    /// <summary>Before clients are let in: a primary that returns after a failover must not accept a write while it waits for an election.</summary>
    public async Task AskStandbysAsync()
    {
        StandbyState state = member.Store.Standby;
        void Silent(RemoteCluster standby, string why) => log.Problem($"cannot ask standby {standby.ClusterId:x} at startup whether it was promoted: {why}");
        if (state.Role == ClusterRole.Primary && await sources.FindSuccessorAsync(state, Silent, _stop.Token).ConfigureAwait(false) is { } successor)
        {
            log.Superseded($"{successor.ClusterId:x}");
            _givingWay = new StandbyCommand(successor.Command) { Generation = state.Generation };
            member.Standby.Supersede(state);
        }
    }

    public void Start() => _running = member.IsWitness ? Task.CompletedTask : Task.Run(RunAsync);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            Task changed = member.Standby.Changed;
            StandbyState state = member.Store.Standby;
            MemberStatus status = member.Host.Status;
            LogChanges(state);
            TimeSpan pause = state.Source is not null ? AskIntervalAtStandby : state.Standbys.Count > 0 ? AskIntervalAtPrimary : Timeout.InfiniteTimeSpan;
            try
            {
                if (_givingWay?.Generation == state.Generation)
                {
                    await commands.ProposeAsync(_givingWay, _stop.Token).ConfigureAwait(false);
                }
                else if (pause != Timeout.InfiniteTimeSpan)
                {
                    await (Leads(status.Term) ? LeadAsync(status.Term) : AskLeaderAsync(status)).ConfigureAwait(false);
                }
            }
            catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
            {
                member.Standby.Record(member.Host.Status.Leader.IsNone ? "this cluster has no leader" : $"cannot ask the leader: {exception.Message}", copy: null);
            }
#pragma warning disable CA1031 // No caller awaits this task while the member runs. The operator must see the cause, and the next try starts from the store.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                Report(exception.Message, copy: null);
                pause = AskIntervalAtPrimary;
            }

            await changed.WaitAsync(pause, TimeProvider.System, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool Leads(long term) => member.Host.Status is { Role: Raft.Role.Leader, Trust: StateTrust.Trusted } status && status.Term == term;

    private async Task AskLeaderAsync(MemberStatus status)
    {
        long askedMs = member.Clock.NowMs;
        ReadOnlyMemory<byte> answer = await member.Host.CallAsync(status.Leader, new[] { StandbyMonitor.CallKind }, _stop.Token).ConfigureAwait(false);
        member.Standby.Record(answer.Span, askedMs);
    }

    private async Task LeadAsync(long term)
    {
        await member.Host.ReadBarrierAsync(_stop.Token).ConfigureAwait(false);
        var driver = new StandbyDriver(member.Store, new StandbyDriverOptions
        {
            Term = term,
            Self = commands.Self,
            NowMs = () => member.Clock.NowMs,
            NewEpochId = StandbyCommands.NewEpochId,
            Contacted = member.Standby.Record,
            MaxCommandBytes = Math.Min(member.Options.MaxRequestBytes, 1 << 20),
        });
        await using var steps = new StandbySteps(member, sources, commands, copy => Report(driver.Problem, copy));
        foreach (StandbyStep step in driver.Run())
        {
            StandbyState state = member.Store.Standby;
            LogChanges(state);
            member.Standby.Upstream = driver.Upstream;
            member.Standby.StaleRegistration = driver.StaleRegistration;
            Report(driver.Problem, steps.Progress(driver.LoadedBytes), driver.IsBroken);
            if (!Leads(term) || _stop.IsCancellationRequested)
            {
                return;
            }

            // A download is for one generation, and may take long.
            using var abandon = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            Task running = steps.RunAsync(step, abandon.Token);
            while (!running.IsCompleted)
            {
                Task changed = member.Standby.Changed;
                if (!Leads(term) || (step is not StandbyStep.Propose && member.Store.Standby.Generation != state.Generation))
                {
                    await abandon.CancelAsync().ConfigureAwait(false);
                    break;
                }

                await Task.WhenAny(running, changed).ConfigureAwait(false);
            }

            await running.ConfigureAwait(false);
            if (step.Error is not null && !member.Host.HasRoom && state.Source is not null)
            {
                await HandOverAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>A primary's clients can write through another member. At a standby only the leader proposes.</summary>
    private async Task HandOverAsync()
    {
        Raft.MemberId[] able = [.. (await new Readiness(member, sources).AskAllAsync(remote: null, _stop.Token).ConfigureAwait(false))
            .Where(other => other.Value is { IsUnknown: false, WriteProblem.Length: 0 } && member.Host.Status.Configuration.MayTakeOver(other.Key))
            .Select(static other => other.Key)];
        if (able.Length > 0)
        {
            await member.Host.TransferLeadershipAsync(able[0], _stop.Token).ConfigureAwait(false);
        }
    }

    private void Report(string? problem, CopyProgress? copy, bool isBroken = false)
    {
        member.Standby.Record(problem, copy, isBroken);
        if (problem is not null && !_hasProblem)
        {
            log.Problem(problem);
        }
        else if (problem is null && _hasProblem)
        {
            log.Recovered();
        }

        _hasProblem = problem is not null;
    }

    private void LogChanges(StandbyState state)
    {
        if (state.Role != _logged.Role || !Equals(state.Source, _logged.Source))
        {
            StandbyStatus status = member.Standby.Status();
            string role = status.RoleName();
            string source = state.Source?.Describe() ?? "none";
            log.RoleChanged(role, status.Revision, source);
        }

        if (state.AbortReason.Length > 0 && _logged.Takeover is { IsAborting: false })
        {
            log.Aborted(state.AbortReason);
        }

        _logged = state;
    }
}
