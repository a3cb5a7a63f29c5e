using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Store;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>Compares a standby with its source while both go on.</summary>
internal sealed class SourceComparison(MemberContext member, ISource source)
{
    /// <summary>A comparison fails when a compaction falls into it.</summary>
    private const int MaxComparisons = 10;

    /// <summary>A change of etcd's users arrives after up to 5 s and a download.</summary>
    private const long MaxInventoryLagMs = 10_000;
    private const int MaxDifferences = 10;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <exception cref="SourceException">The two cannot be compared now.</exception>
    public async Task<Comparison> RunAsync(CancellationToken cancellationToken)
    {
        Comparison comparison = await CompareHashesAsync(cancellationToken).ConfigureAwait(false);
        if (comparison.IsEqual())
        {
            comparison.Differences.AddRange((await CompareInventoriesAsync(cancellationToken).ConfigureAwait(false)).Take(MaxDifferences));
        }

        return comparison;
    }

    private async Task<Comparison> CompareHashesAsync(CancellationToken cancellationToken)
    {
        for (int tries = 1; ; tries++)
        {
            long revision = member.Store.CurrentRevision;
            long beganMs = member.Clock.NowMs;
            Task<(uint Hash, long Compacted)> hashing =
                Task.Run(() => (member.Store.HashHistory(revision, out _, out long compacted), compacted), cancellationToken);
            Task<(uint Hash, long CompactRevision)> asking = source.HashAsync(revision, cancellationToken);
            string problem = "the source is compacted at another revision than this cluster";
            try
            {
                await Task.WhenAll(hashing, asking).ConfigureAwait(false);
                ((uint own, long compacted), (uint theirs, long theirCompacted)) = (await hashing.ConfigureAwait(false), await asking.ConfigureAwait(false));
                if (compacted == Math.Max(0, theirCompacted))
                {
                    long ms = member.Clock.NowMs - beganMs;
                    return new Comparison { Revision = revision, CompactRevision = compacted, OwnHash = own, SourceHash = theirs, HashMs = ms };
                }
            }
            catch (Exception exception) when (exception is StoreException or SourceException)
            {
                problem = exception.Message.Contains("compacted", StringComparison.Ordinal) ? exception.Message : throw new SourceException(exception.Message);
            }

            if (tries == MaxComparisons)
            {
                throw new SourceException($"cannot compare the hashes: {member.Standby.Status().WhyNotFollowing() ?? problem}");
            }

            await Pause.ForAsync(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Leases and users have no revision at which to compare them. So one differs only if it does at every look.</summary>
    private async Task<string[]> CompareInventoriesAsync(CancellationToken cancellationToken)
    {
        FetchRequest Request() => new()
        {
            After = member.Store.CurrentRevision, MaxBytes = 4 << 20, WantsInventory = true, AuthRevision = PromotionChecks.NoAuthRevision,
            AcceptsDeletedRanges = true,
        };

        string[]? differences = null;
        for (long? deadlineMs = null; ; await Pause.ForAsync(PollInterval, cancellationToken).ConfigureAwait(false))
        {
            long askedMs = member.Clock.NowMs;
            SourceReport theirs = await source.FetchAsync(Request(), cancellationToken).ConfigureAwait(false);
            if (theirs is { HasInventory: true, Users: not null } && member.Store.Report(Request()) is { HasInventory: true } own)
            {
                IEnumerable<string> now = PromotionChecks.Differences(own, theirs);
                differences = [.. differences?.Intersect(now) ?? now];
            }

            // The leader's download takes as long as the first one here.
            deadlineMs ??= member.Clock.NowMs + MaxInventoryLagMs + (member.Clock.NowMs - askedMs);
            if (differences is [] || member.Clock.NowMs > deadlineMs)
            {
                return differences
                    ?? throw new SourceException(
                        $"cannot compare leases and users: {member.Standby.Status().WhyNotFollowing() ?? "the standby is too far behind"}");
            }
        }
    }
}
