using System.Net;
using System.Net.Sockets;
using System.Text;
using Veche.Hosting;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Cutover;

/// <summary>The members of one cluster. All calls go to one of them, at first the first, until it fails.</summary>
internal sealed class Upstream : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>etcd closes a connection that pings more often than every 5 s.</summary>
    private static readonly TimeSpan PingTime = TimeSpan.FromSeconds(10);

    private readonly IReadOnlyList<MemberAddress> _members;
    private readonly CutoverLog _log;
    private readonly HttpMessageInvoker _anonymous;
    private readonly Dictionary<string, HttpMessageInvoker> _users;
    private int _current;
    private int _hasAnswered = 1;

    public Upstream(IReadOnlyList<MemberAddress> members, MemberTls tls, IReadOnlyDictionary<string, MemberTls> users, CutoverLog log, MemberClock clock)
        : this(
            members,
            NewInvoker(tls, members[0], clock),
            users.ToDictionary(static user => user.Key, user => NewInvoker(user.Value, members[0], clock)),
            log)
    {
    }

    /// <summary>Takes ownership of the invokers. Tests pass their own, to decide when a member answers.</summary>
    public Upstream(IReadOnlyList<MemberAddress> members, HttpMessageInvoker anonymous, Dictionary<string, HttpMessageInvoker> users, CutoverLog log)
    {
        _members = members;
        _log = log;
        _anonymous = anonymous;
        _users = users;
    }

    public void Prefer(int member) => Volatile.Write(ref _current, member);

    /// <summary>Sends a request; to further members only while it has reached none.</summary>
    /// <param name="request">Makes the request for a member.</param>
    /// <param name="user">The common name of the client's certificate, if it counts.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="UpstreamException">No member has answered.</exception>
    public async Task<HttpResponseMessage> SendAsync(Func<Uri, HttpRequestMessage> request, string? user, CancellationToken cancellationToken)
    {
        HttpMessageInvoker http = user is null ? _anonymous : _users.GetValueOrDefault(user, _anonymous);
        int first = Volatile.Read(ref _current);
        for (int tried = 1; ; tried++)
        {
            int member = (first + tried - 1) % _members.Count;
            try
            {
                HttpResponseMessage response = await http.SendAsync(request(_members[member].Url), cancellationToken).ConfigureAwait(false);
                if (Reply.SaysUnavailable(response) || response.StatusCode == HttpStatusCode.ServiceUnavailable)
                {
                    MoveOn(member, "it reports that it is unavailable");
                }
                else if (Reply.SaysNoSpace(response))
                {
                    // The call is not sent again: etcd may apply the write that it answers with this error.
                    MoveOn(member, "it has no space");
                }
                else
                {
                    Volatile.Write(ref _hasAnswered, 1);
                }

                return response;
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested
                && exception is HttpRequestException or SocketException or OperationCanceledException)
            {
                string reason = exception.GetBaseException().Message;
                MoveOn(member, reason);
                if (!Forwarder.WasNeverSent(exception))
                {
                    throw new UpstreamException($"veche: the connection to the member was lost, and the outcome of the call is unknown: {reason}");
                }

                if (tried == _members.Count)
                {
                    throw new UpstreamException(Forwarder.NoConnection);
                }
            }
        }
    }

    public void Dispose()
    {
        foreach (HttpMessageInvoker http in _users.Values.Append(_anonymous))
        {
            http.Dispose();
        }
    }

    private static HttpMessageInvoker NewInvoker(MemberTls tls, MemberAddress any, MemberClock clock) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        ConnectTimeout = clock.InRealTime(ConnectTimeout),

        // No member is at a socket file, so the request alone decides where to connect.
        ConnectCallback = (context, cancellationToken) => tls.ConnectAsync(any, context, cancellationToken),
        EnableMultipleHttp2Connections = true,
        InitialHttp2StreamWindowSize = Calls.RelayMemory.WindowBytes,
        KeepAlivePingDelay = PingTime,
        KeepAlivePingTimeout = clock.InRealTime(PingTime),
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        MaxResponseDrainSize = 0,
        RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        UseCookies = false,
        UseProxy = false,
    });

    private void MoveOn(int failed, string reason)
    {
        // One line for each outage, not for each call.
        if (Interlocked.CompareExchange(ref _current, (failed + 1) % _members.Count, failed) == failed && Interlocked.Exchange(ref _hasAnswered, 0) == 1)
        {
            _log.MovingOn(_members[failed].Text, reason);
        }
    }
}

/// <summary>The client is told that the cluster is unavailable, with this message.</summary>
internal sealed class UpstreamException(string message) : Exception(message);
