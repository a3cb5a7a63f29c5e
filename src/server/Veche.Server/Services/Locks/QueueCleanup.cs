using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Auth;
using Veche.Server.Writes;
using Veche.Store.Auth;

namespace Veche.Server.Locks;

/// <summary>
/// Removes the key of a <c>Lock</c> or <c>Campaign</c> that has failed or was cancelled, which would hold the lock for as long as its lease lives. Each
/// deletion is conditional (see <see cref="Place"/>), so it is safe however late it runs, and is retried until the member stops. This runs outside the check
/// of permissions, whose retries keep the place.
/// </summary>
internal sealed class QueueCleanup(MemberContext member, Proposals proposals) : IDisposable
{
    /// <summary>How long a refusal waits for the removal of its key.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    // Not the member's token, which a quarantine cancels too.
    private readonly CancellationTokenSource _stopped = new();

    public Task<TResponse> GuardAsync<TResponse>(object request, ServerCallContext context, Task<TResponse> call) =>
        request is LockRequest or CampaignRequest ? UndoIfFailedAsync(call, context) : call;

    public void Dispose() => _stopped.Cancel();

    private async Task<TResponse> UndoIfFailedAsync<TResponse>(Task<TResponse> call, ServerCallContext context)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception) when (Place.Of(context) is { } place && (place.IsRemovable || place.HasWriteInDoubt))
        {
            Task<bool> removal = TryRemoveAsync(place, new DetachedCallContext(context, _stopped.Token));
            if (place.HasWriteInDoubt)
            {
                // The error says already that the outcome is unknown.
                throw;
            }

            await ((Task)removal).WaitAsync(MaxWait, member.Clock.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!removal.IsCompleted || !await removal.ConfigureAwait(false))
            {
                throw Errors.TimedOut();
            }

            throw;
        }
    }

    private async Task<bool> TryRemoveAsync(Place place, DetachedCallContext context)
    {
        try
        {
            // Without a removable write this deletes nothing. It still goes through the log, behind the write that is in doubt.
            KeyValue? found = await DeleteAsync(place.Key, place.IsRemovable ? place.ModRevision : 0, context).ConfigureAwait(false);
            while (place.HasWriteInDoubt && found is not null)
            {
                found = await RemoveUnlessFirstAsync(place, found, context).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception exception) when (exception is RpcException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>
    /// The key may be this call's or a retry's. With a contender ahead of it, neither was granted. It is taken over first, so that a retry that still waits
    /// finds in the key's history that it was given up, and enters again.
    /// </summary>
    /// <returns>The key, if it has changed before the takeover.</returns>
    private async Task<KeyValue?> RemoveUnlessFirstAsync(Place place, KeyValue found, DetachedCallContext context)
    {
        TxnRequest takeOver = QueueKeys.IfUnchanged(place.Key, found.ModRevision, QueueKeys.UnlessFirst(place.Name, found, QueueKeys.Touch(place.Key)));
        TxnResponse response = await CommitAsync(takeOver, context).ConfigureAwait(false);
        if (response is { Succeeded: true, Responses: [{ ResponseTxn.Succeeded: false }] })
        {
            await DeleteAsync(place.Key, response.Header.Revision, context).ConfigureAwait(false);
        }

        return QueueKeys.Found(response);
    }

    /// <returns>The key, if it has another mod revision.</returns>
    private async Task<KeyValue?> DeleteAsync(ByteString key, long modRevision, DetachedCallContext context)
    {
        TxnRequest deletion = QueueKeys.IfUnchanged(key, modRevision, QueueKeys.Delete(key));
        try
        {
            return QueueKeys.Found(await CommitAsync(deletion, context).ConfigureAwait(false));
        }
        catch (RpcException refusal) when (modRevision != 0 && (refusal.StatusCode == StatusCode.PermissionDenied
            || refusal.Status.Detail == AuthErrors.OldRevision.Message || refusal.Status.Detail == AuthErrors.UserEmpty.Message))
        {
            // Users changed, or authentication was turned on, during the wait. The caller was allowed to write this key, so the member removes it.
            context.SetCaller(new Caller { IsMember = true });
            return QueueKeys.Found(await CommitAsync(deletion, context).ConfigureAwait(false));
        }
    }

    private async Task<TxnResponse> CommitAsync(TxnRequest transaction, DetachedCallContext context)
    {
        while (true)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await proposals.ProposeAsync<TxnResponse>(new Command { Txn = transaction }, context).ConfigureAwait(false);
            }
            catch (RpcException exception) when (exception.StatusCode is StatusCode.Unavailable or StatusCode.ResourceExhausted)
            {
                await Pause.ForAsync(RetryPause, context.CancellationToken).ConfigureAwait(false);
            }
        }
    }
}
