using Grpc.Core;
using Veche.Api;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>One watch over any number of members, one after the other.</summary>
internal sealed class WatchFollower : IDisposable
{
    private const int MaxDoublings = 10;

    /// <summary>A recovery usually skips more revisions than this. No cluster writes as many while a watch reconnects.</summary>
    private const long RecoveryJump = 500_000_000;

    private readonly VecheClient _client;
    private readonly Transport.Cluster _cluster;
    private readonly KeyRange _range;
    private readonly WatchOptions _options;
    private readonly WatchCreateRequest _request;
    private readonly WatchContinuity _continuity = new();
    private readonly long _asked;
    private WatchCall? _call;
    private string _address = string.Empty;
    private bool _hasBegun;
    private bool _wasInterrupted;
    private bool _wasDenied;
    private int _failures;

    public WatchFollower(VecheClient client, Transport.Cluster cluster, KeyRange range, WatchOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.ProgressInterval, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.ProgressInterval, TimeSpan.FromDays(1));
        _client = client;
        _cluster = cluster;
        _range = range;
        _options = options;
        _request = new WatchCreateRequest
        {
            Key = range.Start.Raw,
            RangeEnd = range.End.Raw,
            StartRevision = options.FromRevision,
            PrevKv = options.WantsPrevious,
            ProgressNotify = true,
        };
        if (options.Filter != WatchFilter.None)
        {
            _request.Filters.Add(
                options.Filter == WatchFilter.PutsOnly ? WatchCreateRequest.Types.FilterType.Nodelete : WatchCreateRequest.Types.FilterType.Noput);
        }

