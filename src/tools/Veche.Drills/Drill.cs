using Grpc.Core;
using Veche.Api;
using Veche.Remote;
using static Veche.Drills.DrillLoad;

namespace Veche.Drills;

/// <summary>Causes the faults one at a time under load, and leaves the cluster as it was, however the drill ends.</summary>
internal sealed class Drill(Recording recording, Connection connection, DrillSettings settings, SpaceGuard space, Narrator narrator, string directory)
{
    /// <summary>Load without a fault, before and after each one.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1);

    private readonly DrillLoad _load = new(connection, settings, recording, space);
    private readonly FaultCommand _commands = new(directory, narrator.Say);

    /// <summary>Members that are known not to serve, which has been reported. The drill does not wait for them.</summary>
    private readonly HashSet<int> _absent = [.. recording.Targets.Where(static target => target.Problem is not null).Select(static target => target.Number)];

    private readonly DelayedWrites _delayed = new();
    private bool _mayHaveLeftFault;

    private bool IsTroubled =>
        !recording.Unknowns.IsEmpty || !recording.Outages.IsEmpty || recording.Calls.Count >= Recording.MaxCalls || space.Shortage is not null;

    private Target[] Present => [.. _load.Servers.Where(server => !_absent.Contains(server.Number) && !recording.Removed.Contains(server.Number))];

    /// <summary>Changes nothing. A transfer to the leader itself tries the permission for it.</summary>
    /// <exception cref="CommandFailedException">The cluster refuses.</exception>
    public async Task CheckAsync(EndpointStatus[] members)
    {
        await _load.CheckAsync(writes: false).ConfigureAwait(false);
        if (settings.Plans.Any(static plan => plan.Fault == Fault.Transfer)
            && await TransferAsync(members, members.First(static member => member.IsLeader)).ConfigureAwait(false) is { } problem)
        {
            throw Refusals.Refusal($"move-leader is refused: a trial of the transfer {problem}");
        }
    }

    /// <exception cref="CommandFailedException">The cluster refuses the drill's requests, or another drill runs. No fault was caused.</exception>
    public async Task RunAsync(EndpointStatus[] members, DrillLock turn, CancellationToken interrupted)
    {
        await turn.AcquireAsync().ConfigureAwait(false);
        using var stop = new CancellationTokenSource();
        Task keeping = KeepLockAsync(turn, stop.Token);
        try
        {
            if (await turn.NoteAsync(fault: null).ConfigureAwait(false) is { } problem)
            {
                throw Refusals.Refusal($"the drill could not note its start in the cluster: {problem}");
            }

            await RecordAsync(members, turn, await _load.CheckAsync(writes: true).ConfigureAwait(false), interrupted).ConfigureAwait(false);
        }
        finally
        {
            if (!settings.KeepsKeys && _delayed.RemainingAt(Recording.NowNs) is { Ticks: > 0 } remaining)
            {
                Say($"waiting {Math.Ceiling(remaining.TotalSeconds)} s before the keys are removed: etcd may still commit writes that the cut has delayed");
                await Task.Delay(remaining, CancellationToken.None).ConfigureAwait(false);
            }

            bool wrote = recording.Calls.Any(static call => call.IsAcknowledgedWrite);
            bool leavesKeys = !settings.KeepsKeys && !await _load.RemoveKeysAsync(wrote ? settings.Patience : TimeSpan.Zero).ConfigureAwait(false) && wrote;
            if (leavesKeys)
            {
                Unknown($"the keys were not removed: run {settings.RemovalCommand}");
            }

            await stop.CancelAsync().ConfigureAwait(false);
            await keeping.ConfigureAwait(false);
            await turn.ReleaseAsync(keepsNote: leavesKeys || _mayHaveLeftFault).ConfigureAwait(false);
        }
    }

    private async Task KeepLockAsync(DrillLock turn, CancellationToken stop)
    {
        if (await turn.KeepAsync(stop).ConfigureAwait(false) is { } holder)
        {
            Unknown($"the drill has lost its lock to another: {holder}");
        }
    }

