using Google.Protobuf;
using Veche.Api;

namespace Veche.Cli.Rollbacks;

/// <summary>A key whose last change in a copy the cluster lacks, or may lack.</summary>
/// <param name="Key">The key.</param>
/// <param name="Last">What the copy has; null when it has deleted the key.</param>
/// <param name="IsLost">False when a compaction hides whether the cluster had that change.</param>
/// <param name="ModRevision">The key's in the cluster, 0 for none, if it is known not to have changed there since the fork.</param>
internal sealed record MissingWrite(ByteString Key, KeyValue? Last, bool IsLost, long? ModRevision);

/// <summary>One side of a comparison, at a fixed revision. A read returns null when its revision is compacted.</summary>
internal sealed record KeyHistory(long Revision, Func<RangeRequest, Task<RangeResponse?>> ReadAsync);

/// <summary>Finds the writes of a copy that a cluster lacks, by content: cluster ids, terms and revisions may all be equal after a fork.</summary>
/// <param name="copy">The side that was given up.</param>
/// <param name="cluster">The side that serves.</param>
/// <param name="forkRevision">The last revision that both have, if it is known. It counts only where the history is compacted.</param>
internal sealed class CopyComparison(KeyHistory copy, KeyHistory cluster, long? forkRevision)
{
    private const int PageKeys = 50;

    /// <summary>Passes them on in the order of keys, and null for each key that needs nothing.</summary>
    /// <exception cref="IOException">The cluster was compacted meanwhile.</exception>
    public async Task RunAsync(Action<MissingWrite?> compared)
    {
        await using IAsyncEnumerator<KeyValue> own = ListAsync(copy).GetAsyncEnumerator();
        await using IAsyncEnumerator<KeyValue> theirs = ListAsync(cluster).GetAsyncEnumerator();
        KeyValue? kept = await NextAsync(own).ConfigureAwait(false);
        KeyValue? live = await NextAsync(theirs).ConfigureAwait(false);
        while (kept is not null || live is not null)
        {
            int order = (kept, live) switch
            {
                (null, _) => 1,
                (_, null) => -1,
                _ => kept.Key.Span.SequenceCompareTo(live.Key.Span),
            };
            compared(await (order > 0 ? OfAbsentAsync(live!) : OfPresentAsync(kept!, order == 0 ? live : null)).ConfigureAwait(false));
            kept = order <= 0 ? await NextAsync(own).ConfigureAwait(false) : kept;
            live = order >= 0 ? await NextAsync(theirs).ConfigureAwait(false) : live;
        }
    }

    /// <summary>The first revision up to the stated fork at which the cluster has a key that the copy never had so. The real fork lies before it.</summary>
    public async Task<long?> FindContradictionAsync()
    {
        long? first = null;
        await foreach (KeyValue live in ListAsync(cluster).ConfigureAwait(false))
        {
            if (live.ModRevision <= (first ?? forkRevision) && await HadAsync(copy, live).ConfigureAwait(false) == false)
            {
                first = live.ModRevision;
            }
        }

        return first;
    }

    private static async ValueTask<KeyValue?> NextAsync(IAsyncEnumerator<KeyValue> keys) =>
        await keys.MoveNextAsync().ConfigureAwait(false) ? keys.Current : null;

    private static async IAsyncEnumerable<KeyValue> ListAsync(KeyHistory side)
    {
        var request = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), Revision = side.Revision, Limit = PageKeys };
        while (true)
        {
            RangeResponse page = await side.ReadAsync(request).ConfigureAwait(false)
                ?? throw new IOException("the cluster was compacted during the comparison. Try again");
            foreach (KeyValue kv in page.Kvs)
            {
                yield return kv;
            }

            if (!page.More)
            {
                yield break;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
        }
    }

    /// <summary>Either the copy has deleted it, or the cluster has written it since.</summary>
    private async Task<MissingWrite?> OfAbsentAsync(KeyValue live) => await HadAsync(copy, live).ConfigureAwait(false) switch
    {
        true => new MissingWrite(live.Key, null, IsLost: true, live.ModRevision),
        false => null,
        null => new MissingWrite(live.Key, null, IsLost: false, null),
    };

    private async Task<MissingWrite?> OfPresentAsync(KeyValue kept, KeyValue? live)
    {
        if (kept.Value == live?.Value)
        {
            return null;
        }

        if (live is not null && await HadAsync(copy, live).ConfigureAwait(false) == true)
        {
            return new MissingWrite(kept.Key, kept, IsLost: true, live.ModRevision);
        }

        bool? had = await HadAsync(cluster, kept).ConfigureAwait(false);
        if (had == true)
        {
            return null;
        }

        bool isNew = live is null && await HadAsync(cluster, kept.Key, kept.CreateRevision, static _ => true).ConfigureAwait(false) == false;
        return new MissingWrite(kept.Key, kept, IsLost: had == false, isNew ? 0 : null);
    }

    private Task<bool?> HadAsync(KeyHistory side, KeyValue version) => HadAsync(side, version.Key, version.ModRevision, version.Equals);

    /// <summary>Whether a side had such a key at a revision; null when it cannot tell any more.</summary>
    private async Task<bool?> HadAsync(KeyHistory side, ByteString key, long revision, Func<KeyValue, bool> matches)
    {
        if (revision > side.Revision)
        {
            return false;
        }

        if (await side.ReadAsync(new RangeRequest { Key = key, Revision = revision }).ConfigureAwait(false) is { } found)
        {
            return found.Kvs.Any(matches);
        }

        return forkRevision is { } fork ? revision <= fork : null;
    }
}
