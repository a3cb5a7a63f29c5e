using Veche.Hosting;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>Removes erased data from this member's log and pages, and gives free space back.</summary>
internal sealed class Reclaimer(DatabaseMember member)
{
    /// <summary>Between passes, and for the other members to fetch the entries that a pass drops. One that is down for longer needs a snapshot.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan TidyPause = TimeSpan.FromMilliseconds(10);

    /// <summary>What the entries through this index have erased has left the files.</summary>
    private long _cleanIndex;
    private long _lastPassIndex;

    private ReplicaHost Host => member.Host;

    private PageStore Store => member.Store;

    /// <summary>A nearly full disk gets the space of the log back.</summary>
    private bool IsDue => Store.ErasedIndex > _cleanIndex || Store.IsWasteful || (!Host.HasRoom && Store.Applied.Index > _lastPassIndex);

    public async Task RunAsync(CancellationToken stopped)
    {
        while (member.End is null && !stopped.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(Interval, Host.Clock.Time, stopped).ConfigureAwait(false);
                await (member.Obstacle is null && IsDue ? PassAsync(stopped) : Task.CompletedTask).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is IOException or RefusedException or OperationCanceledException or ObjectDisposedException)
            {
                if (member.End is null && !stopped.IsCancellationRequested)
                {
                    member.Log.NotReclaimed(exception.Message);
                }
            }
        }
    }

    private async Task PassAsync(CancellationToken stopped)
    {
        long erased = Store.ErasedIndex;
        _lastPassIndex = Store.Applied.Index;
        long last = await Host.EndLogSegmentAsync(stopped).ConfigureAwait(false);
        await Task.Delay(Interval, Host.Clock.Time, stopped).ConfigureAwait(false);

        // A follower that takes longer than a pass to install a snapshot would otherwise need the next one at once.
        long drop = Host.Status.Followers.Where(follower => Host.IsConnected(follower.Id)).Select(static follower => follower.Match).Append(last).Min();

        // Each save frees the slots of the checkpoint before it. The last one makes the zeros durable.
        await Host.SaveAndDropAsync(drop, stopped).ConfigureAwait(false);
        await TidyAsync(Tidying.Move, drop, stopped).ConfigureAwait(false);
        bool isUnpinned = Store.OldestPinnedIndex >= erased;
        await TidyAsync(Tidying.Clear, drop, stopped).ConfigureAwait(false);
        _cleanIndex = isUnpinned && Host.Status.FirstIndex > last ? erased : _cleanIndex;
    }

    private async Task TidyAsync(Tidying kind, long dropThrough, CancellationToken stopped)
    {
        Store.BeginTidying(kind);
        Host.WakeTidying();
        while (Store.NeedsTidying && member.End is null)
        {
            await Pause.ForAsync(TidyPause, stopped).ConfigureAwait(false);
        }

        await Host.SaveAndDropAsync(dropThrough, stopped).ConfigureAwait(false);
    }
}
