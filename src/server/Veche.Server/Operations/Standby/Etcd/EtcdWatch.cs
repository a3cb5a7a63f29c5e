using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Standby.Etcd;

/// <summary>A watch of all keys at one member. It is read only on demand, so HTTP/2's flow control bounds its memory, and etcd keeps the rest.</summary>
internal sealed class EtcdWatch : IDisposable
{
    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call;
    private Task<bool>? _next;

    private EtcdWatch(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call, long after)
    {
        _call = call;
        Revisions = new RevisionBuffer(after);
    }

    public RevisionBuffer Revisions { get; }

    public static Task<EtcdWatch> OpenAsync(EtcdMember member, long after, bool isFragmented, CancellationToken cancellationToken) => member.CallAsync(
        async (invoker, options) =>
        {
            // The watch outlives this call's deadline. A member that is cut off ends it, because of "hasleader".
            var watch = new EtcdWatch(new Watch.WatchClient(invoker).Watch(new CallOptions([.. options.Headers!, new("hasleader", "true")])), after);
            try
            {
                var all = new WatchCreateRequest { Key = EtcdMember.FirstKey, RangeEnd = EtcdMember.FirstKey, StartRevision = after, Fragment = isFragmented };
                await watch._call.RequestStream.SendAsync(new WatchRequest { CreateRequest = all }, options.CancellationToken).ConfigureAwait(false);
                await watch.ReadAsync(Timeout.InfiniteTimeSpan, options.CancellationToken).ConfigureAwait(false);
                return watch;
            }
            catch
            {
                watch.Dispose();
                throw;
            }
        },
        cancellationToken);

    /// <summary>Adds the next response to <see cref="Revisions"/>. False when none has come in that time.</summary>
    /// <exception cref="RpcException">The watch has ended.</exception>
    public async ValueTask<bool> ReadAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        _next ??= _call.ResponseStream.MoveNext(CancellationToken.None);
        await ((Task)_next).WaitAsync(wait, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (!_next.IsCompleted)
        {
            return false;
        }

        WatchResponse response = await _next.ConfigureAwait(false)
            ? _call.ResponseStream.Current
            : throw new RpcException(new Status(StatusCode.Unavailable, "it has ended the watch"));
        _next = null;
        if (response is { Canceled: true, CompactRevision: 0 })
        {
            // etcd 3.4 calls an expired token a missing permission. A read, which comes first, tells the two apart.
            throw new RpcException(new Status(StatusCode.Unavailable, $"it has cancelled the watch: {response.CancelReason}"));
        }

        Revisions.Add(response);
        return true;
    }

    public void Dispose() => _call.Dispose();
}
