using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Standby;

namespace Veche.Server.Leases;

/// <summary>Keeps the leases' time on the leader: renews, tells what is left, and revokes what has run out. Elsewhere it asks the leader.</summary>
internal sealed class LeaseKeeper(MemberContext member) : IAsyncDisposable
{
    private const byte RenewCall = 1;
    private const byte RemainingCall = 2;
    private const byte RenewForCall = 3;
    private const int QuestionBytes = 9;
    private const int AnswerBytes = 8;

    /// <summary>Guards the upkeep. It is also held from taking a checkpoint until its proposal, so that checkpoints enter the log in order.</summary>
    private readonly System.Threading.Lock _checkpointOrder = new();
    private readonly LeaseUpkeep _upkeep = new(member.Lessor);
    private readonly CancellationTokenSource _stop = new();
    private Task _sweeping = Task.CompletedTask;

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
                    Task<object?>? committing = null;
                    lock (_checkpointOrder)
                    {
                        step = Next(renewal);
                        if (step is LeaseRenewalStep.Record record)
                        {
                            committing = ProposeAsync(LeaseUpkeep.CommandOf(record.Checkpoint));
                        }
                    }

                    if (committing is not null)
                    {
                        bool counts = await committing.WaitAsync(cancellationToken).ConfigureAwait(false) is LeaseCheckpoint;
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
        while (true)
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(_upkeep.IntervalMs), _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_stop.IsCancellationRequested)
            {
                return;
            }

            lock (_checkpointOrder)
            {
                _upkeep.Sweep(member.Clock.NowNs, isStateTrusted: member.Guard.Reason is null).ForEach(command => _ = ProposeAsync(command));
            }
        }
    }

    /// <summary>The command has its place among this member's proposals when this returns its task. The result is null unless it is applied.</summary>
    private async Task<object?> ProposeAsync(Command command)
    {
        long startedAt = Stopwatch.GetTimestamp();
        bool isApplied = false, isRefused = false;
        try
        {
            object? result = await member.Host.ProposeAsync(command.ToBuffer(), _stop.Token).ConfigureAwait(false);
            isApplied = true;
            return result;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
        {
            isRefused = exception is RefusedException;
            return null;
        }
        finally
        {
            member.Meters.Requests.ProposalEnded(command, isApplied, startedAt);
            lock (_checkpointOrder)
            {
                _upkeep.Ended(command, isRefused);
            }
        }
    }
}
