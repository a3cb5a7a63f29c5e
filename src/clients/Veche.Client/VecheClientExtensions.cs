using System.Runtime.CompilerServices;

namespace Veche.Client;

/// <summary>Paging, observing elections and more, for any <see cref="IVecheClient"/>.</summary>
public static class VecheClientExtensions
{
    private const int DefaultPageSize = 500;

    /// <summary>Reads a range of any size page by page. All pages are read at the revision of the first, so the result is a consistent snapshot.</summary>
    /// <param name="client">The client.</param>
    /// <param name="range">The keys.</param>
    /// <param name="options">As for a single read, but sorted by key and without <see cref="RangeOptions.CountOnly"/>. The limit covers all pages.</param>
    /// <param name="pageSize">Keys per request. Default 500; at least 1.</param>
    /// <param name="settings">Settings of each request; null for the client's defaults.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="VecheRefusedException">With the code <c>OutOfRange</c>: the revision was compacted before the last page was read.</exception>
    public static async IAsyncEnumerable<Item> EnumerateAsync(
        this IVecheClient client,
        KeyRange range,
        RangeOptions? options = null,
        int pageSize = DefaultPageSize,
        CallSettings? settings = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (RangeResult page in client.EnumeratePagesAsync(range, options, pageSize, settings, cancellationToken).ConfigureAwait(false))
        {
            foreach (Item item in page.Items)
            {
                yield return item;
            }
        }
    }

    /// <summary>
    /// As <see cref="EnumerateAsync"/>, in pages; there is at least one. Each page's <see cref="ReplyInfo.Revision"/> is the revision that was read, so a
    /// watch from the next revision misses nothing.
    /// </summary>
    /// <inheritdoc cref="EnumerateAsync" path="/*[not(self::summary)]"/>
    public static async IAsyncEnumerable<RangeResult> EnumeratePagesAsync(
        this IVecheClient client,
        KeyRange range,
        RangeOptions? options = null,
        int pageSize = DefaultPageSize,
        CallSettings? settings = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfLessThan(pageSize, 1);
        options ??= new RangeOptions();
        if (options.SortBy != SortField.Key || options.CountOnly)
        {
            throw new ArgumentException($"Paging needs key order. To count or to sort by another field, use {nameof(client.RangeAsync)}.", nameof(options));
        }

        long left = options.Limit > 0 ? options.Limit : long.MaxValue;
        while (true)
        {
            RangeResult page = await client.RangeAsync(range, options with { Limit = Math.Min(pageSize, left) }, settings, cancellationToken)
                .ConfigureAwait(false);
            options = options.Revision > 0 ? options : options with { Revision = page.Info.Revision };
            yield return page with { Info = page.Info with { Revision = options.Revision } };
            left -= page.Items.Count;
            if (!page.More || left == 0)
            {
                yield break;
            }

            Bytes last = page.Items[^1].Key;
            range = options.Descending ? range with { End = last } : range with { Start = (byte[])[.. last.Memory.Span, 0] };
        }
    }

    /// <summary>Deletes keys atomically and returns them in <see cref="DeleteResult.Previous"/>. Fails as <see cref="VecheClient.PutAsync"/> does.</summary>
    public static async Task<DeleteResult> GetAndDeleteAsync(
        this IVecheClient client, KeyRange range, CallSettings? settings = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        Transaction delete = new Transaction().Then(Operation.Delete(range).WithPrevious());
        return (await client.CommitAsync(delete, settings, cancellationToken).ConfigureAwait(false)).Results[0].Delete!;
    }

    /// <summary>
    /// Yields the current leader of an election, and again whenever the leader or its value changes; null while there is none. After a lost connection it
    /// continues with the leader at that time.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The election's name; not empty.</param>
    /// <param name="cancellationToken">Ends the observation.</param>
    public static IAsyncEnumerable<Item?> ObserveElectionAsync(this IVecheClient client, string name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Contenders.ObserveFirstAsync(client, name, cancellationToken);
    }
}
