using Grpc.Core;

namespace Veche.Server.Limits;

/// <summary>
/// Ends a response that is sent in pieces when the client takes none of it for too long. Such a response holds a view of the store, which keeps files and recent
/// writes from being freed.
/// </summary>
internal static class StallTimeout
{
    /// <summary>Waits until the client has taken a piece.</summary>
    /// <param name="write">Sends the piece, and ends when <paramref name="ended"/> is cancelled.</param>
    /// <param name="member">Has the timeout and its clock.</param>
    /// <param name="ended">Ends the response.</param>
    /// <param name="call">The call, if it came over a client connection.</param>
    /// <exception cref="RpcException">The client took too long.</exception>
    public static async Task WaitAsync(Task write, MemberContext member, CancellationTokenSource ended, CallMemory? call)
    {
        TimeSpan timeout = member.Options.ResponseStallTimeout;
        try
        {
            await write.WaitAsync(timeout, member.Clock.Time, CancellationToken.None).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            call?.Connection.Report(Limit.StalledResponse);
            await ended.CancelAsync().ConfigureAwait(false);
            await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"veche: the client has not read the response for {timeout.TotalSeconds:0.#} s"));
        }
    }
}