    private async Task RecordAsync(EndpointStatus[] members, DrillLock turn, long fromRevision, CancellationToken interrupted)
    {
        using var stopLoad = new CancellationTokenSource();
        using var stopWatches = new CancellationTokenSource();
        Task watches = _load.WatchAsync(fromRevision, stopWatches.Token);
        await AwaitServiceAsync("before any fault", interrupted).ConfigureAwait(false);
        Task load = _load.RunAsync(stopLoad.Token);
        Say($"recording under {settings.Prefix}");
        using CancellationTokenRegistration notice = interrupted.Register(() => Say("stopping: faults are undone and keys removed first, which takes a while"));
        if (Unhealthy(members) is { Length: > 0 } unhealthy)
        {
            Say($"warning: unhealthy before the drill, which therefore cannot pass: {unhealthy}");
        }

        try
        {
            await FollowPlansAsync(members, turn, interrupted).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is CommandFailedException or OperationCanceledException)
        {
            Unknown(exception is CommandFailedException ? exception.Message : "the drill was interrupted");
        }
        finally
        {
            recording.EndNs = Recording.NowNs;
            await stopLoad.CancelAsync().ConfigureAwait(false);
            await load.ConfigureAwait(false);
        }

        string? limit = recording.Calls.Count >= Recording.MaxCalls
            ? $"the drill stopped at its limit of {Recording.MaxCalls} operations: lower --rate or --duration"
            : space.Shortage;
        if (limit is not null)
        {
            Unknown(limit);
        }

        await SurveyAsync().ConfigureAwait(false);
        Say("reading all keys back from every member");
        await Task.WhenAll(Present.Select(_load.TourAsync)).ConfigureAwait(false);
        await new ClosingTest(_load, settings, recording, _absent, connection.Settings is not { User: null, CertificateFile: null })
            .RunAsync(fromRevision).ConfigureAwait(false);
        await stopWatches.CancelAsync().ConfigureAwait(false);
        await watches.ConfigureAwait(false);
    }

    private async Task SurveyAsync()
    {
        if (IsTroubled || !space.HasSpaceFor(Present.Length * Survey.SpaceBytes))
        {
            recording.NotTested.Enqueue(
                $"each kind of comparison, range, size and watch at each member, since {(IsTroubled ? "the drill had a problem" : "a quota is nearly used")}");
            return;
        }

        Say("asking every member each kind of comparison, range, size and watch");
        await Task.WhenAll(Present.Select(server => _load.SurveyAsync(server, Random.Shared))).ConfigureAwait(false);
    }

