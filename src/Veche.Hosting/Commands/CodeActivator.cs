using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Asks the members what their code has, and puts into the log what all of them have. Thread-safe.</summary>
internal sealed class CodeActivator(IReplicaHost host, TypedStateMachine stateMachine, ReplicaHostOptions options, HostLog log) : IEngineCalls
{
    /// <summary>The leader asks this often while something is not active.</summary>
    private const long IntervalNs = 250_000_000;

    private readonly Lock _lock = new();
    private Task<string?>? _attempt;
    private long _attemptedNs = options.Clock.NowNs;
    private string? _logged;
    private volatile bool _hasAttempted;

    /// <summary>Until then the state here may be one from long before, which does not tell what is active.</summary>
    public bool HasAttempted => _hasAttempted;

    public ReadOnlySpan<byte> Magic => "\0veche.capabilities.1\0"u8;

    public byte[] Answer(MemberId from, Stream request) => stateMachine.Own.ToBytes();

    public void Sweep()
    {
        if (options.Clock.NowNs - Volatile.Read(ref _attemptedNs) >= IntervalNs && host.Status.Role == Role.Leader && stateMachine.AwaitsActivation)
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
            Volatile.Write(ref _attemptedNs, options.Clock.NowNs);
            return _attempt = _attempt is { IsCompleted: false } ? _attempt : Task.Run(() => ActivateAsync(isNeeded));
        }
    }

    private void Waits(string? obstacle)
    {
        if (Interlocked.Exchange(ref _logged, obstacle) != obstacle && obstacle is not null && stateMachine.Active is not null)
        {
            log.ActivationWaits(obstacle);
        }
    }

    private async Task<string?> ActivateAsync(bool isNeeded)
    {
        try
        {
            await host.ReadBarrierAsync().ConfigureAwait(false);
            string? obstacle = stateMachine.AwaitsActivation ? await AskAndProposeAsync(isNeeded).ConfigureAwait(false) : null;
            _hasAttempted = true;
            Waits(obstacle);
            return obstacle;
        }
        catch (OutcomeUnknownException unknown)
        {
            // The caller's command has not been proposed.
            throw new RefusedException(RefusalReason.NoLeader, unknown.Message);
        }
    }

    private async Task<string?> AskAndProposeAsync(bool isNeeded)
    {
        Configuration configuration = host.Status.Configuration;
        MemberId[] others = [.. configuration.AllMembers.Where(member => member != host.Id && !configuration.IsWitness(member))];
        Capabilities?[] answers = await Task.WhenAll(others.Select(member => this.TryAskAsync(host, options, member, [], Capabilities.Read))).ConfigureAwait(false);

        // A new cluster starts with the newest rules, and need not wait for a member that has not started yet.
        bool isNew = stateMachine.IsUnused && (isNeeded || stateMachine.CodeVersion > 1);
        if (others.Where((member, i) => answers[i] is null && (!isNew || host.IsConnected(member))).ToArray() is [var silent, ..])
        {
            return $"member {silent.Value} does not answer, or runs an earlier version of Veche. Upgrade, start or remove it";
        }

        if (stateMachine.Activation([stateMachine.Own, .. answers.OfType<Capabilities>()]) is { } activation)
        {
            await host.ProposeAsync(activation).ConfigureAwait(false);
            log.Activated(stateMachine.ActiveVersion);
        }

        return stateMachine.Own.Behind(others.Zip(answers).Where(static pair => pair.Second is not null), static pair => pair.Second)
            .Select(pair => $"member {pair.First.Value} lacks {pair.Second!.Lacks(stateMachine.Own)}")
            .FirstOrDefault();
    }
}
