using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>Reads the keys once, and follows their changes from that revision on.</summary>
internal sealed partial class VecheConfigurationProvider : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly VecheConfigurationSource _source;
    private readonly VecheClient _client;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stop = new();
    private Task? _following;

    public VecheConfigurationProvider(VecheConfigurationSource source)
    {
        _source = source;
        _log = source.Loggers.CreateLogger("Veche.Configuration");
        _client = new VecheClient(source.Client.ToOptions(source.Loggers));
    }

    public override void Load()
    {
        // Whoever loads configuration waits for it on a thread that may belong to somebody; the work is done on others.
        long revision = Task.Run(LoadAsync).GetAwaiter().GetResult();
        if (_source.ReloadOnChange)
        {
            _following ??= Task.Run(() => FollowAsync(revision));
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _client.Dispose();
    }

    /// <returns>The revision it is as of; 0 when no member answered and that is allowed.</returns>
    private async Task<long> LoadAsync()
    {
        try
        {
            return await ReadAsync().ConfigureAwait(false);
        }
        catch (VecheException exception)
        {
            if (!_source.Optional)
            {
                throw new InvalidOperationException($"The settings under '{_source.Prefix}' cannot be read from the cluster: {exception.Message} Set {nameof(VecheConfigurationSource.Optional)} to start without them.", exception);
            }

            LogFailed(_source.Prefix, exception.Message);
            return 0;
        }
    }

    private async Task<long> ReadAsync()
    {
        RangeResult read = await _client.RangeAsync(KeyRange.Prefix(_source.Prefix), null, null, _stop.Token).ConfigureAwait(false);
        Data = Settings(read.Items);
        return read.Info.Revision;
    }

    [SuppressMessage("Design", "CA1031", Justification = "Whoever listens for changes may throw anything; the settings have to be followed all the same.")]
    private async Task FollowAsync(long revision)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                if (revision == 0)
                {
                    revision = await ReadAsync().ConfigureAwait(false);
                    OnReload();
                }

                var options = new WatchOptions { FromRevision = revision + 1, RereadWhenCompacted = true, RereadWhenInterrupted = true };
                await foreach (WatchBatch batch in _client.WatchAsync(KeyRange.Prefix(_source.Prefix), options, _stop.Token).ConfigureAwait(false))
                {
                    revision = batch.Revision;
                    if (Take(batch))
                    {
                        OnReload();
                    }
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                if (_stop.IsCancellationRequested)
                {
                    return;
                }

                // Whatever failed, the settings may have changed meanwhile: read them again.
                LogFailed(_source.Prefix, exception.Message);
                revision = 0;
                await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <returns>False when the keys were read again and are as they were.</returns>
    private bool Take(WatchBatch batch)
    {
        if (batch.IsReread)
        {
            IDictionary<string, string?> before = Data;
            Data = Settings(batch.Changes.Select(static change => change.Item));
            return Data.Count != before.Count || !Data.All(before.Contains);
        }

        // Readers go on with the old ones meanwhile.
        var changed = new Dictionary<string, string?>(Data, StringComparer.OrdinalIgnoreCase);
        foreach (Change change in batch.Changes)
        {
            if (change.IsDeletion)
            {
                changed.Remove(NameOf(change.Item));
            }
            else
            {
                changed[NameOf(change.Item)] = change.Item.Value.ToString();
            }
        }

        Data = changed;
        return true;
    }

    private Dictionary<string, string?> Settings(IEnumerable<Item> items)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (Item item in items)
        {
            settings[NameOf(item)] = item.Value.ToString();
        }

        return settings;
    }

    private string NameOf(Item item) =>
        item.Key.ToString()[_source.Prefix.Length..].Trim('/').Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The settings under '{prefix}' cannot be read from the cluster. The application keeps its current settings, and the read is retried. {reason}")]
    private partial void LogFailed(string prefix, string reason);
}
