using System.Diagnostics;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Keys;
using Veche.Remote;

namespace Veche.Cli.Past;

/// <summary>Reads a part of the history through a watch, which etcd serves too. A progress notification tells that it has all.</summary>
internal sealed class ChangeFeed(Connection connection, KeyRange keys, bool wantsPrevious)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProgressLimit = TimeSpan.FromSeconds(2);

    /// <summary>A member says nothing while it searches a long history.</summary>
    private static readonly TimeSpan SearchLimit = TimeSpan.FromMinutes(2);

    /// <summary>Where progress is not to be trusted, all keys are watched: then the last revision has an event.</summary>
    public bool WatchesAllKeys { get; init; }

    /// <summary>Older versions of etcd may report progress before they have sent the events, and etcd's gRPC proxy reports none.</summary>
    public static async Task<bool> ReportsProgressAsync(Connection connection, KeyRange keys, CancellationToken cancellationToken) =>
        !await IsOldEtcdAsync(connection, cancellationToken).ConfigureAwait(false)
        && await AnswersProgressAsync(connection, keys, cancellationToken).ConfigureAwait(false);

    /// <returns>0; or the revision of a compaction that has taken some of the events.</returns>
    public async Task<long> ReadAsync(long from, long through, Action<Event> take, CancellationToken cancellationToken)
    {
        KeyRange watched = WatchesAllKeys ? KeyRange.All : keys;
        (CallInvoker member, CallOptions options) = await connection.StreamAsync(cancellationToken).ConfigureAwait(false);
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call = new Watch.WatchClient(member).Watch(options);
        var create = new WatchCreateRequest { Key = watched.Key, RangeEnd = watched.End, StartRevision = from, PrevKv = wantsPrevious, Fragment = true };
        try
        {
            await call.RequestStream.SendAsync(new WatchRequest { CreateRequest = create }, cancellationToken).ConfigureAwait(false);

            // Revision 1 has no events.
            for (long complete = Math.Max(1, from - 1); complete < through;)
            {
                WatchResponse response = await NextAsync(call, cancellationToken).ConfigureAwait(false);
                if (response.Canceled || response.CompactRevision > 0)
                {
                    return response.CompactRevision > 0
                        ? response.CompactRevision
                        : throw new RpcException(new(StatusCode.Aborted, response.CancelReason.Split(" desc = ")[^1]));
                }

                foreach (Event change in response.Events.Where(change => change.Kv.ModRevision <= through && keys.Contains(change.Kv.Key)))
                {
                    take(change);
                }

                complete = response.Events.Count > 0 ? response.Events[^1].Kv.ModRevision - (response.Fragment ? 1 : 0)
                    : response.Created ? complete
                    : response.Header.Revision;
            }

            return 0;
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Advice.Of(exception, Need.Read(watched.Key, watched.End), connection.Endpoint, connection.Settings.User);
        }
    }

    private static async Task<bool> IsOldEtcdAsync(Connection connection, CancellationToken cancellationToken)
    {
        try
        {
            StatusResponse status = await connection.ReadAsync(
                static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new(), options), Need.Root, cancellationToken)
                .ConfigureAwait(false);
            return Version.TryParse(status.Version.Split('-')[0], out Version? found) && found < (found.Minor == 4 ? new Version(3, 4, 31) : new(3, 5, 13));
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.NotAllowed)
        {
            // The old versions tell every user.
            return false;
        }
    }

    /// <summary>Asks once, on a watch that has nothing to catch up with.</summary>
    private static async Task<bool> AnswersProgressAsync(Connection connection, KeyRange keys, CancellationToken cancellationToken)
    {
        (CallInvoker member, CallOptions options) = await connection.StreamAsync(cancellationToken).ConfigureAwait(false);
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call =
            new Watch.WatchClient(member).Watch(options.WithDeadline(DateTime.UtcNow + ProgressLimit));
        try
        {
            var create = new WatchCreateRequest
            {
                Key = keys.Key,
                Filters = { WatchCreateRequest.Types.FilterType.Noput, WatchCreateRequest.Types.FilterType.Nodelete },
            };
            await call.RequestStream.SendAsync(new WatchRequest { CreateRequest = create }, cancellationToken).ConfigureAwait(false);
            await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false);
            await call.RequestStream.SendAsync(new WatchRequest { ProgressRequest = new() }, cancellationToken).ConfigureAwait(false);
            return await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false) && !call.ResponseStream.Current.Canceled;
        }
        catch (RpcException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    private async Task<WatchResponse> NextAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call, CancellationToken cancellationToken)
    {
        long begunAt = Stopwatch.GetTimestamp();
        Task<bool> next = call.ResponseStream.MoveNext(cancellationToken);
        while (await Task.WhenAny(next, Task.Delay(ProgressInterval, TimeProvider.System, CancellationToken.None)).ConfigureAwait(false) != next)
        {
            if (Stopwatch.GetElapsedTime(begunAt) > SearchLimit + connection.Settings.Timeout)
            {
                throw new CommandFailedException(ExitCode.Unreachable, $"{connection.Endpoint} has stopped sending the history. Ask a member, or raise --timeout");
            }

            if (!WatchesAllKeys)
            {
                // A member ignores it until the watch has caught up.
                await call.RequestStream.SendAsync(new WatchRequest { ProgressRequest = new() }, cancellationToken).ConfigureAwait(false);
            }
        }

        return await next.ConfigureAwait(false) ? call.ResponseStream.Current : throw new RpcException(new(StatusCode.Unavailable, "the watch ended early"));
    }
}
