using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using ClientFailure = Veche.Client.Transport.CallFailure;

namespace Veche.Remote;

/// <summary>What the commands make of a failed call, beyond what the client does.</summary>
internal static class CallFailure
{
    public static bool WasNeverSent(RpcException exception) => ClientFailure.WasNeverSent(exception);

    /// <summary>Without the refusals that the client retries and a command reports, such as that of an overloaded member.</summary>
    public static bool WasNotBegun(RpcException exception) => ClientFailure.WasNotBegun(exception) && (HasNoAnswer(exception) || IsNotPrimary(exception));

    public static bool IsNotPrimary(RpcException exception) => ClientFailure.IsNotPrimary(exception.Status.Detail);

    /// <summary>The member runs, and its state is older than a bounded read allows.</summary>
    public static bool IsBeyondBounds(RpcException exception) => exception.Status.Detail.Contains("; raise the bound,", StringComparison.Ordinal);

    public static bool HasNoAnswer(RpcException exception) => ClientFailure.HasNoAnswer(exception);

    /// <summary>The token has expired or is outdated, or authentication was turned on after a login that needed none.</summary>
    public static bool AsksForNewLogin(RpcException exception) => ClientFailure.IsStaleToken(exception) || ClientFailure.LacksToken(exception);

    /// <summary>The member wants a user, or does not accept this one.</summary>
    public static bool IsAboutUser(RpcException exception) =>
        AsksForNewLogin(exception) || ClientFailure.IsAccessDenied(exception.StatusCode, exception.Status.Detail);

    /// <summary>A member in quarantine, a learner without local logins, or one that can only verify tokens. Another member's token works there.</summary>
    public static bool IssuesNoTokens(RpcException exception) =>
        Array.Exists(["quarantine", "learner", "verify-only"], word => exception.Status.Detail.Contains(word, StringComparison.Ordinal));

    /// <summary>The same as below, with a hint at the caller's own certificate: a member that refuses it only closes the connection.</summary>
    public static string Describe(RpcException exception, ConnectionSettings settings)
    {
        if (exception.Status.DebugException is null || Channels.ProblemOfOwnCertificate(settings) is not { } problem)
        {
            return Describe(exception);
        }

        // How the closed connection shows depends on the moment at which it is noticed.
        return Causes(exception).Any(static cause => cause is IOException or AuthenticationException) ? $"TLS: {problem}" : $"{Describe(exception)}; {problem}";
    }

    /// <summary>In a few words.</summary>
    public static string Describe(RpcException exception)
    {
        foreach (Exception cause in Causes(exception))
        {
            switch (cause)
            {
                case AuthenticationException tls when tls.Message.Contains("frame size", StringComparison.Ordinal):
                    return "it answers in plain text, not https";
                case SocketException { SocketErrorCode: SocketError.ConnectionRefused }:
                    // `veche dev` looks for these words. Windows has others, in the user's language.
                    return "connection refused";
                case TimeoutException or SocketException { SocketErrorCode: SocketError.TimedOut }:
                    return "no connection in time";
                case SocketException socket:
                    return socket.Message.ToLowerInvariant();
                case CertificateOutOfDateException outOfDate:
                    return outOfDate.Message;
                case AuthenticationException tls:
                    return $"TLS: {tls.Message} (--cacert names the CA to trust)";
                case HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError, InnerException: IOException }:
                    return "it closed the connection in the https handshake";
                default:
                    break;
            }
        }

        return exception.Status is { StatusCode: StatusCode.DeadlineExceeded } or { Detail: "Call canceled by the client." }
            ? "no answer in time" : exception.Status.Detail;
    }

    private static IEnumerable<Exception> Causes(RpcException exception)
    {
        for (Exception? cause = exception.Status.DebugException ?? exception.InnerException; cause is not null; cause = cause.InnerException)
        {
            yield return cause;
        }
    }
}
