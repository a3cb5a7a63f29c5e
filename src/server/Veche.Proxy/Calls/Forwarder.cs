using System.Collections.Frozen;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Veche.Proxy.Members;

namespace Veche.Proxy.Calls;

/// <summary>
/// Passes a call on to a member with everything around it: metadata, deadline, trailers, code and text of an error. So a method that the proxy has
/// never heard of works too. Messages are only looked into where a key in them has to be changed.
/// </summary>
internal sealed class Forwarder(MemberPool members, Translations translations, GrpcProxyOptions options)
{
    /// <summary>By this text etcd's client knows that it may retry a write.</summary>
    public const string NoConnection = "there is no connection available";

    private const string ContentType = "application/grpc";

    /// <summary>Read-only methods: when the connection is lost before the answer, another member may be asked.</summary>
    private static readonly FrozenSet<string> Harmless = new[]
    {
        "/etcdserverpb.KV/Range", "/etcdserverpb.KV/RangeStream", "/etcdserverpb.Lease/LeaseTimeToLive", "/etcdserverpb.Lease/LeaseLeases",
        "/etcdserverpb.Cluster/MemberList", "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Hash", "/etcdserverpb.Maintenance/HashKV",
        "/etcdserverpb.Auth/AuthStatus", "/etcdserverpb.Auth/UserGet", "/etcdserverpb.Auth/UserList", "/etcdserverpb.Auth/RoleGet",
        "/etcdserverpb.Auth/RoleList", "/v3electionpb.Election/Leader", "/v3electionpb.Election/Observe",
    }.ToFrozenSet();

    public static bool IsCall(HttpRequest request) =>
        HttpMethods.IsPost(request.Method) && request.ContentType?.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>No byte of the request has reached the member. .NET does not wrap the failure of a connection that is reset the moment it is made.</summary>
    public static bool WasNeverSent(Exception exception) =>
        exception is OperationCanceledException or SocketException { SocketErrorCode: SocketError.NotConnected }
            or HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError,
            };

    public async Task InvokeAsync(HttpContext context)
    {
        string path = context.Request.Path.Value!;
        using CancellationTokenSource deadline = CallDeadline.Of(context.Request);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, deadline.Token);
        await using RelayMemory.Claim claim = RelayMemory.OfProcess.Begin(context.Abort);
        try
        {
            if (!translations.MayPass(path))
            {
                throw new RpcException(new Status(StatusCode.Unimplemented, $"veche: the proxy cannot keep {path} within its --namespace"));
            }

            Translation? translation = translations.For(path);
            byte[] request = await claim.AwaitClientAsync(Frames.ReadAsync(
                context.Request.Body, options.MaxSendBytes, "trying to send message larger than max", context.RequestAborted, claim)).ConfigureAwait(false)
                ?? throw new RpcException(new Status(StatusCode.Internal, "veche: the call has no message"));
            request = translation?.Request(request) ?? request;
            claim.MayRefuse = Harmless.Contains(path);
            (MemberLink member, HttpResponseMessage response) = await AskAsync(context, path, request, translation is not null, ended.Token).ConfigureAwait(false);
            using (response)
            {
                if (Reply.SaysUnavailable(response))
                {
                    members.MoveOn(member, "it reports that it is unavailable");
                }

                await Reply.PassOnAsync(context, response, translation, options.MaxReceiveBytes, claim).ConfigureAwait(false);
            }
        }
        catch (RpcException exception)
        {
            Reply.Refuse(context, exception.Status);
        }
        catch (Exception exception) when (context.RequestAborted.IsCancellationRequested
            && exception is OperationCanceledException or IOException or HttpRequestException or SocketException)
        {
            // The client has given up, and the member has been told.
        }
        catch (Exception exception) when (deadline.IsCancellationRequested
            && exception is OperationCanceledException or IOException or HttpRequestException or SocketException)
        {
            Reply.Refuse(context, CallDeadline.Exceeded);
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException)
        {
            Reply.Refuse(context, new Status(StatusCode.Unavailable, $"veche: the member's response was truncated: {exception.Message}"));
        }
    }

    private async Task<(MemberLink Link, HttpResponseMessage Response)> AskAsync(
        HttpContext context, string path, byte[] message, bool isReadHere, CancellationToken ended)
    {
        for (int left = members.Count; ; left--)
        {
            MemberLink member = members.Current;
            using HttpRequestMessage request = Reply.RequestOf(context.Request, member.Address.Url, message, isReadHere);
            try
            {
                HttpResponseMessage response = await member.Http.SendAsync(request, ended).ConfigureAwait(false);
                member.HasFailed = false;
                return (member, response);
            }
            catch (Exception exception) when (!ended.IsCancellationRequested
                && exception is HttpRequestException or SocketException or OperationCanceledException)
            {
                members.MoveOn(member, exception.Message);
                bool wasNeverSent = WasNeverSent(exception);
                if (left > 1 && (wasNeverSent || Harmless.Contains(path)))
                {
                    continue;
                }

                throw new RpcException(new Status(StatusCode.Unavailable, wasNeverSent
                    ? NoConnection
                    : $"veche: the connection to the member was lost, and the outcome of the call is unknown: {exception.Message}"));
            }
        }
    }
}