    private async Task FollowPlansAsync(EndpointStatus[] members, DrillLock turn, CancellationToken interrupted)
    {
        // The operator of a recording may act at once.
        await (settings.Plans[0].Fault == Fault.None ? Task.CompletedTask : CalmAsync(interrupted)).ConfigureAwait(false);
        foreach (DrillPlan plan in settings.Plans.TakeWhile(_ => !IsTroubled))
        {
            if (plan.Fault == Fault.None)
            {
                await ObserveAsync(plan, members, interrupted).ConfigureAwait(false);
                continue;
            }

            foreach (EndpointStatus[] victims in plan.Steps(await LookAsync(interrupted).ConfigureAwait(false), settings.Zone).TakeWhile(_ => !IsTroubled))
            {
                await DisturbAsync(plan, victims, turn, interrupted).ConfigureAwait(false);
                await CalmAsync(interrupted).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Lets the clients work without a fault, and waits for what they began meanwhile: the next fault must not be blamed for it, nor excuse it.
    /// </summary>
    private async Task CalmAsync(CancellationToken interrupted)
    {
        long fromNs = Recording.NowNs;
        await Task.Delay(Calm, interrupted).ConfigureAwait(false);
        long toNs = Recording.NowNs;
        await UntilAsync(() => Task.FromResult(recording.Pending.Values.All(startNs => startNs > toNs)), settings.RecoveryTimeout, interrupted)
            .ConfigureAwait(false);
        await AwaitWatchesAsync("outside the faults", interrupted).ConfigureAwait(false);
        interrupted.ThrowIfCancellationRequested();
        if (!_mayHaveLeftFault)
        {
            recording.Calms.Enqueue((fromNs, toNs));
        }
    }

    /// <summary>Until each member has served a request of each kind, and its watch has caught up.</summary>
    private async Task AwaitServiceAsync(string when, CancellationToken interrupted)
    {
        Target[] asked = Present;
        Call?[] failures = await Task.WhenAll(asked.Select(async server =>
        {
            Call? failed = null;
            await UntilAsync(
                async () =>
                    (failed = await _load.TourAsync(server).ConfigureAwait(false)) is null || space.Shortage is not null, settings.Patience, interrupted)
                .ConfigureAwait(false);
            return failed;
        })).ConfigureAwait(false);
        foreach (Call failed in failures.OfType<Call>().Where(_ => !interrupted.IsCancellationRequested))
        {
            _absent.Add(failed.Member);
            Unknown($"{recording.Members[failed.Member]} did not serve a {failed.Name} {when}: {failed.Error}");
        }

        await AwaitWatchesAsync(when, interrupted).ConfigureAwait(false);
    }

    private async Task AwaitWatchesAsync(string when, CancellationToken interrupted)
    {
        foreach (RecordingWatcher watcher in await _load.AwaitWatchesAsync(Present, _load.LastCommit?.Revision ?? 0, interrupted).ConfigureAwait(false))
        {
            if (!interrupted.IsCancellationRequested)
            {
                _absent.Add(watcher.Member.Number);
                string? error = recording.Calls.LastOrDefault(call => call.Function == Function.Watch && call.Member == watcher.Member.Number)?.Error;
                Unknown($"the watch at {watcher.Member.Name} did not deliver its events {when}{(error is null ? null : $": {error}")}");
            }
        }
    }

    private async Task ObserveAsync(DrillPlan plan, EndpointStatus[] members, CancellationToken interrupted)
    {
        long startNs = Recording.NowNs;
        Say($"record: cause your faults now. Recording ends after {settings.DurationOf(plan).TotalSeconds} s, or at Ctrl-C");
        await UntilAsync(() => Task.FromResult(IsTroubled), settings.DurationOf(plan), interrupted).ConfigureAwait(false);
        long endNs = Recording.NowNs;
        bool isSeen = await Task.Run(() => FaultEvidence.ShowsAny(recording, startNs, endNs), CancellationToken.None).ConfigureAwait(false);
        recording.Steps.Enqueue(new Step(plan, "faults by hand", [], startNs, endNs, isSeen));
        if (!isSeen)
        {
            Unknown("record: no fault was observed");
        }

        await RecoverAsync(plan, members, interrupted.IsCancellationRequested ? connection.Settings.Timeout : settings.RecoveryTimeout).ConfigureAwait(false);
    }

    private async Task DisturbAsync(DrillPlan plan, EndpointStatus[] victims, DrillLock turn, CancellationToken interrupted)
    {
        // The cluster may have lost a member since the plans were checked.
        EndpointStatus[] before = await LookAsync(interrupted).ConfigureAwait(false);
        bool isSpared = plan.RequireSpare(victims, before, settings.AllowsOutage);
        int[] numbers = [.. victims.Select(victim => NumberOf(victim) ?? throw Stop("the members changed during the drill"))];
        Dictionary<string, string>[] variables = [.. victims.Select(victim => plan.VariablesOf(victim, victims, before))];
        string action = plan.Describe(victims);
        string undo = plan.Fault == Fault.Transfer ? string.Empty
            : $". Run that fault's undo command with {string.Join("; with ", variables.Select(FaultCommand.Show))}";
        if (await turn.NoteAsync(action + undo).ConfigureAwait(false) is { } problem)
        {
            throw Stop($"{plan.Name}: the fault was not caused, since it could not be noted in the cluster: {problem}");
        }

        interrupted.ThrowIfCancellationRequested();
        Say($"{plan.Name}: {action}");
        long startNs = Recording.NowNs;
        long endNs;
        bool lags = false;
        try
        {
            await Task.WhenAll(victims.Select((victim, i) => CauseAsync(plan, victim, variables[i], before))).ConfigureAwait(false);
            await HoldAsync(plan, numbers, isSpared ? before : null, interrupted).ConfigureAwait(false);

            // A follower with a slow disk may answer as fast as ever.
            lags = plan.Fault == Fault.Slow && !IsTroubled && !interrupted.IsCancellationRequested
                && victims[0].LagAmong(await LookAsync(interrupted).ConfigureAwait(false))?.Seconds > (victims[0].LagAmong(before)?.Seconds * 2) + 0.25;
        }
        finally
        {
            endNs = Recording.NowNs;
            await UndoAsync(plan, [.. victims.Zip(variables)], DrillPlan.Quorum(before), interrupted).ConfigureAwait(false);
            if (plan.Fault == Fault.Cut && before.All(static member => member.More is null))
            {
                _delayed.NoteCut(startNs, Recording.NowNs);
            }
        }

        _mayHaveLeftFault |= !await RecoverAsync(plan, before, settings.RecoveryTimeout).ConfigureAwait(false);
        await (_mayHaveLeftFault ? Task.CompletedTask : turn.NoteAsync(fault: null)).ConfigureAwait(false);
        string[] missing = [.. from number in numbers
                               let instead = lags ? null : FaultEvidence.Missing(recording, plan.Fault, number, startNs, endNs)
                               where instead is not null
                               select $"{recording.Members[number]} {instead}"];
        recording.Steps.Enqueue(new Step(plan, action, numbers, startNs, endNs, missing.Length == 0));
        interrupted.ThrowIfCancellationRequested();
        if (missing.Length > 0)
        {
            bool isShort = plan.Fault is Fault.Cut or Fault.Freeze or Fault.Kill && settings.Duration < 4 * settings.ElectionTimeout;
            Unknown(
                $"{plan.Name}: the fault was not observed: {string.Join(", ", missing)}{(isShort ? ". --duration is below four election timeouts" : null)}");
        }
    }

    /// <summary>Keeps the fault for its duration, and until each other member has committed a write under it. Ends it early when the quorum is gone.</summary>
    /// <param name="plan">Of the fault.</param>
    /// <param name="victims">Their numbers.</param>
    /// <param name="spared">The members before the fault; null when the cluster is not expected to work without the victims.</param>
    /// <param name="interrupted">Ends it.</param>
    private async Task HoldAsync(DrillPlan plan, int[] victims, EndpointStatus[]? spared, CancellationToken interrupted)
    {
        long heldNs = Recording.NowNs;
        int[] others = [.. recording.Targets
            .Where(target => target.Kind != TargetKind.Route && !_absent.Contains(target.Number) && !victims.Contains(target.Number))
            .Select(static target => target.Number)];
        int[] Idle() => [.. others.Where(number => spared is not null && recording.Targets[number].ServesClients && !_load.HasCommittedSince(number, heldNs))];
        bool HasLostQuorum() => spared is not null && others.Any(_load.IsSilent)
            && others.Concat(plan.Fault is Fault.Transfer or Fault.Slow ? victims : [])
                .Count(number => recording.Targets[number].Kind != TargetKind.Learner && !_load.IsSilent(number)) < DrillPlan.Quorum(spared);
        (bool isStopped, bool isOverdue) = (false, false);
        await UntilAsync(
            () =>
            {
                double overNs = Recording.NowNs - heldNs - settings.DurationOf(plan).TotalNanoseconds;
                isStopped = spared is not null && Recording.NowNs - Math.Max(heldNs, _load.LastCommit?.EndNs ?? 0) > settings.MaxPause.TotalNanoseconds;
                isOverdue = overNs > settings.MaxPause.TotalNanoseconds;
                return Task.FromResult(isStopped || isOverdue || IsTroubled || HasLostQuorum() || (overNs >= 0 && Idle().Length == 0));
            },
            TimeSpan.MaxValue,
            interrupted).ConfigureAwait(false);
        string Names(IEnumerable<int> numbers) => string.Join(", ", numbers.Select(number => recording.Members[number]));
        if (Names(others.Where(_load.IsSilent)) is { Length: > 0 } silent)
        {
            Unknown($"{plan.Name}: {silent} stopped answering, which was not planned: check what the command hits, and what else has happened");
        }
        else if (isStopped && !IsTroubled)
        {
            ReportOutage(plan, heldNs);
        }
        else if (isOverdue && Names(Idle()) is { Length: > 0 } idle)
        {
            Unknown($"{plan.Name}: {idle} committed no write during the fault of another member");
        }
    }

    /// <summary>The cluster is blamed only for a pause that is too long for its own timeouts, or for the operator.</summary>
    private void ReportOutage(DrillPlan plan, long sinceNs)
    {
        string outage = $"{plan.Name}: no write was committed for {settings.MaxPause.TotalSeconds} s (--max-pause)";
        if (recording.Calls.Any(call => call.StartNs > sinceNs && call.Error?.Contains("database space exceeded", StringComparison.Ordinal) == true))
        {
            Unknown($"{outage}, since a quota or disk is full: see `veche status`");
        }
        else if (settings is { GivenMaxPause: null, ElectionTimeout: null })
        {
            Unknown($"{outage}, and the cluster's election timeout is not known: set --max-pause to ten of them");
        }
        else
        {
            recording.Outages.Enqueue($"{outage}, although a quorum should remain");
        }
    }

    /// <summary>An interruption does not end the command: its remote side would go on, and might cause the fault after the undo.</summary>
    private async Task CauseAsync(DrillPlan plan, EndpointStatus victim, Dictionary<string, string> variables, EndpointStatus[] members)
    {
        if (await (plan.Fault == Fault.Transfer ? TransferAsync(members, DrillPlan.Successor(members)) : RunAsync(plan, victim, variables, undoes: false))
            .ConfigureAwait(false) is { } problem)
        {
            Unknown($"{plan.Name}: the command to {plan.Describe([victim])} {problem}");
        }
    }

    /// <summary>Runs also when the fault's command has failed, which may have done half of its work. After a full outage, a quorum starts first.</summary>
    private async Task UndoAsync(DrillPlan plan, (EndpointStatus, Dictionary<string, string>)[] victims, int quorum, CancellationToken interrupted)
    {
        Say($"{plan.Name}: undoing the fault");
        await Task.WhenAll(victims.Take(quorum).Select(UndoOneAsync)).ConfigureAwait(false);
        long startedNs = Recording.NowNs;
        if (plan.Victims == Victims.All && victims.Length > quorum
            && !await UntilAsync(() => Task.FromResult(IsTroubled || _load.LastCommit?.StartNs > startedNs), settings.RecoveryTimeout, interrupted)
                .ConfigureAwait(false)
            && !interrupted.IsCancellationRequested)
        {
            Unknown($"{plan.Name}: no write was committed after {quorum} members were started");
        }

        await Task.WhenAll(victims.Skip(quorum).Select(UndoOneAsync)).ConfigureAwait(false);

        async Task UndoOneAsync((EndpointStatus Member, Dictionary<string, string> Variables) victim)
        {
            if (plan.Fault == Fault.Transfer)
            {
                if (await TransferAsync(await LookAsync(CancellationToken.None).ConfigureAwait(false), victim.Member).ConfigureAwait(false) is { } refusal)
                {
                    Unknown($"{plan.Name}: the command to move leadership back {refusal}");
                }
            }
            else if (await RunAsync(plan, victim.Member, victim.Variables, undoes: true).ConfigureAwait(false) is { } problem)
            {
                _mayHaveLeftFault = true;
                Unknown($"{plan.Name}: the fault may still be in place: its undo command {problem}. Run it by hand with {FaultCommand.Show(victim.Variables)}");
            }
        }
    }

    private async Task<string?> RunAsync(DrillPlan plan, EndpointStatus victim, Dictionary<string, string> variables, bool undoes)
    {
        if (!settings.Commands.TryGetValue(plan.Fault, out (string Cause, string Undo) commands))
        {
            return await DevHook.AskAsync(victim.Member!, undoes ? DevHook.Start : DevHook.Kill, settings.RecoveryTimeout).ConfigureAwait(false);
        }

        return await _commands.RunAsync(undoes ? commands.Undo : commands.Cause, variables, settings.RecoveryTimeout, outlivesSignal: undoes)
            .ConfigureAwait(false);
    }

    /// <summary>False when fewer members are healthy than before.</summary>
    private async Task<bool> RecoverAsync(DrillPlan plan, EndpointStatus[] before, TimeSpan timeout)
    {
        static int Healthy(EndpointStatus[] members) => members.Count(static member => member.IsHealthy);
        Say($"{plan.Name}: waiting up to {timeout.TotalSeconds} s for the members to be healthy");
        EndpointStatus[] now = [];
        bool isHealthy = await UntilAsync(async () => Healthy(now = await LookAsync(CancellationToken.None).ConfigureAwait(false)) >= Healthy(before), timeout)
            .ConfigureAwait(false);
        if (!isHealthy)
        {
            _absent.UnionWith(now.Where(static member => !member.IsHealthy).Select(NumberOf).OfType<int>());
            Unknown($"{plan.Name}: not healthy again: {Unhealthy(now)}. "
                + $"A member that returns may still commit the drill's puts: run {settings.RemovalCommand} then");
        }

        Target[] removed = [.. recording.Targets.Where(target => isHealthy && target.Id is { } id && now.All(member => member.MemberId != id))];
        string[] changed =
            [.. removed.Select(static target => target.Name), .. now.Where(member => isHealthy && NumberOf(member) is null).Select(FaultCommand.NameOf)];
        recording.Removed = [.. removed.Select(static target => target.Number)];
        if (changed.Length > 0)
        {
            recording.NotTested.Enqueue($"the data of members that left or joined during {plan.Name}: {string.Join(", ", changed)}");
        }

        await AwaitServiceAsync($"after {plan.Name}", CancellationToken.None).ConfigureAwait(false);
        return isHealthy;
    }

    private static CommandFailedException Stop(string why) => new(JudgeExitCode.Unknown, why);

    private static string Unhealthy(EndpointStatus[] members) => string.Join(", ", members.Where(static member => !member.IsHealthy)
        .Select(static member => $"{(member.Member is null ? member.Endpoint : FaultCommand.NameOf(member))} ({member.Problem})"));

    private int? NumberOf(EndpointStatus member) => recording.Targets.FirstOrDefault(target => target.Id is { } id && id == member.MemberId)?.Number;

    private async Task<string?> TransferAsync(EndpointStatus[] members, EndpointStatus? to)
    {
        if (members.FirstOrDefault(static member => member.IsLeader) is not { } leader || to?.MemberId is not { } id)
        {
            return "found no leader, or no healthy follower";
        }

        try
        {
            await connection.AskAsync(
                leader.Endpoint,
                (member, options) => new Maintenance.MaintenanceClient(member).MoveLeaderAsync(new MoveLeaderRequest { TargetID = id }, options),
                connection.Settings.Timeout,
                CancellationToken.None).ConfigureAwait(false);
            return null;
        }
        catch (RpcException exception)
        {
            return $"failed: {Advice.Of(exception, Need.Root, leader.Endpoint, connection.Settings.User).Message}";
        }
    }

    /// <summary>Through all members, since the endpoint that the operator gave may be the victim.</summary>
    private async Task<EndpointStatus[]> LookAsync(CancellationToken cancellationToken)
    {
        using var probe = new StatusProbe(connection.Settings) { FallsBackToMetrics = true };
        return EndpointStatus.MembersOf(await probe.AskClusterAsync(connection.Settings.Timeout, cancellationToken).ConfigureAwait(false));
    }

    private void Unknown(string cause)
    {
        recording.Unknowns.Enqueue(cause);
        Say(cause);
    }

    private void Say(string line) => narrator.Say(FormattableString.Invariant($"{recording.Seconds(Recording.NowNs),6:0.0} s  {line}"));
}
