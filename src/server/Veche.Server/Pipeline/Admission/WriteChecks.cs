using System.Runtime.CompilerServices;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Replica.Start;
using Veche.Server.Limits;
using Veche.Server.Locks;
using Veche.Server.Reads;
using Veche.Server.Writes;
using Veche.Store;

namespace Veche.Server.Admission;

/// <summary>What a write holds from its admission until it has ended: its place among the writes in flight, and its memory.</summary>
internal readonly record struct AdmittedWrite(ClientShare? Client, long BeganMs, Reservation Memory);

/// <summary>All that may refuse a write before it is proposed, in order. A write that is refused here has had no effect.</summary>
internal sealed class WriteChecks(MemberContext member, WriteAdmission admission, ReadConfirmation confirmation, Proposals proposals)
{
    /// <summary>With more entries committed and not applied yet, and for longer than the delay bound, new ones are refused. etcd's number.</summary>
    private const long MaxUnappliedEntries = 5000;

    private readonly ApplyLag _lag = new(member.Options.WriteDelayBoundMs);
    private readonly ClientShares _shares = new();

    /// <summary>The caller must <see cref="End"/> what this returns.</summary>
    /// <param name="command">The write.</param>
    /// <param name="call">Null for the member's own commands.</param>
    /// <param name="isWide">It may wait for a member outside the majority.</param>
    /// <param name="cancellationToken">Ends the waits.</param>
    /// <exception cref="RpcException">It is refused.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<AdmittedWrite> AdmitAsync(Command command, ServerCallContext? call, bool isWide, CancellationToken cancellationToken)
    {
        // The cleanup after a lock's caller must always get through.
        ServerCallContext? client = call is DetachedCallContext ? null : call;
        var admitted = new AdmittedWrite(EnterFlight(command, client), Environment.TickCount64, default);
        try
        {
            if (call is not DetachedCallContext && IsTooFarBehindFor(command))
            {
                throw Overloaded();
            }

            member.StateMemory.Admit(command);
            if (client is not null)
            {
                await DeletionSpace.RequireAsync(member, command, client).ConfigureAwait(false);
                await AnswerSize.RequireAsync(member, confirmation, command, client).ConfigureAwait(false);
                admitted = admitted with { Memory = await TakeMemoryAsync(command.CalculateSize(), isWide, cancellationToken).ConfigureAwait(false) };
            }

            await RequireQuotaAsync(command, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return admitted;
        }
        catch
        {
            End(admitted, isAnswered: false, settled: null);
            throw;
        }
    }

    /// <summary>A write that was answered before its commit keeps its memory until it is <paramref name="settled"/>.</summary>
    public void End(AdmittedWrite write, bool isAnswered, Task? settled)
    {
        _ = ReleaseAsync(write.Memory, settled ?? Task.CompletedTask);
        if (write.Client is { } client)
        {
            admission.Leave(client, isAnswered, write.BeganMs, Environment.TickCount64);
        }
    }

    /// <summary>Counts a refusal for a full queue.</summary>
    public RpcException Overloaded()
    {
        admission.CountRefusalForBacklog();
        return Errors.TooManyRequests();
    }

    private static async Task ReleaseAsync(Reservation memory, Task settled)
    {
        await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        memory.Dispose();
    }

    /// <summary>Only changes of keys are limited. Those of leases, users and members are rare.</summary>
    private ClientShare? EnterFlight(Command command, ServerCallContext? call)
    {
        ClientShare? client = call is not null && command.BodyCase is Command.BodyOneofCase.Put or Command.BodyOneofCase.DeleteRange or Command.BodyOneofCase.Txn
            ? _shares.Of(command.Caller, call)
            : null;
        return client is null || admission.TryEnter(client, Environment.TickCount64) ? client : throw Errors.TooManyRequests();
    }

    /// <summary>As in etcd, the feature gate PriorityRequest doubles the bound for a lease revocation.</summary>
    private bool IsTooFarBehindFor(Command command)
    {
        MemberStatus status = member.Host.Status;
        bool hasPriority = command.BodyCase == Command.BodyOneofCase.LeaseRevoke && member.Options.PriorityRequest;
        return status.CommitIndex - status.AppliedIndex > (hasPriority ? 2 : 1) * MaxUnappliedEntries
            && _lag.IsOverBound(status.CommitIndex, status.AppliedIndex, Environment.TickCount64);
    }

    /// <summary>A small command never waits: the fixed charge of its call covers it. Others wait for as long as a request may take.</summary>
    private async ValueTask<Reservation> TakeMemoryAsync(long bytes, bool isWide, CancellationToken cancellationToken)
    {
        MemoryQueue memory = isWide ? member.WideWriteMemory : member.WriteMemory;
        Reservation taken = default;
        if (bytes <= QueueLimits.SmallCommandBytes || memory.TryTake(bytes, out taken))
        {
            return taken;
        }

        using Deadline limit = member.Clock.Limit(member.Options.RequestTimeoutMs, cancellationToken);
        try
        {
            return await memory.TakeAsync(bytes, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw Overloaded();
        }
    }

    /// <summary>A write that would bring the data over its quota also raises the alarm.</summary>
    private async ValueTask RequireQuotaAsync(Command command, CancellationToken cancellationToken)
    {
        long cost = RequestCost.Of(command);
        if (cost == 0 || member.Store.UsedBytes + cost < member.QuotaBytes)
        {
            return;
        }

        var raise = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = member.Identity.Self.Value };
        if (!member.Store.Alarms.Contains(new AlarmMember { Alarm = raise.Alarm, MemberID = raise.MemberID }))
        {
            await proposals.ProposeAsync<AlarmResponse>(new Command { Alarm = raise, Caller = new Caller { IsMember = true } }, cancellationToken)
                .ConfigureAwait(false);
        }

        throw Errors.Of(StoreErrors.NoSpace);
    }
}
