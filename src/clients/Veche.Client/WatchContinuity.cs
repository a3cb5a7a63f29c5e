using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>
/// Checks that a resumed watch continues the history it has seen. A server accepts any start revision, also one in the future, so after a restore or
/// a forced cluster a watch would skip changes without an error.
/// </summary>
internal sealed class WatchContinuity
{
    private ulong _clusterId;
    private long _revision;
    private Event? _lastEvent;
    private KeyValue? _initial;

    /// <summary>Notes a response that the watch has accepted.</summary>
    public void Saw(WatchResponse response)
    {
        // etcd's proxy leaves the id out of some responses.
        _clusterId = response.Header?.ClusterId is > 0 and ulong id ? id : _clusterId;
        _revision = Math.Max(_revision, response.Header?.Revision ?? 0);
        _lastEvent = response.Events.Count > 0 ? response.Events[^1] : _lastEvent;
    }

    /// <summary>Forgets the old history, because the caller has read the keys again as of a revision.</summary>
    public void Reset(long revision) => (_clusterId, _revision, _lastEvent, _initial) = (0, revision, null, null);

    /// <summary>For a watch of one key: remembers the key as it is at the start, for <see cref="IsUnchanged"/>.</summary>
    public async Task ReadInitialAsync(ByteString key, CallInvoker member, CallOptions call) =>
        _initial = (await ReadAsync(new KV.KVClient(member), new RangeRequest { Key = key }, call).ConfigureAwait(false)).Kvs.FirstOrDefault();

    /// <summary>For a watch of one key: true when the key is as the watch last knew it. Then a compaction has hidden no change.</summary>
    public bool IsUnchanged(Item now) => (_lastEvent?.Kv ?? _initial) is { } known && Item.Of(known) == now;

    /// <summary>Asks the member at which the watch has just been created again. A restore after that ends the new stream, so none goes unchecked.</summary>
    /// <param name="created">The first response of the new stream.</param>
    /// <param name="key">A key that the watch may read.</param>
    /// <param name="member">Where the stream goes.</param>
    /// <param name="call">For the reads, with a deadline.</param>
    /// <returns>What shows another history, and the cluster's revision; null when nothing does.</returns>
    /// <exception cref="RpcException">The member did not answer.</exception>
    public async Task<(string Reason, long Revision)?> FindBreakAsync(WatchResponse created, ByteString key, CallInvoker member, CallOptions call)
    {
        bool hasMoved = _clusterId != 0 && created.Header is { ClusterId: not 0 } header && header.ClusterId != _clusterId;
        if (hasMoved && !await SharesRevisionsAsync(member, call).ConfigureAwait(false))
        {
            return ($"the cluster id changed from {_clusterId:x} to {created.Header.ClusterId:x}", created.Header.Revision);
        }

        if (_revision == 0)
        {
            return null;
        }

        var kv = new KV.KVClient(member);
        var newest = new RangeRequest { Key = key, CountOnly = true };
        long now = (await ReadAsync(kv, newest, call).ConfigureAwait(false)).Header.Revision;
        if (hasMoved && newest.Serializable && now < _revision)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this standby has not reached the watch's revision"));
        }

        return now < _revision ? ($"the revision went back from {_revision} to {now}", now)
            : _lastEvent is { } last && !await IsInHistoryAsync(last, kv, call).ConfigureAwait(false)
                ? ($"the change at revision {last.Kv.ModRevision} is no longer in the cluster's history", now)
            : null;
    }

    /// <summary>Whether the member's cluster is a standby, a source or a successor of the one that the watch was at.</summary>
    private async Task<bool> SharesRevisionsAsync(CallInvoker member, CallOptions call)
    {
        try
        {
            StandbyState state = (await new Standby.StandbyClient(member).StatusAsync(new(), call).ConfigureAwait(false)).State;
            return state.Standbys.Append(state.Source).Any(other => other?.ClusterId == _clusterId && other.Divergence.Length == 0)
                || state.History.FirstOrDefault()?.Id == _clusterId;
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.Unimplemented)
        {
            return false;
        }
    }

    /// <summary>
    /// Linearizable, because a member that merely lags also has a lower revision. At a standby the request is made serializable: that member has caught up
    /// with its own cluster before it created the watch.
    /// </summary>
    private static async Task<RangeResponse> ReadAsync(KV.KVClient kv, RangeRequest request, CallOptions call)
    {
        Metadata others = [.. (call.Headers ?? []).Where(static entry => entry.Key is not (MetadataNames.ReadConcern or MetadataNames.After))];
        try
        {
            return await kv.RangeAsync(request, call.WithHeaders([.. others, new(MetadataNames.ReadConcern, ReadConcern.Linearizable.Text)]))
                .ConfigureAwait(false);
        }
        catch (RpcException exception) when (CallFailure.IsNotPrimary(exception.Status.Detail))
        {
            request.Serializable = true;
            return await kv.RangeAsync(request, call.WithHeaders(others)).ConfigureAwait(false);
        }
    }

    /// <summary>A restored cluster may have passed the old revision already. Then that revision holds another change.</summary>
    private static async Task<bool> IsInHistoryAsync(Event seen, KV.KVClient kv, CallOptions call)
    {
        try
        {
            RangeResponse then = await ReadAsync(kv, new RangeRequest { Key = seen.Kv.Key, Revision = seen.Kv.ModRevision }, call).ConfigureAwait(false);
            return seen.Type == Event.Types.EventType.Delete
                ? then.Kvs.Count == 0
                : then.Kvs is [{ } stored] && stored.ModRevision == seen.Kv.ModRevision && stored.Value == seen.Kv.Value;
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.OutOfRange)
        {
            // Compacted. If the watch has missed changes by that, the server tells it.
            return true;
        }
    }
}
