using System.Net.Sockets;
using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Transport;

/// <summary>What a failed call tells about what happened.</summary>
internal static class CallFailure
{
    /// <summary>Texts by which a member says that it did not begin, and will not.</summary>
    private static readonly string[] NotBegun =
    [
        "etcdserver: no leader", "etcdserver: too many requests", "etcdserver: not leader", "etcdserver: rpc not supported for learner",
        "veche: this member is far behind the others; ask another member",
    ];

    /// <summary>How a standby, a cluster that still copies, and a superseded primary begin their refusals.</summary>
    private static readonly string[] NotPrimary =
        ["veche: this cluster is a standby", "veche: this cluster is still copying", "veche: another cluster has replaced this one"];

    /// <summary>How a member begins to say that it cannot tell any more what became of a number.</summary>
    internal static readonly string[] Forgotten = ["veche: the session is unknown", "veche: the sequence number is older"];

    /// <summary>No connection came about: the other side knows nothing of the call.</summary>
    public static bool WasNeverSent(RpcException exception)
    {
        for (Exception? cause = exception.Status.DebugException ?? exception.InnerException; cause is not null; cause = cause.InnerException)
        {
            if (cause is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError }
                or SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData }
                || (cause is TimeoutException && cause.Message.Contains(nameof(SocketsHttpHandler.ConnectTimeout), StringComparison.Ordinal)))
            {
                return true;
            }
        }

        return false;
    }

    public static bool WasNotBegun(RpcException exception) =>
        WasNeverSent(exception)
        || NotBegun.Contains(exception.Status.Detail, StringComparer.Ordinal)
        || IsStaleToken(exception)
        || IsNotPrimary(exception.Status.Detail);

    /// <summary>The call was refused for the cluster's role, and had no effect. Another endpoint may be of the primary.</summary>
    public static bool IsNotPrimary(string detail) => NotPrimary.Any(text => detail.StartsWith(text, StringComparison.Ordinal));

    /// <summary>An answer is missing, rather than a refusal given. etcd refuses an unsafe membership change with the code Unavailable.</summary>
    public static bool HasNoAnswer(RpcException exception) =>
        exception.StatusCode == StatusCode.Unknown
            ? exception.Status.Detail is "context deadline exceeded" or "context canceled" or "Exception was thrown by handler."
            : exception.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.Internal
                && exception.Status.Detail != "etcdserver: unhealthy cluster";

    /// <summary>The write took effect, and only its concern was missed.</summary>
    public static bool IsCommitted(RpcException exception) => exception.Trailers.GetValue(MetadataNames.Reached) is not (null or "none" or "refused");

    /// <summary>The last attempt found that its lease does not exist, whatever earlier attempts did.</summary>
    public static bool FoundNoLease(Exception exception) =>
        exception is VecheException { InnerException: RpcException { StatusCode: StatusCode.NotFound } };

    /// <summary>
    /// A refusal that speaks for this attempt alone: an earlier one under the same number that was not answered may have been done all the same. Permission is
    /// judged for each where it stands in the log; for lack of room it may have been turned away before it was anybody's turn; and a session
    /// that is gone can tell nothing.
    /// </summary>
    public static bool SaysNothingOfEarlierAttempts(RpcException exception) =>
        exception.StatusCode == StatusCode.ResourceExhausted
        || IsAccessDenied(exception.StatusCode, exception.Status.Detail)
        || (exception.StatusCode == StatusCode.FailedPrecondition && Forgotten.Any(text => exception.Status.Detail.StartsWith(text, StringComparison.Ordinal)));

    /// <summary>The caller lacks permission, a user name or the right password.</summary>
    public static bool IsAccessDenied(StatusCode code, string text) =>
        code is StatusCode.PermissionDenied or StatusCode.Unauthenticated
        || text is "etcdserver: user name is empty" or "etcdserver: authentication failed, invalid user ID or password";

    /// <summary>etcd's Maintenance service passes the errors of its auth store on untranslated, with the prefix "auth:".</summary>
    public static bool IsStaleToken(RpcException exception) =>
        exception.Status.Detail is "etcdserver: invalid auth token" or "etcdserver: revision of auth store is old"
            or "auth: invalid auth token" or "auth: revision in header is old";

    public static bool LacksToken(RpcException exception) => exception.Status.Detail is "etcdserver: user name is empty" or "auth: user name is empty";
}
