using Grpc.Core;
using Veche.Api;
using Veche.Checking.Watching;

namespace Veche.Cli.Drills;

/// <summary>An event as a watch delivered it. A deletion has no item.</summary>
internal sealed record Change(long Revision, string Key, Item? Item, Item? Previous = null);

/// <summary>A response and when it arrived. Without events it is a progress notification.</summary>
internal sealed record Delivery(long TimeNs, long Revision, Change[] Changes);

/// <summary>All that one member has delivered of the changes below the drill's prefix.</summary>
internal sealed record Watched(int Member, long FromRevision, IReadOnlyList<Delivery> Deliveries, bool IsCompacted = false)
{
    public IEnumerable<Change> Changes => Deliveries.SelectMany(static delivery => delivery.Changes);

    /// <summary>The member claims to have delivered everything up to this revision.</summary>
    public long Through => Changes.Select(static change => change.Revision).Append(FromRevision - 1).Max();

    public WatchRecord ToRecord(string member, string prefix) => new()
    {
        Name = $"at {member}{(IsCompacted ? " (ended by a compaction)" : null)}",
        Key = prefix,
        RangeEnd = DrillSettings.EndOf(prefix),
        StartRevision = FromRevision,
        Responses = [.. Deliveries.Select(static delivery => new WatchedResponse(delivery.Revision, [.. delivery.Changes.Select(static change =>
            new WatchedEvent(change.Revision, change.Key, change.Item?.Value, IsCreate: change.Item?.Created == change.Revision))]))],
    };
}

/// <summary>Records a watch as its member sends it; the .NET client would hide repeated events. It resumes at that member and at no other.</summary>
internal sealed class RecordingWatcher(RecordingClient client, string prefix, long fromRevision, Recording recording)
{
    private readonly List<Delivery> _deliveries = [];
    private long _seen;
    private volatile bool _isCompacted;

    public Target Member => client.Member;

    public long Seen => Volatile.Read(ref _seen);

    /// <summary>True also when it never will, because of a compaction.</summary>
    public bool HasReached(long revision) => _isCompacted || Seen >= revision;

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && !_isCompacted)
        {
            _isCompacted =
                await client.TryAsync((member, headers) => ReadAsync(member, headers, stop), ("hasleader", "true")).ConfigureAwait(false) is not null;
            if (!_isCompacted && !stop.IsCancellationRequested)
            {
                client.RecordFailure("watch", prefix);
            }

            await Task.Delay(DrillLoad.PollInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        recording.Watches.Enqueue(new Watched(Member.Number, fromRevision, _deliveries, _isCompacted));
    }

    private static Change ChangeOf(Event told)
    {
        Item item = Item.Of(told.Kv ?? new KeyValue());
        return new Change(
            item.Modified, item.Key, told.Type == Event.Types.EventType.Put ? item : null, told.PrevKv is { } previous ? Item.Of(previous) : null);
    }

    /// <summary>Returns only when the revision to resume from is compacted.</summary>
    private async Task<WatchResponse> ReadAsync(CallInvoker member, Metadata headers, CancellationToken stop)
    {
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call = new Watch.WatchClient(member).Watch(headers, cancellationToken: stop);
        var create = new WatchCreateRequest
        {
            Key = RecordingClient.Bytes(prefix),
            RangeEnd = RecordingClient.Bytes(DrillSettings.EndOf(prefix)),
            StartRevision = Math.Max(fromRevision, _seen + 1),
            PrevKv = true,
        };

        // When the write fails, the read tells why.
        await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        long? id = null;
        await foreach (WatchResponse response in call.ResponseStream.ReadAllAsync(stop).ConfigureAwait(false))
        {
            if (response.Canceled)
            {
                return response.CompactRevision > 0 ? response : throw Ended(response.CancelReason);
            }

            // A client library drops the events of a watch that it does not know.
            id = response.Created ? response.WatchId : id;
            if ((response.Events.Count > 0 || !response.Created) && response.WatchId == id && _deliveries.Count < Recording.MaxCalls)
            {
                _deliveries.Add(new Delivery(Recording.NowNs, response.Header?.Revision ?? 0, [.. response.Events.Select(ChangeOf)]));
                Volatile.Write(ref _seen, _deliveries[^1].Changes is [.., var last] ? last.Revision : _seen);
            }
        }

        throw Ended("the member ended the watch");
    }

    private static RpcException Ended(string why) => new(new Grpc.Core.Status(StatusCode.Unavailable, why));
}
