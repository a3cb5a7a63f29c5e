using System.Net;
using System.Net.Sockets;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>
/// Connects to the first address of a host that answers (Happy Eyeballs, RFC 8305). The framework tries one address at a time, so one that drops
/// packets takes the caller's whole timeout.
/// </summary>
internal static class TcpDialer
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>How long silent addresses get after another has refused: the host is probably there, and its member down. Enough for one lost SYN.</summary>
    private static readonly TimeSpan WaitAfterRefusal = TimeSpan.FromMilliseconds(1500);

    /// <summary>The system's resolver. Tests add names of their own.</summary>
    public static Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; set; } = Dns.GetHostAddressesAsync;

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static async ValueTask<Stream> ConnectHttpAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        try
        {
            return new NetworkStream(await ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false), ownsSocket: true);
        }
        catch (OperationCanceledException)
        {
            // The handler's ConnectTimeout has passed. With the handler's token in the exception, gRPC would report Cancelled instead of Unavailable.
            throw new OperationCanceledException("The connection timed out", new SocketException((int)SocketError.TimedOut));
        }
    }

    /// <summary>Connects to a name, an address or a socket file.</summary>
    /// <exception cref="SocketException">The name has no address, or every attempt failed.</exception>
    public static async Task<Socket> ConnectAsync(EndPoint target, CancellationToken cancellationToken)
    {
        if (target is not DnsEndPoint name)
        {
            return await AttemptAsync(target, cancellationToken).ConfigureAwait(false);
        }

        if (IPAddress.TryParse(name.Host, out IPAddress? literal))
        {
            return await AttemptAsync(new IPEndPoint(literal, name.Port), cancellationToken).ConfigureAwait(false);
        }

        // The system's lookup cannot be cancelled once it runs.
        IPAddress[] addresses = await Resolve(name.Host, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await RaceAsync(new Queue<IPAddress>(Interleave(addresses)), name.Port, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The resolver's order, with IPv6 and IPv4 taking turns: a family that is broken as a whole then costs one delay.</summary>
    internal static IEnumerable<IPAddress> Interleave(IEnumerable<IPAddress> addresses) => addresses
        .Distinct()
        .GroupBy(static address => address.AddressFamily)
        .SelectMany(static family => family.Select(static (address, turn) => (Address: address, Turn: turn)))
        .OrderBy(static entry => entry.Turn)
        .Select(static entry => entry.Address);

    private static async Task<Socket> RaceAsync(Queue<IPAddress> untried, int port, CancellationToken cancellationToken)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<Socket>> attempts = [];
        SocketException? failure = null;
        try
        {
            while (untried.Count + attempts.Count > 0)
            {
                if (untried.TryDequeue(out IPAddress? address))
                {
                    attempts.Add(AttemptAsync(new IPEndPoint(address, port), race.Token));
                }

                TimeSpan lastWait = failure?.SocketErrorCode == SocketError.ConnectionRefused ? WaitAfterRefusal : Timeout.InfiniteTimeSpan;
                Task delay = Task.Delay(untried.Count > 0 ? AttemptDelay : lastWait, TimeProvider.System, race.Token);
                Task first = await Task.WhenAny(attempts.Append(delay)).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                if (first == delay && untried.Count == 0)
                {
                    break;
                }

                if (first is not Task<Socket> ended)
                {
                    continue;
                }

                attempts.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (SocketException exception)
                {
                    // A refusal comes from the host itself, so it says more than a missing route in the other family.
                    failure = failure?.SocketErrorCode == SocketError.ConnectionRefused ? failure : exception;
                }
            }

            throw failure ?? new SocketException((int)SocketError.NoData);
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
            await CloseAsync(attempts).ConfigureAwait(false);
        }
    }

    private static async Task CloseAsync(List<Task<Socket>> losers)
    {
        foreach (Task<Socket> loser in losers)
        {
            await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (loser.IsCompletedSuccessfully)
            {
                (await loser.ConfigureAwait(false)).Dispose();
            }
        }
    }

    private static async Task<Socket> AttemptAsync(EndPoint target, CancellationToken cancellationToken)
    {
        if (target.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6)
        {
            throw new SocketException((int)SocketError.AddressFamilyNotSupported);
        }

        Socket socket = target is UnixDomainSocketEndPoint
            ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
            : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(target, cancellationToken).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