        _asked = client.Time.GetTimestamp();
    }

    /// <summary>A watch of one key can outlive a compaction without a reread: the key itself shows whether it has changed.</summary>
    private bool ChecksKeyAfterCompaction => _range is { Start.Length: > 0, End.Length: 0 } && !_options.RereadWhenCompacted;

    public async Task<WatchBatch> NextAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await StepAsync(cancellationToken).ConfigureAwait(false) is { } batch)
                {
                    return batch;
                }
            }
            catch (RpcException exception)
            {
                cancellationToken.ThrowIfCancellationRequested();
                await RecoverAsync(exception, cancellationToken).ConfigureAwait(false);
            }
            catch (VecheUnavailableException) when (_hasBegun)
            {
                // A reread gives up after its timeout, but a watch never does. The next stream finds the same reason to read.
                await Task.Delay(Backoff(), _client.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public void Dispose()
    {
        _call?.Dispose();
        _call = null;
    }

    private async Task<WatchBatch?> StepAsync(CancellationToken cancellationToken)
    {
        try
        {
            WatchResponse response = await (_call?.NextAsync(_options.ProgressInterval, cancellationToken) ?? OpenAsync(cancellationToken))
                .ConfigureAwait(false);
            return _wasInterrupted && _options.RereadWhenInterrupted ? await RereadAsync(cancellationToken).ConfigureAwait(false) : Take(response);
        }
        catch (WatchHistoryChangedException) when (_options.RereadWhenCompacted || _options.RereadWhenInterrupted)
        {
            WatchBatch batch = await RereadAsync(cancellationToken).ConfigureAwait(false);
            _client.Log.WatchFindsAnotherHistory(batch.Revision);
            return batch with { IsHistoryChanged = true };
        }
        catch (WatchCompactedException) when (_options.RereadWhenCompacted)
        {
            WatchBatch batch = await RereadAsync(cancellationToken).ConfigureAwait(false);
            _client.Log.WatchReadsAnew(batch.Revision);
            return batch;
        }
        catch (WatchCompactedException exception) when (exception is not WatchHistoryChangedException && _wasInterrupted && ChecksKeyAfterCompaction)
        {
            RangeResult now = await ReadAsync(cancellationToken).ConfigureAwait(false);
            if (now.Items is not [{ } key] || key.ModRevision >= _request.StartRevision || !_continuity.IsUnchanged(key))
            {
                throw;
            }

            _request.StartRevision = now.Info.Revision + 1;
            return null;
        }
    }

    private async Task<WatchResponse> OpenAsync(CancellationToken cancellationToken)
    {
        _address = _cluster.Current.Address;
        (Endpoint member, CallOptions call) = await _cluster.StreamAsync(cancellationToken).ConfigureAwait(false);
        using var limit = new CancellationTokenSource(_client.Options.AttemptTimeout, _client.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);

        // A member that is behind would deliver earlier changes to a watch "from now on", and would look restored to one that resumes.
        call.Headers!.Add(MetadataNames.ReadConcern, ReadConcern.Linearizable.Text);
        _call = new WatchCall(member, call, _cluster.Login, _client.Options);
        WatchResponse created = await _call.CreateAsync(_request, either.Token).ConfigureAwait(false);
        if (created.Canceled)
        {
            return created;
        }

        // Before the reads below, which may fail: the changes from here on are owed to the caller.
        if (_request.StartRevision == 0)
        {
            _request.StartRevision = created.Header.Revision + 1;
        }

        call = call.WithCancellationToken(either.Token);
        if (!_hasBegun && ChecksKeyAfterCompaction)
        {
            await _continuity.ReadInitialAsync(_request.Key, member.Invoker, call).ConfigureAwait(false);
        }

        return await _continuity.FindBreakAsync(created, _request.Key, member.Invoker, call).ConfigureAwait(false) is { } found
            ? throw new WatchHistoryChangedException(found.Reason, found.Revision)
            : created;
    }

    private WatchBatch? Take(WatchResponse response)
    {
        if (response.CompactRevision > 0)
        {
            throw _hasBegun && response.CompactRevision - _request.StartRevision > RecoveryJump
                ? new WatchHistoryChangedException("the revision jumped ahead", response.CompactRevision)
                : new WatchCompactedException(response.CompactRevision);
        }

        bool isFirst = !_hasBegun;
        _hasBegun = true;
        _wasDenied = false;
        _failures = 0;
        _continuity.Saw(response);
        if (response.Events.Count > 0)
        {
            long last = response.Events[^1].Kv.ModRevision;
            _request.StartRevision = last + 1;
            _client.Seen.Note(response.Header, isWrite: false);
            return new WatchBatch(last, [.. response.Events.Select(Change.Of)], IsReread: false);
        }

        if (response.Created)
        {
            _options.StreamChanged?.Invoke(_address, _request.StartRevision, null);
            return isFirst && _options.WantsCreated ? new WatchBatch(_request.StartRevision - 1, [], IsReread: false) { IsCreated = true } : null;
        }

        // A progress notification. A member that lags may be behind the resume point.
        _request.StartRevision = Math.Max(_request.StartRevision, response.Header.Revision + 1);
        return _options.WantsProgress ? new WatchBatch(_request.StartRevision - 1, [], IsReread: false) { IsProgress = true } : null;
    }

    private Task<RangeResult> ReadAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return _client.RangeAsync(_range, null, CallSettings.Linearizable, cancellationToken);
    }

    private async Task<WatchBatch> RereadAsync(CancellationToken cancellationToken)
    {
        RangeResult now = await ReadAsync(cancellationToken).ConfigureAwait(false);
        _request.StartRevision = now.Info.Revision + 1;
        _continuity.Reset(now.Info.Revision);
        _wasInterrupted = false;
        bool isFirst = !_hasBegun;
        _hasBegun = true;
        return new WatchBatch(now.Info.Revision, [.. now.Items.Select(static item => new Change(IsDeletion: false, item, null))], IsReread: true)
        {
            IsCreated = isFirst && _options.WantsCreated,
        };
    }

    /// <summary>Prepares the next stream, or throws when another would not help.</summary>
    private async Task RecoverAsync(RpcException exception, CancellationToken cancellationToken)
    {
        WatchCall? failed = _call;
        Dispose();
        _options.StreamChanged?.Invoke(_address, _request.StartRevision, exception);

        // etcd 3.4 reports a stale token to a watch as "permission denied". So that is final only when it comes twice in a row.
        bool isDenied = exception.StatusCode == StatusCode.PermissionDenied && _client.Options.User is not null;
        if (_cluster.Login.MayCure(exception) || (isDenied && !_wasDenied))
        {
            _cluster.Login.Forget(failed?.Call.Headers);
        }
        else if (!CallFailure.HasNoAnswer(exception) && !CallFailure.WasNotBegun(exception) && exception.StatusCode != StatusCode.Unknown)
        {
            throw new VecheRefusedException(exception.StatusCode, exception.Status.Detail, exception);
        }
        else if (failed is not null)
        {
            _cluster.MoveOn(failed.Member);
            if (exception.StatusCode == StatusCode.Cancelled)
            {
                // The attempt's timeout has cancelled the stream.
                _cluster.Login.Refresh(failed.Call.Headers);
            }
        }

        if (!_hasBegun && _client.Time.GetElapsedTime(_asked) >= _client.Options.Timeout)
        {
            throw new VecheUnavailableException($"no member created the watch in time: {exception.Status.Detail}", exception);
        }

        _wasDenied = isDenied;
        _wasInterrupted = true;
        _client.Log.WatchMovesOn(_request.StartRevision, exception.Status.Detail);
        await Task.Delay(Backoff(), _client.Time, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Exponential with jitter, so that the watches of a lost member do not all reconnect at once.</summary>
    private TimeSpan Backoff()
    {
        TimeSpan delay = _client.Options.RetryDelay * Math.Pow(2, Math.Min(_failures++, MaxDoublings));
        return (delay < _client.Options.MaxRetryDelay ? delay : _client.Options.MaxRetryDelay) * (0.5 + (Random.Shared.NextDouble() / 2));
    }
}
