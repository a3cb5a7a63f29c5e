using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Veche.Pages;

namespace Veche.Embedding.Sqlite.Changes;

/// <summary>All listeners to one set of tables. It only counts changes, so a slow listener takes no memory. Any thread may read it, and one notifies.</summary>
/// <param name="tables">Without duplicates.</param>
/// <param name="since">The version that its first listener could read already.</param>
/// <param name="log">Is told of a callback's exception.</param>
internal sealed class TableWatch(ImmutableArray<string> tables, FileVersion since, ILogger log)
{
    private volatile Round _current = new([.. tables.Select(static _ => 0L)], resets: 0);

    public ImmutableArray<string> Tables => tables;

    public FileVersion Since => since;

    public Round Current => _current;

    /// <param name="changed">Null when anything may have.</param>
    public void Notify(HashSet<string>? changed)
    {
        Round ended = _current;
        if (changed?.Overlaps(tables) != false)
        {
            _current = new Round(
                [.. ended.Counts.Select((count, i) => changed?.Contains(tables[i]) == false ? count : count + 1)], ended.Resets + (changed is null ? 1 : 0));
            _ = ended.EndAsync(log);
        }
    }

    /// <summary>What has changed since an earlier round; everything without one.</summary>
    public TableChange Between(Round? earlier, Round later) => new(
        tables.Where((_, i) => earlier?.Counts[i] != later.Counts[i]).ToHashSet(StringComparer.OrdinalIgnoreCase),
        MayBeAnything: earlier?.Resets != later.Resets);

    /// <summary>The time until the next change, and how many there were before it.</summary>
    internal sealed class Round(ImmutableArray<long> counts, long resets)
    {
        private readonly CancellationTokenSource _source = new();
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ImmutableArray<long> Counts => counts;

        public long Resets => resets;

        public Task Ended => _ended.Task;

        public IChangeToken Token => new CancellationChangeToken(_source.Token);

        /// <summary>Callbacks run on the thread pool, and no stream waits for them.</summary>
        public async Task EndAsync(ILogger log)
        {
            Task callbacks = _source.CancelAsync();
            _ended.SetResult();
            try
            {
                await callbacks.ConfigureAwait(false);
            }
            catch (AggregateException exception)
            {
                log.ChangeCallbackFailed(exception);
            }
        }
    }
}
