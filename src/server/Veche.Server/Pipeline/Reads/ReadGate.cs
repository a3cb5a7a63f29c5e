using System.Globalization;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Veche.Api;
using Veche.Hosting;
using Veche.Server.Semantics;
using Veche.Server.Services;
using Veche.Server.Standby;
using Veche.Store.Reading;
using Veche.Store.Standby;

namespace Veche.Server.Reads;

/// <summary>Lets a read through when what it was promised holds, and says beside the reply how fresh it is.</summary>
internal sealed class ReadGate(MemberContext member, ReadConfirmation confirmation, StateWaiters waiters)
{
    private readonly ReadPolicy _policy = new();
    private int _isRefreshing;

    /// <summary>A read that was let through.</summary>
    /// <param name="Speaks">The client is told about it.</param>
    /// <param name="AsOfNs">Nothing from before this moment is missing; null when that is not known.</param>
    /// <param name="Warning">What the client should know; null for nothing.</param>
    public readonly record struct Pass(bool Speaks, long? AsOfNs, string? Warning);

    /// <summary>Lets a range through.</summary>
    public ValueTask<Pass> AdmitAsync(RangeRequest request, ServerCallContext context) => AdmitAsync(ConcernOf(member, request, context), context);

    /// <summary>Lets a transaction through that only reads.</summary>
    public ValueTask<Pass> AdmitAsync(TxnRequest request, ServerCallContext context) => AdmitAsync(ConcernOf(member, request, context), context);

    /// <summary>The concern of a range, or of a transaction that only reads.</summary>
    /// <exception cref="RpcException">The call names an unknown one.</exception>
    public static ReadConcern ConcernOf(MemberContext member, object request, ServerCallContext context)
    {
        string? asked = context.Asked(MetadataNames.ReadConcern);
        ReadRules rules = member.Options.ReadRules;
        try
        {
            return request is RangeRequest range ? ReadPolicy.ConcernOf(asked, rules, range) : ReadPolicy.ConcernOf(asked, rules, (TxnRequest)request);
        }
        catch (FormatException exception)
        {
            throw Errors.BadRequest(exception.Message);
        }
    }

    /// <summary>Says beside a reply what it showed.</summary>
    public void Say(in Pass pass, ResponseHeader header, ServerCallContext context)
    {
        if (!pass.Speaks)
        {
            return;
        }

        SayToken(header, context);
        if (pass.AsOfNs is { } asOfNs)
        {
            context.Say(MetadataNames.AgeMs, AgeMs(asOfNs).ToString(CultureInfo.InvariantCulture));
        }

        if (pass.Warning is { } warning)
        {
            context.Say(MetadataNames.Warning, warning);
        }
    }

    /// <summary>Says beside the reply to a write where it is, so that whoever reads next can ask for at least that.</summary>
    public void SayWritten(ResponseHeader header, ServerCallContext context)
    {
        // A write that was answered before it was applied has no revision yet.
        if (header.Revision > 0 && context.SpeaksVeche())
        {
            SayToken(header, context);
        }
    }

    /// <summary>Lets a watch stream through. One that asks for a recent state waits for all that this cluster has committed, also at a standby.</summary>
    public async ValueTask AdmitWatchAsync(ServerCallContext context)
    {
        if (context.Asked(MetadataNames.ReadConcern) is not null
            && ConcernOf(member, new RangeRequest(), context).Level is ReadLevel.Linearizable or ReadLevel.Lease or ReadLevel.Bounded)
        {
            await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        }

        await AwaitTokenAsync(context).ConfigureAwait(false);
    }

