using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Accounts;
using Veche.Server.Reads;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Auth;

/// <summary>Stands before every method of every service: finds out who calls, and lets only those in who may call the method at all.</summary>
internal sealed class AuthGate(MemberContext member, Authenticator authenticator, ReadConfirmation confirmation)
{
    /// <summary>How often a request is tried while users and roles keep changing under it.</summary>
    private const int MaxAttempts = 32;

    public Task<TResponse> RunAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        if (member.Store.Auth.IsEnabled || AccessRules.Of(context.Method) == Access.Administrator)
        {
            return AdmittedAsync(request, context, continuation);
        }

        // A stream of requests cannot be replayed.
        return Authenticator.TokenOf(context) is null || request is IAsyncStreamReader<object>
            ? continuation(request, context)
            : AheadOfThisMemberAsync(request, context, continuation);
    }

    /// <summary>Also retries a stream of responses: a range is refused before its first message, and an observer gets the leader once more.</summary>
    private async Task<TResponse> AdmittedAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        await AdmitAsync(context, request).ConfigureAwait(false);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await continuation(request, context).ConfigureAwait(false);
            }
            catch (RpcException exception) when (request is not IAsyncStreamReader<object> && IsOldRevision(exception) && attempt < MaxAttempts)
            {
                await ReadmitAsync(context, request).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// A token while authentication is off here: another member may have turned it on already. Then the request is refused for lack of a caller, without any
    /// effect, and this member has caught up enough to identify the caller.
    /// </summary>
    private async Task<TResponse> AheadOfThisMemberAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        try
        {
            return await continuation(request, context).ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.Status.Detail == AuthErrors.UserEmpty.Message)
        {
            return await AdmittedAsync(request, context, continuation).ConfigureAwait(false);
        }
    }

    private static bool IsOldRevision(RpcException exception) => exception.Status.Detail == AuthErrors.OldRevision.Message;

    /// <summary>
    /// Users or roles changed after the caller was identified, so every member has refused the request and it had no effect. This member has applied that
    /// change by now. If the credentials are still valid, the request can be tried again under the present permissions. The rule in the log stays as it
    /// is, so members of all versions agree.
    /// </summary>
    /// <exception cref="RpcException">The credentials are no longer valid, or name the old revision themselves, as a JWT does.</exception>
    private async ValueTask ReadmitAsync(ServerCallContext context, object? request)
    {
        ulong? refused = context.Caller()?.Revision;
        await AdmitAsync(context, request).ConfigureAwait(false);
        if (member.Store.Auth.IsEnabled && context.Caller()?.Revision == refused)
        {
            throw Errors.Of(AuthErrors.OldRevision);
        }
    }

    private async ValueTask AdmitAsync(ServerCallContext context, object? request)
    {
        Access access = AccessRules.Of(context.Method);
        if (access == Access.Administrator)
        {
            // This member may not know yet that authentication is on, or that the caller's role was taken away.
            await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        }

        if (AccessRules.TrustsRootsName(context.Method) && Authenticator.TokenOf(context) is not null)
        {
            await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        }

        if (!member.Store.Auth.IsEnabled
            || access is Access.Open or Access.EachMessage
            || await RefusalAsync(context, access).ConfigureAwait(false) is not { } refusal)
        {
            return;
        }

        if (member.Host.Status.Leader.IsNone && AccessRules.AcceptsLocalToken(context.Method) && request is not RangeRequest { Serializable: false })
        {
            // The call needs no leader, so its refusal does not wait for one.
            throw Errors.Of(refusal);
        }

        // This member may be behind: somebody was told that authentication is off, or has just been given the role, and asks here.
        // Refused is only who would be refused by all that was acknowledged before.
        try
        {
            await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            throw Errors.Of(refusal);
        }

        if (await RefusalAsync(context, access).ConfigureAwait(false) is { } confirmed)
        {
            throw Errors.Of(confirmed);
        }
    }

    /// <summary>Why the caller may not call the method, by this member's state; null when it may.</summary>
    private async ValueTask<StoreError?> RefusalAsync(ServerCallContext context, Access access)
    {
        try
        {
            Caller? caller = await authenticator.RecogniseAsync(context).ConfigureAwait(false);
            AuthView auth = member.Store.Auth;
            StoreError? refusal = access == Access.User ? auth.CheckKnown(caller) : auth.CheckAdministrator(caller);
            if (refusal is null)
            {
                context.SetCaller(caller);
            }
            else if (caller is not null)
            {
                ClientAccounts.NoteRefusedUser(context, caller.User);
            }

            return refusal;
        }
        catch (StoreException exception)
        {
            return exception.Error;
        }
    }
}
