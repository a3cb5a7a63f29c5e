using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Standby.Etcd;

/// <summary>Where etcd is, by a linearizable read.</summary>
internal readonly record struct EtcdPosition(ulong ClusterId, long Revision, long CompactRevision)
{
    /// <summary>
    /// etcd tells its compact revision only with a hash of everything. But it refuses to read below it: so the read asks for the last known one,
    /// and after a compaction a binary search finds the new one.
    /// </summary>
    /// <param name="read">A linearizable read at a revision, or at the newest for 0.</param>
    /// <param name="known">The compact revision that was found last; 0 for none.</param>
    public static async Task<EtcdPosition> ReadAsync(Func<long, Task<ResponseHeader>> read, long known)
    {
        // A compaction at revision 1 removes nothing, and does not show.
        long readable = Math.Max(known, 1);
        (ResponseHeader? header, bool isFuture) = await TryAsync(read, readable).ConfigureAwait(false);
        if (header is not null)
        {
            return new EtcdPosition(header.ClusterId, header.Revision, known);
        }

        if (isFuture)
        {
            // etcd has been restored, or replaced.
            return await ReadAsync(read, 0).ConfigureAwait(false);
        }

        long compacted = readable;
        header = await read(0).ConfigureAwait(false);
        for (readable = header.Revision; readable - compacted > 1;)
        {
            long middle = compacted + ((readable - compacted) / 2);
            (compacted, readable) = (await TryAsync(read, middle).ConfigureAwait(false)).Header is null ? (middle, readable) : (compacted, middle);
        }

        // A compaction during the search makes this too low, never too high; the next read finds the rest.
        return new EtcdPosition(header.ClusterId, header.Revision, readable);
    }

    private static async Task<(ResponseHeader? Header, bool IsFuture)> TryAsync(Func<long, Task<ResponseHeader>> read, long revision)
    {
        try
        {
            return (await read(revision).ConfigureAwait(false), false);
        }
        catch (SourceException exception) when (exception.InnerException is RpcException { StatusCode: StatusCode.OutOfRange } refusal)
        {
            return (null, refusal.Status.Detail.Contains("future", StringComparison.Ordinal));
        }
    }
}
