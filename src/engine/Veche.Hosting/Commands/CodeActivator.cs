using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Asks the members what their code has, and proposes what the <see cref="ActivationDriver"/> makes of it. Thread-safe.</summary>
internal sealed class CodeActivator(ReplicaHost host, TypedStateMachine stateMachine, ReplicaHostOptions options, HostLog log)
{
    private const string MigrationFailed = "a migration has thrown, and is rolled back";

    private readonly ActivationDriver _driver = new(stateMachine, options.Clock.NowNs, options.HoldsActivation);
    private readonly Lock _lock = new();
    private Task<string?>? _attempt;
    private string? _logged;
    private volatile bool _hasAttempted;

    /// <summary>Until then the state here may be one from long before, which does not tell what is active.</summary>
    public bool HasAttempted => _hasAttempted;

    public CodeExchange Peers { get; } = new(host, stateMachine, options);

    public void Sweep()
    {
        Peers.Sweep(host.Context);
        if (_driver.Tick(host.Context))
        {
            _ = AttemptAsync(isNeeded: false).ContinueWith(
                failed => Waits(failed.Exception!.GetBaseException().Message), CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }
    }

    /// <summary>Brings the state here up to date and activates what can be. Callers share an attempt that is under way.</summary>
    /// <param name="isNeeded">A command waits for it.</param>
    /// <returns>What the rest waits for; null when there is no rest.</returns>
    /// <exception cref="RefusedException">No leader answered.</exception>
    public Task<string?> AttemptAsync(bool isNeeded)
    {
        lock (_lock)
        {
            return _attempt = _attempt is { IsCompleted: false } ? _attempt : Task.Run(() => ActivateAsync(isNeeded, isOrdered: false));
        }
    }

    private void Waits(string? obstacle)
    {
        if (Interlocked.Exchange(ref _logged, obstacle) != obstacle && obstacle is not null && stateMachine.Active is not null)
        {
            log.ActivationWaits(obstacle);
        }
    }

    /// <summary>One attempt. An operator's order is not held.</summary>
    public async Task<string?> ActivateAsync(bool isNeeded, bool isOrdered)
    {
        try
        {
            await host.ReadBarrierAsync().ConfigureAwait(false);
            await (_hasAttempted ? Task.CompletedTask : Peers.IntroduceAsync()).ConfigureAwait(false);
            string? obstacle = stateMachine.AwaitsActivation ? await AskAndProposeAsync(isNeeded, isOrdered).ConfigureAwait(false) : null;
            _hasAttempted = true;
            Waits(obstacle);
            return obstacle;
        }
        catch (CommandFailedException failed) when (!isOrdered)
        {
            string obstacle = $"{MigrationFailed}: {failed.InnerException?.Message}";
            Waits(obstacle);
            return obstacle;
        }
        catch (OutcomeUnknownException unknown) when (!isOrdered)
        {
            // The caller's command has not been proposed.
            throw new RefusedException(RefusalReason.NoLeader, unknown.Message);
        }
    }

    /// <summary>A start sees only the commands that it replays. Those of the deployment may have filled a new property since.</summary>
    private async Task<string?> FindObjectionAsync(MemberId[] others, CodeReport?[] reports)
    {
        string? In(CodeReport?[] told) => Peers.Objection ?? Array.Find(told, static report => report?.Objection.Length > 0)?.Objection;
        if (In(reports) is null && others.Length > 0 && stateMachine.HasActivePaths)
        {
            await Peers.InspectAsync().ConfigureAwait(false);
            reports = await Task.WhenAll(others.Select(member => Peers.AskAsync(member, inspects: true))).ConfigureAwait(false);
        }

        return In(reports);
    }

    private async Task<string?> AskAndProposeAsync(bool isNeeded, bool isOrdered)
    {
        MemberId[] others = host.Context.Others;
        CodeReport?[] reports = await Task.WhenAll(others.Select(member => Peers.AskAsync(member))).ConfigureAwait(false);
        ActivationStep Decide() =>
            _driver.Answered(host.Context, others.Zip(reports.Select(static report => report?.Offer)).ToDictionary(), host.IsConnected, isNeeded, isOrdered);

        if (Decide().Command is not null && await FindObjectionAsync(others, reports).ConfigureAwait(false) is { } objection)
        {
            return $"{objection}. Go back to the previous build first";
        }

        // Again, because a member may have joined meanwhile.
        ActivationStep step = Decide();
        if (step.Command is { } activation)
        {
            await host.ProposeAsync(activation).ConfigureAwait(false);
            log.Activated(stateMachine.ActiveVersion);
        }

        return step.Obstacle switch
        {
            null when step.IsHeld && stateMachine.HasFailedActivation => $"{MigrationFailed}. Fix the code, or the data and call {nameof(host.ActivateAsync)}",
            null when step.IsHeld => $"{nameof(options.HoldsActivation)} is set. Call {nameof(host.ActivateAsync)}",
            null => null,
            (var member, null) => $"member {member.Value} does not answer. Start or remove it",
            var (member, theirs) => $"member {member.Value} lacks {theirs.Lacks(stateMachine.Offer)}",
        };
    }
}
