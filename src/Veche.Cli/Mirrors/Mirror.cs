using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Mirrors;

/// <summary>
/// Copies keys to another cluster: first as they are at one revision, then change by change, all of one revision in one transaction where there is
/// room. It is alone in writing there, so what is not known to have been written is written again.
/// </summary>
/// <param name="source">Where keys come from.</param>
/// <param name="target">Where they go.</param>
/// <param name="from">Prefix of the keys.</param>
/// <param name="to">What stands in its place at the target.</param>
/// <param name="mostOperations">In one transaction.</param>
/// <param name="note">Is told of trouble that passes.</param>
internal sealed class Mirror(VecheClient source, VecheClient target, byte[] from, byte[] to, int mostOperations, Action<string> note)
{
    private const int Page = 1000;
    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromMilliseconds(500);

    /// <summary>Changes that were made at the target.</summary>
    public long Changes { get; private set; }

    /// <summary>The source's revision that the target shows.</summary>
    public long Revision { get; private set; }

    /// <summary>Copies what there is.</summary>
    /// <param name="revision">As of which revision; 0 for now.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The revision that was copied.</returns>
    public async Task<long> CopyAsync(long revision, CancellationToken cancellationToken)
    {
        KeyRange range = KeyRange.Prefix(from);
        while (true)
        {
            RangeResult page = await source.RangeAsync(
                range, new RangeOptions { Limit = Page, Revision = revision }, cancellationToken: cancellationToken).ConfigureAwait(false);
            revision = revision > 0 ? revision : page.Info.Revision;
            await WriteAsync([.. page.Items.Select(Put)], cancellationToken).ConfigureAwait(false);
            if (!page.More)
            {
                Revision = revision;
                return revision;
            }

            // The least key after the last one is that one and a zero byte.
            range = range with { Start = (byte[])[.. page.Items[^1].Key.Memory.Span, 0] };
        }
    }

    /// <summary>Goes on with every change after a revision, until it is cancelled.</summary>
    public async Task FollowAsync(long revision, CancellationToken cancellationToken)
    {
        await foreach (WatchBatch batch in source.WatchAsync(
            KeyRange.Prefix(from), new WatchOptions { FromRevision = revision + 1, RereadWhenCompacted = true }, cancellationToken).ConfigureAwait(false))
        {
            if (batch.IsHistoryChanged)
            {
                // The destination may be the only copy of what the source has lost.
                throw new CommandFailedException(
                    ExitCode.Refused,
                    $"the source was restored or replaced, and is at revision {Texts.Number(batch.Revision)}. The destination is left as of the old source's "
                    + $"revision {Texts.Number(Revision)}. To mirror the new source, delete the keys at the destination and run this again");
            }

            if (batch.IsReread)
            {
                await RemoveOthersAsync(batch, cancellationToken).ConfigureAwait(false);
            }

            foreach (IGrouping<long, Change> changes in batch.Changes.GroupBy(static change => change.Item.ModRevision))
            {
                await WriteAsync(
                    [.. changes.Select(change => change.IsDeletion ? Operation.Delete(KeyRange.Of(Renamed(change.Item.Key))) : Put(change.Item))],
                    cancellationToken).ConfigureAwait(false);
            }

            Revision = batch.Revision;
        }
    }

    /// <summary>Deletions were missed with the rest: what the source no longer has goes.</summary>
    private async Task RemoveOthersAsync(WatchBatch batch, CancellationToken cancellationToken)
    {
        HashSet<Bytes> wanted = [.. batch.Changes.Select(change => Renamed(change.Item.Key))];
        RangeResult there = await target.RangeAsync(
            KeyRange.Prefix(to), new RangeOptions { KeysOnly = true }, cancellationToken: cancellationToken).ConfigureAwait(false);
        await WriteAsync(
            [.. there.Items.Where(item => !wanted.Contains(item.Key)).Select(static item => Operation.Delete(KeyRange.Of(item.Key)))],
            cancellationToken).ConfigureAwait(false);
    }

    private async Task WriteAsync(IReadOnlyList<Operation> operations, CancellationToken cancellationToken)
    {
        foreach (Operation[] some in operations.Chunk(mostOperations))
        {
            while (!await TryWriteAsync(some, cancellationToken).ConfigureAwait(false))
            {
                await Task.Delay(BetweenAttempts, cancellationToken).ConfigureAwait(false);
            }

            Changes += some.Length;
        }
    }

    private async Task<bool> TryWriteAsync(Operation[] operations, CancellationToken cancellationToken)
    {
        try
        {
            await target.CommitAsync(new Transaction().Then(operations), cancellationToken: cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (VecheException exception) when (exception is VecheOutcomeUnknownException or VecheUnavailableException)
        {
            note($"veche: the destination does not answer; retrying: {exception.Message}");
            return false;
        }
    }

    private Operation Put(Item item) => Operation.Put(Renamed(item.Key), item.Value);

    private Bytes Renamed(Bytes key) => (byte[])[.. to, .. key.Memory.Span[from.Length..]];
}
