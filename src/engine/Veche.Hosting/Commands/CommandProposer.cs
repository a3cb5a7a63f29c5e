using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Proposes typed commands exactly once. After an unknown outcome it proposes the command again under the same request id, and the state machine answers
/// a duplicate with the first result. Thread-safe; one for each member is enough.
/// </summary>
/// <param name="host">The member.</param>
/// <param name="stateMachine">Used only for serialization; its state is not touched.</param>
/// <param name="timeout">The time limit for retries.</param>
public sealed class CommandProposer(IReplicaHost host, TypedStateMachine stateMachine, TimeSpan timeout)
{
    /// <summary>An id from the future would outlast all others, and when it expired, so would every id with the correct time.</summary>
    private static readonly TimeSpan MaxClockLead = TimeSpan.FromMinutes(5);

    private readonly MemberClock _clock = (host as ReplicaHost)?.Clock ?? MemberClock.System;
    private readonly CodeActivator? _activator = (host as ReplicaHost)?.Activator;
    private ProposerSession _session = new(Guid.CreateVersion7());

    /// <summary>Proposes a command, waits until it is committed and applied once, and returns its result.</summary>
    /// <param name="command">Needs a handler in the state machine.</param>
    /// <param name="cancellationToken">Ends the wait at once, and drops the command. If it has left this member, it may still take effect, at most once.</param>
    /// <exception cref="RefusedException">The command had no effect and will have none.</exception>
    /// <exception cref="OutcomeUnknownException">The outcome was still unknown when the retries ended. The command takes effect at most once.</exception>
    /// <exception cref="CommandFailedException">Its handler has thrown, and it had no effect.</exception>
    /// <exception cref="ArgumentException">The command has no handler, or cannot be serialized.</exception>
    public ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, CancellationToken cancellationToken = default) =>
        ProposeInSessionAsync(command, onlyInTerm: null, cancellationToken);

    /// <summary>Proposes a command only as the leader of a term: see <see cref="ProposalTerms.OnlyInTerm"/>.</summary>
    /// <inheritdoc cref="ProposeAsync{TResult}(ICommand{TResult}, CancellationToken)"/>
    public ValueTask<TResult> ProposeInTermAsync<TResult>(ICommand<TResult> command, long term, CancellationToken cancellationToken = default) =>
        ProposeInSessionAsync(command, term, cancellationToken);

    private async ValueTask<TResult> ProposeInSessionAsync<TResult>(ICommand<TResult> command, long? onlyInTerm, CancellationToken cancellationToken)
    {
        long deadlineNs = Deadline();
        while (true)
        {
            ProposerSession session = Volatile.Read(ref _session);
            RequestId id = session.Begin();
            try
            {
                (CommandOutcome outcome, bool wasRetried) =
                    await ProposeUntilKnownAsync(command, id, key: null, onlyInTerm, deadlineNs, cancellationToken).ConfigureAwait(false);
                if (outcome.Status != CommandStatus.Expired)
                {
                    return stateMachine.Decode(command, outcome);
                }

                Interlocked.CompareExchange(ref _session, new ProposerSession(SessionAfter(outcome.ExpiredThrough)), session);
                if (wasRetried)
                {
                    throw new OutcomeUnknownException("the command may have been applied, but its result is no longer kept; it was not applied again");
                }
            }
            finally
            {
                session.End(id.Sequence);
            }

            // The only copy of the command was rejected, so it is safe to propose it in the new session.
            if (_clock.NowNs >= deadlineNs)
            {
                throw new RefusedException(RefusalReason.TooBusy, "sessions expire faster than they can be used; raise the state machine's ResultRetention");
            }
        }
    }

    /// <summary>Proposes a command with an idempotency key: a later call with that id, at any member, returns the first result.</summary>
    /// <param name="command">Needs a handler in the state machine. A retry is recognized by its id and command type; its other content is ignored.</param>
    /// <param name="requestId">A version 7 UUID, such as from <see cref="Guid.CreateVersion7()"/>, at most 5 minutes ahead of this member's clock. Any
    /// other UUID is taken as a string key.</param>
    /// <param name="cancellationToken">Ends the wait at once, and drops the command. If it has left this member, it may still take effect, at most once.</param>
    /// <exception cref="RefusedException">This call had no effect.</exception>
    /// <exception cref="OutcomeUnknownException">The outcome is still unknown. Call again with the same id.</exception>
    /// <exception cref="RequestExpiredException">The id is too old to tell whether it was applied.</exception>
    /// <exception cref="ArgumentException">The id is invalid or belongs to another command type, or the command cannot be proposed.</exception>
    public async ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, Guid requestId, CancellationToken cancellationToken = default)
    {
        if (requestId.Version != 7)
        {
            return requestId == Guid.Empty
                ? throw new ArgumentException("The request id is empty. Create one with Guid.CreateVersion7().", nameof(requestId))
                : await ProposeAsync(command, requestId.ToString(), cancellationToken).ConfigureAwait(false);
        }

        if (RequestId.UnixMsOf(requestId) > (DateTimeOffset.UtcNow + MaxClockLead).ToUnixTimeMilliseconds())
        {
            throw new ArgumentException(
                $"The time in the request id {requestId} is more than {MaxClockLead.TotalMinutes} minutes ahead of this member's clock.", nameof(requestId));
        }

        (CommandOutcome outcome, _) =
            await ProposeUntilKnownAsync(command, new RequestId(requestId), key: null, onlyInTerm: null, Deadline(), cancellationToken).ConfigureAwait(false);
        return outcome.Status switch
        {
            CommandStatus.Expired => throw new RequestExpiredException(requestId),
            CommandStatus.Mismatch => throw new ArgumentException($"The request id {requestId} was used for another type of command.", nameof(requestId)),
            _ => stateMachine.Decode(command, outcome),
        };
    }

    /// <summary>
    /// Proposes a command with a string as its idempotency key. A version 7 UUID counts as that UUID. Other strings carry no timestamp, so a retry that comes
    /// after the first result has expired (<see cref="ResultRetention"/>) is applied again.
    /// </summary>
    /// <param name="command">Needs a handler in the state machine. A retry is recognized by its key and command type; its other content is ignored.</param>
    /// <param name="key">Not empty, of any length. Only its hash is stored.</param>
    /// <param name="cancellationToken">Ends the wait at once, and drops the command. If it has left this member, it may still take effect, at most once.</param>
    /// <exception cref="RefusedException">This call had no effect.</exception>
    /// <exception cref="OutcomeUnknownException">The outcome is still unknown. Call again with the same key.</exception>
    /// <exception cref="RequestExpiredException">The key is too old to tell whether it was applied, or its result was too large to keep.</exception>
    /// <exception cref="ArgumentException">The key is empty or belongs to another command type, or the command cannot be proposed.</exception>
    public async ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, string key, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        if (Guid.TryParseExact(key, "D", out Guid id) && id.Version == 7)
        {
            return await ProposeAsync(command, id, cancellationToken).ConfigureAwait(false);
        }

        (CommandOutcome outcome, _) = await ProposeUntilKnownAsync(command, default, key, onlyInTerm: null, Deadline(), cancellationToken).ConfigureAwait(false);
        return outcome.Status switch
        {
            CommandStatus.Expired => throw new RequestExpiredException(CommandEnvelope.IdOf(key).Session),
            CommandStatus.Mismatch => throw new ArgumentException("The key was used for another type of command.", nameof(key)),
            _ => stateMachine.Decode(command, outcome),
        };
    }

    private static Guid SessionAfter(Guid expired) =>
        Guid.CreateVersion7(DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), RequestId.UnixMsOf(expired) + 1)));

    private static CommandOutcome UnlessFailed(CommandOutcome outcome) =>
        outcome.Status == CommandStatus.Failed ? throw new CommandFailedException(thrown: null) : outcome;

    private long Deadline() => _clock.NowNs + (long)timeout.TotalNanoseconds;

    private async ValueTask<(CommandOutcome Outcome, bool WasRetried)> ProposeUntilKnownAsync(
        ICommand command, RequestId id, string? key, long? onlyInTerm, long deadlineNs, CancellationToken cancellationToken)
    {
        // Encoded before any wait, so that a bad command is refused at once. It is used only if the state here told what is active.
        bool knowsActive = _activator is not { HasAttempted: false };
        CommandBuffer? encodedNow = TryEncode(command, id, key, out NotActiveException? notActive);
        CommandBuffer encoded = encodedNow is { } ready && knowsActive
            ? ready
            : await ActivateAndEncodeAsync(command, id, key, isNeeded: notActive is not null, cancellationToken).ConfigureAwait(false);
        try
        {
            object? outcome = onlyInTerm is null
                ? await host.ProposeAsync(encoded, cancellationToken).ConfigureAwait(false)
                : (await host.ProposeAsync(encoded, new ProposalTerms { OnlyInTerm = onlyInTerm }, cancellationToken).ConfigureAwait(false)).Result;
            return (UnlessFailed((CommandOutcome)outcome!), false);
        }
        catch (OutcomeUnknownException unknown)
        {
            return (UnlessFailed(await RetryAsync(encoded.Memory, unknown, onlyInTerm, deadlineNs, cancellationToken).ConfigureAwait(false)), true);
        }
    }

    private CommandBuffer? TryEncode(ICommand command, RequestId id, string? key, out NotActiveException? notActive)
    {
        try
        {
            notActive = null;
            CommandBuffer encoded = key is null ? stateMachine.Encode(command, id) : stateMachine.Encode(command, key);
            bool hasRules = (stateMachine.Active?.Version ?? 1) >= stateMachine.OldestCodeVersion;
            return hasRules ? encoded : throw new NotActiveException($"version {stateMachine.OldestCodeVersion}");
        }
        catch (NotActiveException exception)
        {
            notActive = exception;
            return default;
        }
    }

    private async Task<CommandBuffer> ActivateAndEncodeAsync(ICommand command, RequestId id, string? key, bool isNeeded, CancellationToken cancellationToken)
    {
        string? obstacle = null;
        NotActiveException? notActive = null;

        // The first attempt may be one that had begun before the last member was upgraded.
        for (int attempt = 0; attempt < 2; attempt++)
        {
            obstacle = _activator is null ? null : await _activator.AttemptAsync(isNeeded).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (TryEncode(command, id, key, out notActive) is { } encoded)
            {
                return encoded;
            }

            isNeeded = true;
        }

        throw new RefusedException(RefusalReason.NotActive, obstacle is null ? notActive!.Message : $"{notActive!.Message}, and {obstacle}");
    }

    private async Task<CommandOutcome> RetryAsync(
        ReadOnlyMemory<byte> encoded, OutcomeUnknownException unknown, long? onlyInTerm, long deadlineNs, CancellationToken cancellationToken)
    {
        while ((deadlineNs - _clock.NowNs) / 1_000_000 is > 0 and long remainingMs)
        {
            try
            {
                var terms = new ProposalTerms { TimeoutMs = (int)Math.Min(remainingMs, int.MaxValue), OnlyInTerm = onlyInTerm };
                return (CommandOutcome)(await host.ProposeAsync(encoded, terms, cancellationToken).ConfigureAwait(false)).Result!;
            }
            catch (OutcomeUnknownException again)
            {
                unknown = again;
            }
            catch (RefusedException)
            {
                // Only the retry was refused. The first attempt may still take effect, so the caller must not see a refusal.
                break;
            }
        }

        throw unknown;
    }
}

/// <summary>
/// A request id is older than the results that the state machine keeps (<see cref="ResultRetention"/>). The request may have been applied, by an
/// earlier call or an earlier attempt of this one. No later call with that id will apply it.
/// </summary>
/// <param name="requestId">The expired id.</param>
public sealed class RequestExpiredException(Guid requestId)
    : Exception($"the request {requestId} has expired: it may have been applied earlier, and will not be applied any more. Read the state to find out.")
{
    /// <summary>The expired id.</summary>
    public Guid RequestId { get; } = requestId;
}
