using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Standby;
using LeaseCheckpoint = Veche.Api.Commands.LeaseCheckpoint;

namespace Veche.Server.Leases;

/// <summary>Keeps the leases' time on the leader: renews, tells what is left, and revokes what has run out. Elsewhere it asks the leader.</summary>
internal sealed class LeaseKeeper(MemberContext member) : IAsyncDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>While there is no lease, or another member counts.</summary>
    private static readonly TimeSpan SweepIntervalAtRest = TimeSpan.FromMilliseconds(500);

    /// <summary>At most 1,000 revocations a second, as etcd has it: expiry must not drown other writes.</summary>
    private const int MaxRevocationsPerSweep = 200;

    private const int MaxRevocationsInFlight = 400;
    private const byte RenewCall = 1;
    private const byte RemainingCall = 2;
    private const byte RenewForCall = 3;
    private const int QuestionBytes = 9;
    private const int AnswerBytes = 8;

    /// <summary>
    /// Whoever takes a checkpoint from the lessor brings it to the log before anybody takes the next: of two about one lease, the later counts.
    /// </summary>
    private readonly System.Threading.Lock _checkpointOrder = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _sweeping = Task.CompletedTask;
    private int _inFlight;

    public static byte[] CallKinds => [RenewCall, RemainingCall, RenewForCall];

    public void Start() => _sweeping = Task.Run(SweepAsync);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _sweeping.ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>
    /// Starts a lease's time anew; returns its time to live, 0 when there is no such lease. In the cluster's own name: nobody is asked whether they may.
    /// </summary>
    public ValueTask<long> RenewAsync(long id, CancellationToken cancellationToken) => AskAsync(RenewCall, id, null, cancellationToken);

    /// <summary>
    /// The same in the name of a caller; nobody's while this member thinks that authentication is off. The leader judges, by
    /// everything that was acknowledged before.
    /// </summary>
    /// <exception cref="StoreException">The caller may not.</exception>
    public ValueTask<long> RenewAsync(long id, Caller? caller, CancellationToken cancellationToken) =>
        AskAsync(RenewForCall, id, caller ?? new Caller(), cancellationToken);

    /// <summary>Seconds a lease has left; -1 when there is no such lease.</summary>
    public ValueTask<long> RemainingAsync(long id, CancellationToken cancellationToken) => AskAsync(RemainingCall, id, null, cancellationToken);

    /// <summary>Answers another member's question.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> HandleAsync(MemberId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        bool inNameOfSomebody = request.Length >= QuestionBytes && request.Span[0] == RenewForCall;
        if (request.Length != QuestionBytes && !inNameOfSomebody)
        {
            throw new RefusedException(RefusalReason.Unreachable, "a malformed call");
        }

        Caller? caller = inNameOfSomebody ? Caller.Parser.ParseFrom(request.Span[QuestionBytes..]) : null;
        byte[] answer = new byte[AnswerBytes];
        try
        {
            long value = await AnswerAsync(
                request.Span[0], BinaryPrimitives.ReadInt64LittleEndian(request.Span[1..]), caller, cancellationToken).ConfigureAwait(false)
                ?? throw new RefusedException(RefusalReason.NotLeader, "this member is not the leader");
            BinaryPrimitives.WriteInt64LittleEndian(answer, value);
            return answer;
        }
        catch (StoreException exception)
        {
            // Longer than an answer: a refusal, for whoever asked the member that asks.
            return (byte[])[.. answer, (byte)exception.Error.Code, .. Encoding.UTF8.GetBytes(exception.Error.Message)];
        }
    }

    private ValueTask<long?> AnswerAsync(byte call, long id, Caller? caller, CancellationToken cancellationToken) => call switch
    {
        RenewCall or RenewForCall => RenewHereAsync(id, caller, cancellationToken),
        RemainingCall => RemainingHereAsync(id, cancellationToken),
        _ => throw new RefusedException(RefusalReason.Unreachable, "a call from a newer version"),
    };

    /// <summary>Carries out a <see cref="LeaseRenewal"/>, which decides.</summary>
    private async ValueTask<long?> RenewHereAsync(long id, Caller? caller, CancellationToken cancellationToken)
    {
        var renewal = new LeaseRenewal(member.Lessor, member.Store, id, caller is null ? null : () => member.Store.CheckKeep(caller, id))
        {
            ShortestPeerTimeoutMs = member.Host.Status.ShortestPeerTimeoutMs,
        };
        try
        {
            return await CarryOutAsync(renewal, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            renewal.Close();
        }
    }

    private async ValueTask<long?> CarryOutAsync(LeaseRenewal renewal, CancellationToken cancellationToken)
    {
        ulong generation = member.Store.Standby.Generation;
        LeaseRenewalStep step = Next(renewal);
        while (true)
        {
            // A standby counts no leases. Its "no such lease" would tell the holder that it has lost a lease that lives at the primary.
            if (!member.Standby.IsPrimary || member.Store.Standby.Generation != generation)
            {
                throw new StoreException(StandbyErrors.NotPrimary);
            }

            switch (step)
            {
                case LeaseRenewalStep.Confirm confirm:
                    await member.Host.ReadBarrierAsync(new ReadBarrier(MaxEntriesBehind: confirm.MaxEntriesBehind), cancellationToken).ConfigureAwait(false);
                    step = Next(renewal);
                    break;

                case LeaseRenewalStep.Promise:
                    ValueTask<bool> committing = default;
                    lock (_checkpointOrder)
                    {
                        step = Next(renewal);
                        if (step is LeaseRenewalStep.Record record)
                        {
                            committing = CheckpointAsync(record.Checkpoint);
                        }
                    }

                    if (step is LeaseRenewalStep.Record)
                    {
                        bool counts = await committing.AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
                        step = renewal.Recorded(counts, member.Clock.NowNs);
                    }

                    break;

                case LeaseRenewalStep.Refuse refuse:
                    throw new StoreException(refuse.Error);

                case LeaseRenewalStep.Answer answer:
                    if (answer.TtlSeconds > 0)
                    {
                        member.Meters.LeasesRenewed.Inc();
                    }

                    return answer.TtlSeconds;

                default:
                    throw new InvalidOperationException($"A keep-alive cannot need {step} now.");
            }
        }
    }

    private LeaseRenewalStep Next(LeaseRenewal renewal) =>
        renewal.Next(member.Clock.NowNs, member.Host.Status is { Role: Raft.Role.Leader } status ? status.Term : null);

    /// <summary>What a leader's lessor does not know yet may have been acknowledged to a client: then it is asked again by everything that was.</summary>
    private async ValueTask<long?> RemainingHereAsync(long id, CancellationToken cancellationToken)
    {
        long? seconds = member.Lessor.RemainingSeconds(id, member.Clock.NowNs);
        if (seconds is >= 0 || !member.Lessor.IsPrimary)
        {
            return seconds;
        }

        await member.Host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        return member.Lessor.RemainingSeconds(id, member.Clock.NowNs);
    }

    /// <summary>Has a checkpoint committed; true when it counts. It is in the order of the log when this returns its task.</summary>
    private async ValueTask<bool> CheckpointAsync(LeaseCheckpoint checkpoint)
    {
        try
        {
            return await ProposeAsync(new Command { LeaseCheckpoint = checkpoint, Caller = new Caller { IsMember = true } }).ConfigureAwait(false)
                is LeaseCheckpoint;
        }
        catch (RefusedException)
        {
            member.Lessor.Withdraw(checkpoint);
            return false;
        }
        catch (Exception exception) when (exception is OutcomeUnknownException or OperationCanceledException)
        {
            // Should it be in the log, it counts.
            return false;
        }
    }

    /// <summary>Neither renewing nor asking changes anything twice, so both are retried until a leader answers.</summary>
    private ValueTask<long> AskAsync(byte call, long id, Caller? caller, CancellationToken cancellationToken) => LeaderRetry.RunAsync(
        member.Host,
        member.Clock,
        Math.Max(7000, 5000 + (2L * member.Options.ElectionTimeoutMs)),
        (leader, token) => leader == member.Identity.Self ? AnswerAsync(call, id, caller, token) : ForwardAsync(leader, call, id, caller, token),
        cancellationToken);

    private async ValueTask<long?> ForwardAsync(MemberId leader, byte call, long id, Caller? caller, CancellationToken cancellationToken)
    {
        byte[] request = new byte[QuestionBytes + (caller?.CalculateSize() ?? 0)];
        request[0] = call;
        BinaryPrimitives.WriteInt64LittleEndian(request.AsSpan(1), id);
        caller?.WriteTo(request.AsSpan(QuestionBytes));
        ReadOnlyMemory<byte> answer = await member.Host.CallAsync(leader, request, cancellationToken).ConfigureAwait(false);
        return answer.Length == AnswerBytes
            ? BinaryPrimitives.ReadInt64LittleEndian(answer.Span)
            : throw new StoreException(new StoreError((StoreErrorCode)answer.Span[AnswerBytes], Encoding.UTF8.GetString(answer.Span[(AnswerBytes + 1)..])));
    }

    private async Task SweepAsync()
    {
        using var timer = new PeriodicTimer(SweepInterval, TimeProvider.System);
        List<long> expired = [];
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
            {
                if (member.Guard.Reason is not null)
                {
                    // Which leases there are is part of the state that is not to be trusted.
                    continue;
                }

                int room = Math.Min(MaxRevocationsPerSweep, MaxRevocationsInFlight - Volatile.Read(ref _inFlight));
                long term = member.Lessor.TakeExpired(member.Clock.NowNs, Math.Max(0, room), expired);
                foreach (long id in expired)
                {
                    Interlocked.Increment(ref _inFlight);
                    _ = RevokeAsync(id, term);
                }

                lock (_checkpointOrder)
                {
                    if (member.Lessor.TakeCheckpoint(member.Clock.NowNs) is { } checkpoint)
                    {
                        _ = CheckpointAsync(checkpoint).AsTask();
                    }
                }

                expired.Clear();
                TimeSpan interval = member.Lessor.HasWork ? SweepInterval : SweepIntervalAtRest;
                if (timer.Period != interval)
                {
                    timer.Period = interval;
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    private async Task RevokeAsync(long id, long term)
    {
        try
        {
            await ProposeAsync(
                new Command { LeaseRevoke = new LeaseRevokeRequest { ID = id }, ExpiredInTerm = (ulong)term, Caller = new Caller { IsMember = true } })
                .ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
        {
            // The lessor offers it again after a while, here or at the next leader.
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    private async ValueTask<object?> ProposeAsync(Command command)
    {
        long startedAt = Stopwatch.GetTimestamp();
        bool isApplied = false;
        try
        {
            object? result = await member.Host.ProposeAsync(command.ToBuffer(), _stop.Token).ConfigureAwait(false);
            isApplied = true;
            return result;
        }
        finally
        {
            member.Meters.Requests.ProposalEnded(command, isApplied, startedAt);
        }
    }
}
