using Grpc.Core;
using Veche.Api;
using Veche.Checking.Watching;
using static Veche.Api.WatchCreateRequest.Types;

namespace Veche.Drills;

/// <summary>An event as a watch delivered it. A deletion has no item.</summary>
internal sealed record Change(long Revision, string Key, Item? Item, Item? Previous = null);

/// <summary>A response and when it arrived. Without events it is a progress notification.</summary>
internal sealed record Delivery(long TimeNs, long Revision, Change[] Changes);

/// <summary>What a watch asks for. One from now names no revision, and starts after that of the response which creates it.</summary>
internal sealed record WatchShape(KeyRange Keys, bool IsFromNow = false, bool WantsPrevious = true, FilterType? Filter = null)
{
    public override string ToString() => $"of {Keys}{(IsFromNow ? " from now" : null)}{(Filter is null ? null : $" with the filter {Filter}")}";
}

/// <summary>All that one member has delivered of the changes below the drill's prefix.</summary>
internal sealed record Watched(int Member, long FromRevision, IReadOnlyList<Delivery> Deliveries, bool IsCompacted = false)
{
    /// <summary>Null for a watch of all of them.</summary>
    public WatchShape? Shape { get; init; }

    public IEnumerable<Change> Changes => Deliveries.SelectMany(static delivery => delivery.Changes);

    /// <summary>The member claims to have delivered everything up to this revision.</summary>
    public long Through => Changes.Select(static change => change.Revision).Append(FromRevision - 1).Max();

    public WatchRecord ToRecord(string member, string prefix) => new()
    {
        Name = $"at {member}{(Shape is null ? null : $" {Shape}")}{(IsCompacted ? " (ended by a compaction)" : null)}",
        Key = Shape?.Keys.Key ?? prefix,
        RangeEnd = (Shape?.Keys ?? KeyRange.Below(prefix)).End is { Length: > 0 } end ? end : null,
        NoPut = Shape?.Filter == FilterType.Noput,
        NoDelete = Shape?.Filter == FilterType.Nodelete,
        StartRevision = FromRevision,
        Responses = [.. Deliveries.Select(static delivery => new WatchedResponse(delivery.Revision, [.. delivery.Changes.Select(static change =>
            new WatchedEvent(change.Revision, change.Key, change.Item?.Value, IsCreate: change.Item?.Created == change.Revision))]))],
    };
}

/// <summary>Records a watch as its member sends it; the .NET client would hide repeated events. It resumes at that member and at no other.</summary>
internal sealed class RecordingWatcher(RecordingClient client, WatchShape shape, long fromRevision)
{
    private readonly List<Delivery> _deliveries = [];
    private long _from = fromRevision;
    private long _seen;
    private volatile bool _isCreated;
    private volatile bool _isCompacted;

    public Target Member => client.Member;

    public WatchShape Shape => shape;

    public bool IsCreated => _isCreated || _isCompacted;

    public long Seen => Volatile.Read(ref _seen);

    /// <summary>True also when it never will, because of a compaction.</summary>
    public bool HasReached(long revision) => _isCompacted || Seen >= revision;

    public async Task<Watched> RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && !_isCompacted)
        {
            _isCompacted =
                await client.TryAsync((member, headers) => ReadAsync(member, headers, stop), ("hasleader", "true")).ConfigureAwait(false) is not null;
            if (!_isCompacted && !stop.IsCancellationRequested)
            {
                client.RecordFailure(Function.Watch, shape.Keys.Key);
            }

            await Task.Delay(DrillLoad.PollInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return new Watched(Member.Number, _from, _deliveries, _isCompacted);
    }

    private static Change ChangeOf(Event sent)
    {
        Item item = Item.Of(sent.Kv ?? new KeyValue());
        return new Change(
            item.Modified, item.Key, sent.Type == Event.Types.EventType.Put ? item : null, sent.PrevKv is { } previous ? Item.Of(previous) : null);
    }

    /// <summary>Returns only when the revision to resume from is compacted.</summary>
    private async Task<WatchResponse> ReadAsync(CallInvoker member, Metadata headers, CancellationToken stop)
    {
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call = new Watch.WatchClient(member).Watch(headers, cancellationToken: stop);
        var create = new WatchCreateRequest
        {
            Key = RecordingClient.Bytes(shape.Keys.Key),
            RangeEnd = RecordingClient.Bytes(shape.Keys.End),
            StartRevision = shape.IsFromNow && !_isCreated ? 0 : Math.Max(_from, _seen + 1),
            PrevKv = shape.WantsPrevious,
        };
        if (shape.Filter is { } filter)
        {
            create.Filters.Add(filter);
        }

        // When the write fails, the read tells why.
        await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        long? id = null;
        await foreach (WatchResponse response in call.ResponseStream.ReadAllAsync(stop).ConfigureAwait(false))
        {
            if (response.Canceled)
            {
                return response.CompactRevision > 0 ? response : throw Ended(response.CancelReason);
            }

            if (response.Created)
            {
                id = response.WatchId;
                _from = create.StartRevision == 0 ? Math.Max(_from, (response.Header?.Revision ?? 0) + 1) : _from;
                _isCreated = true;
            }

            // A client library drops the events of a watch that it does not know.
            if ((response.Events.Count > 0 || !response.Created) && response.WatchId == id && _deliveries.Count < Recording.MaxCalls)
            {
                Record(response);
            }
        }

        throw Ended("the member ended the watch");
    }

    private void Record(WatchResponse response)
    {
        Change[] changes = [.. response.Events.Select(ChangeOf)];

        // A proxy may pass the watch to a member that lags, whose present is earlier.
        if (shape.IsFromNow && Member.Kind == TargetKind.Route && _seen == 0 && changes is [var first, ..])
        {
            _from = Math.Min(_from, first.Revision);
        }

        _deliveries.Add(new Delivery(Recording.NowNs, response.Header?.Revision ?? 0, changes));
        Volatile.Write(ref _seen, changes is [.., var last] ? last.Revision : _seen);
    }

    private static RpcException Ended(string why) => new(new Grpc.Core.Status(StatusCode.Unavailable, why));
}