    /// <summary>Waits until this member shows what the token of a request names, when it has one.</summary>
    /// <exception cref="RpcException">It is none of this cluster's, or this member did not come so far in time.</exception>
    private async ValueTask AwaitTokenAsync(ServerCallContext context)
    {
        if (context.Asked(MetadataNames.After) is { } text)
        {
            await AwaitAsync(text, context).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits briefly for a revision that the client may have seen at another member. False when this member still lacks it, and cannot tell whether it exists.
    /// </summary>
    public ValueTask<bool> AwaitRevisionAsync(long revision, ServerCallContext context) =>
        revision <= 0 || revision <= member.Store.CurrentRevision ? new(true) : new(CatchUpAsync(revision, context.CancellationToken));

    /// <summary>Refuses while the cluster copies its source, or has been superseded.</summary>
    public void ThrowIfKeysAreHidden()
    {
        if (member.Standby.WhyNoKeys is { } error)
        {
            throw Errors.Of(error);
        }
    }

    private ValueTask<Pass> AdmitAsync(ReadConcern concern, ServerCallContext context)
    {
        bool speaks = context.SpeaksVeche();
        return !speaks && concern.Level is ReadLevel.Linearizable or ReadLevel.Stale
            ? AdmitPlainAsync(concern.Level == ReadLevel.Stale, context.CancellationToken)
            : AdmitAsync(concern, speaks, context);
    }

    /// <summary>Lets a read through as etcd does, whatever the call and the settings say.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Pass> AdmitPlainAsync(bool serializable, CancellationToken cancellationToken)
    {
        ThrowIfKeysAreHidden();
        if (!serializable)
        {
            await ConfirmAsync(default, cancellationToken).ConfigureAwait(false);
        }

        return default;
    }

    private async ValueTask<Pass> AdmitAsync(ReadConcern concern, bool speaks, ServerCallContext context)
    {
        ThrowIfKeysAreHidden();
        if (concern.NeedsToken && context.Asked(MetadataNames.After) is null)
        {
            context.Say(MetadataNames.NeedsToken, "true");
        }

        if (!member.Standby.IsPrimary && concern.Level is ReadLevel.Bounded or ReadLevel.Stale)
        {
            (long? asOfNs, string? warning) = await StandbyReads.AdmitAsync(member, concern, context.CancellationToken).ConfigureAwait(false);
            await AwaitTokenAsync(context).ConfigureAwait(false);
            return new Pass(speaks, asOfNs, warning);
        }

        Pass pass = _policy.QuestionFor(concern, member.Clock.NowNs, member.Host.Status.AppliedIndex) switch
        {
            null => new Pass(speaks, null, null),
            { AllowLease: true } when member.Options.LeaseClockDriftMs is null => throw Errors.NoLease(),
            { } question when concern.Level == ReadLevel.Bounded =>
                await WithinBoundsAsync(concern, question, speaks, context.CancellationToken).ConfigureAwait(false),
            { } question => new Pass(speaks, await ConfirmAsync(question, context.CancellationToken).ConfigureAwait(false), null),
        };
        await AwaitTokenAsync(context).ConfigureAwait(false);
        if (pass.AsOfNs is null)
        {
            pass = pass with { AsOfNs = _policy.AsOfNs(member.Host.Status.AppliedIndex), Warning = pass.Warning ?? NoLeader() };
            if (concern.Level != ReadLevel.Bounded)
            {
                RefreshBehind();
            }
        }

        return pass;
    }

    /// <summary>Asks for what was committed by now, waits until it is applied, and returns the moment of the question.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<long> ConfirmAsync(ReadQuestion question, CancellationToken cancellationToken)
    {
        long askedNs = member.Clock.NowNs;
        var barrier = new ReadBarrier(AllowLease: question.AllowLease, MaxEntriesBehind: question.MaxEntriesBehind);
        long applied = await confirmation.ConfirmAsync(barrier, cancellationToken).ConfigureAwait(false);
        if (!member.Standby.IsPrimary)
        {
            // A quorum of a standby confirms only the standby's own state.
            throw Errors.Of(StandbyErrors.NotPrimary);
        }

        _policy.Confirmed(question, askedNs, applied);
        return askedNs;
    }

    private async ValueTask<Pass> WithinBoundsAsync(ReadConcern concern, ReadQuestion question, bool speaks, CancellationToken cancellationToken)
    {
        Task<long> confirming = ConfirmAsync(question, cancellationToken).AsTask();
        var patience = TimeSpan.FromMilliseconds(ReadPolicy.PatienceMs(concern, !member.Host.Status.Leader.IsNone, member.Options.ElectionTimeoutMs));
        try
        {
            return new Pass(speaks, await confirming.WaitAsync(patience, member.Clock.Time, cancellationToken).ConfigureAwait(false), null);
        }
        catch (Exception exception) when (exception is TimeoutException or RpcException { StatusCode: StatusCode.Unavailable })
        {
            member.ThrowIfStopping();
        }

        long? lastNs = _policy.AsOfNs(member.Host.Status.AppliedIndex);
        string how = lastNs is { } knownNs ? $"the state of this member is {AgeMs(knownNs)} ms old" : "the age of this member's state is not known";
        return concern.Degrades
            ? new Pass(speaks, lastNs, $"no quorum confirms a newer state: {how}, which is not within {concern}")
            : throw Errors.BeyondBounds($"{how}, and no quorum confirms a newer one within {concern}");
    }

    /// <summary>The barrier ends the wait for a revision that no member has.</summary>
    private async Task<bool> CatchUpAsync(long revision, CancellationToken cancellationToken)
    {
        if (member.Host.Status.Leader.IsNone)
        {
            return false;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task shown = waiters.WaitAsync(new CausalToken(member.Identity.ClusterId, revision, 0, 0), ended.Token);
        Task<bool> confirmed = confirmation.TryConfirmAsync(TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs), ended.Token);
        await Task.WhenAny(shown, confirmed).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        return shown.IsCompletedSuccessfully || await confirmed.ConfigureAwait(false);
    }

    private async Task AwaitAsync(string text, ServerCallContext context)
    {
        CausalToken token;
        try
        {
            token = CausalToken.Parse(text);
        }
        catch (FormatException exception)
        {
            throw Errors.BadRequest(exception.Message);
        }

        if (token.ClusterId != member.Identity.ClusterId)
        {
            throw Errors.TokenRefused(
                $"the token is from cluster {token.ClusterId:x}, and this is {member.Identity.ClusterId:x}; read without it, and use the response's token");
        }

        if (waiters.Shows(token))
        {
            return;
        }

        using Deadline limit = member.Clock.Limit(member.Options.RequestTimeoutMs, context.CancellationToken, member.Stopping);
        Task shown = waiters.WaitAsync(token, limit.Token);
        Task<bool> gone = IsGoneAsync(token);
        await Task.WhenAny(shown, gone).ConfigureAwait(false);
        if (!shown.IsCompleted && await gone.ConfigureAwait(false))
        {
            await limit.CancelAsync().ConfigureAwait(false);
            throw Errors.TokenRefused($"the token names revision {token.Revision}, and the whole cluster is at {member.Store.CurrentRevision}: the token predates the restore of a backup; read without it, and use the response's token");
        }

        try
        {
            await shown.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            member.ThrowIfStopping();
            throw Errors.NotYet($"this member shows revision {member.Store.CurrentRevision} (index {member.Store.AppliedIndex} of the log), and the token names revision {token.Revision} (index {token.Index}); ask another member, or retry later");
        }
    }

    /// <summary>
    /// A revision is named only after it was committed. When a quorum has confirmed all that is, and it is not there, it is of another
    /// history. False while nobody confirms.
    /// </summary>
    private async Task<bool> IsGoneAsync(CausalToken token)
    {
        try
        {
            await ConfirmAsync(default, member.Stopping).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RpcException or OperationCanceledException)
        {
            return false;
        }

        return token.Revision > member.Store.CurrentRevision;
    }

    /// <summary>Whoever takes any state still wants to know its age: a question behind its back, so that the next knows better. One at a time.</summary>
    private void RefreshBehind()
    {
        if (member.Host.Status.Leader.IsNone || Interlocked.Exchange(ref _isRefreshing, 1) != 0)
        {
            return;
        }

        _ = RefreshAsync();
    }

    private async Task RefreshAsync()
    {
        try
        {
            await ConfirmAsync(default, member.Stopping).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RpcException or OperationCanceledException)
        {
            // The age stays what it was, which is what the next reply says.
            return;
        }
        finally
        {
            Volatile.Write(ref _isRefreshing, 0);
        }
    }

    private string? NoLeader() => member.Host.Status.Leader.IsNone ? "this member knows no leader: other members may have newer data" : null;

    private long AgeMs(long asOfNs) => (member.Clock.NowNs - asOfNs + 999_999) / 1_000_000;

    private void SayToken(ResponseHeader header, ServerCallContext context)
    {
        context.Say(MetadataNames.Revision, header.Revision.ToString(CultureInfo.InvariantCulture));
        context.Say(MetadataNames.Token, new CausalToken(member.Identity.ClusterId, header.Revision, 0, member.Host.Status.Term).ToString());
    }
}
