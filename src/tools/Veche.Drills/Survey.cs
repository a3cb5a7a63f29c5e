using Veche.Api;
using Veche.Remote;
using static Veche.Api.Compare.Types;
using static Veche.Api.RangeRequest.Types;
using static Veche.Api.WatchCreateRequest.Types;

namespace Veche.Drills;

/// <summary>Asks one member each kind of comparison, range, size and watch, so that finding a broken one is not left to the chance of the load.</summary>
internal sealed class Survey
{
    /// <summary>Beyond 16 bits, and beyond HTTP/2's first flow-control window.</summary>
    public const int MaxValueBytes = 70_000;

    /// <summary>About twice what it writes.</summary>
    public const int SpaceBytes = 256 << 10;

    private const int DrawnRequests = 30;
    private const int LongKeyLength = 300;

    private static readonly int[] ValueBytes = [0, 300, 5000, MaxValueBytes];

    /// <summary>After these puts, each sort target gives another order.</summary>
    private static readonly (int Key, char Value)[] Fill = [(2, 'a'), (0, 'a'), (4, 'b'), (1, 'e'), (3, 'a'), (2, 'a'), (0, 'd'), (2, 'c')];

    private readonly Func<RecordingClient> _newClient;
    private readonly RecordingClient _client;
    private readonly DrillSettings _settings;
    private readonly Recording _recording;
    private readonly Prober _prober;
    private readonly string _prefix;

    public Survey(Func<RecordingClient> newClient, DrillSettings settings, Recording recording, Random random)
    {
        (_newClient, _client, _settings, _recording) = (newClient, newClient(), settings, recording);
        _prefix = $"{settings.Prefix}survey{_client.Member.Number + 1}/";
        _prober = new Prober(_client, _prefix, random);
    }

    private KeyRange First => new(_prober.Key(0));

    public async Task RunAsync()
    {
        try
        {
            await ListAsync().ConfigureAwait(false);
            await CompareAsync().ConfigureAwait(false);
            await StoreSizesAsync().ConfigureAwait(false);
            await WatchAsync().ConfigureAwait(false);
        }
        catch (CommandFailedException exception)
        {
            _recording.Unknowns.Enqueue(exception.Message);
        }
    }

    private async Task ListAsync()
    {
        foreach ((int key, char value) in Fill)
        {
            await AskAsync(() => Requests.Put(_prober.Key(key), value + _client.NextValue(), wantsPrevious: true)).ConfigureAwait(false);
        }

        await AskAsync(() => Requests.Range(_prober.All)).ConfigureAwait(false);
        long middle = _prober.LastSeen(_prober.Key(1)).Modified;
        RangeRequest[] kinds =
        [
            new() { Revision = middle }, new() { Limit = 2 }, new() { KeysOnly = true }, new() { CountOnly = true },
            new() { MinModRevision = middle }, new() { MaxModRevision = middle }, new() { MinCreateRevision = middle }, new() { MaxCreateRevision = middle },
            .. Enum.GetValues<SortTarget>().Select(static target => new RangeRequest { SortTarget = target, SortOrder = SortOrder.Ascend }),
            .. Enum.GetValues<SortTarget>().Select(static target => new RangeRequest { SortTarget = target, SortOrder = SortOrder.Descend, Limit = 3 }),
        ];
        foreach (RangeRequest options in kinds)
        {
            await AskAsync(() => Requests.Range(_prober.All, options)).ConfigureAwait(false);
        }
    }

    private async Task CompareAsync()
    {
        // No two of this key's revisions, version and lease are equal.
        var leased = new KeyRange(_prefix + "leased");
        await PutAsync(leased.Key).ConfigureAwait(false);
        Call grant = await AnswerAsync(() => _client.GrantAsync(10 * _settings.HeldLeaseSeconds)).ConfigureAwait(false);
        await AnswerAsync(() => _client.PutAsync(leased.Key, _client.NextValue(), "majority", lease: grant.Lease)).ConfigureAwait(false);
        await AskAsync(() => Requests.Range(leased)).ConfigureAwait(false);
        await AskAsync(() => Requests.Range(First)).ConfigureAwait(false);

        RequestOp read = Requests.Range(leased);
        RequestOp Write() => Requests.Put(_prefix + "won", _client.NextValue());
        foreach (Compare[] condition in Conditions(leased))
        {
            await AskAsync(() => Requests.Transaction(condition, [Write()], [read])).ConfigureAwait(false);
        }

        // A member takes other paths for a transaction that only reads, and for a nested one.
        foreach (Compare[] condition in Conditions(leased).Where(static condition => condition[0].Result == CompareResult.Equal))
        {
            RequestOp reading = Requests.Transaction(condition, [read], [read]);
            await AskAsync(() => reading).ConfigureAwait(false);
            await AskAsync(() => Requests.Transaction([], [reading], [read])).ConfigureAwait(false);
        }

        await _client.RevokeAsync(grant.Lease).ConfigureAwait(false);
    }

    private IEnumerable<Compare[]> Conditions(KeyRange key)
    {
        Item item = _prober.LastSeen(key.Key);
        foreach (CompareTarget target in Enum.GetValues<CompareTarget>())
        {
            foreach (CompareResult result in Enum.GetValues<CompareResult>())
            {
                yield return [Requests.Comparison(key, target, result, item, offset: -1)];
                yield return [Requests.Comparison(key, target, result, item)];
                yield return [Requests.Comparison(key, target, result, item, offset: 1)];
                yield return [Requests.Comparison(new KeyRange(_prefix + "missing"), target, result, Item.Missing)];
                yield return [Requests.Comparison(_prober.All, target, result, _prober.LastSeen(First.Key))];
            }
        }

        Compare holds = Requests.Comparison(key, CompareTarget.Mod, CompareResult.Equal, item);
        Compare fails = Requests.Comparison(key, CompareTarget.Mod, CompareResult.Less, item);
        yield return [holds, fails];
        yield return [fails, holds];
    }

    /// <summary>Each attempt has a key of its own, since the values are not unique.</summary>
    private async Task StoreSizesAsync()
    {
        var keys = KeyRange.Below(_prefix + "size/");
        foreach (int bytes in ValueBytes)
        {
            // Ten bytes a part, with a zero and two that are not ASCII.
            string value = string.Concat(Enumerable.Range(0, bytes / 10).Select(static part => $"{part:D7}\0\u00e9"));
            await AskAsync(() => Requests.Put(keys.Key + _client.NextValue(), value)).ConfigureAwait(false);
        }

        await PutAsync(keys.Key + new string('k', LongKeyLength)).ConfigureAwait(false);
        await AskAsync(() => Requests.Range(keys)).ConfigureAwait(false);
        await AskAsync(() => Requests.Delete(keys, wantsPrevious: true)).ConfigureAwait(false);
    }

    private async Task WatchAsync()
    {
        long past = await ChangeKeysAsync().ConfigureAwait(false);
        long next = _prober.Revision + 1;
        (long Revision, bool IsNow)[] starts = [(next, true), (past, false), (next + 1, false)];
        FilterType?[] filters = [null, FilterType.Noput, FilterType.Nodelete];
        KeyRange[] ranges = [First, new(First.Key, _prober.Key(Prober.Keys - 1))];
        RecordingWatcher[] watchers =
        [
            .. from keys in ranges
               from start in starts
               from filter in filters
               select new RecordingWatcher(_newClient(), new WatchShape(keys, start.IsNow, WantsPrevious: filter is null, filter), start.Revision),
        ];
        using var stop = new CancellationTokenSource();
        Task running = Task.WhenAll(watchers.Select(watcher => RecordAsync(watcher, stop.Token)));
        try
        {
            await AwaitAsync(watchers, static watcher => watcher.IsCreated, "was not created").ConfigureAwait(false);
            await ChangeKeysAsync().ConfigureAwait(false);
            for (int i = 0; i < DrawnRequests; i++)
            {
                await AskAsync(_prober.Draw).ConfigureAwait(false);
            }

            // The only event after that put is the deletion.
            long put = await ChangeKeysAsync().ConfigureAwait(false);
            bool HasAll(RecordingWatcher watcher) => watcher.HasReached(watcher.Shape.Filter == FilterType.Nodelete ? put : put + 1);
            await AwaitAsync(watchers, HasAll, "did not deliver its events").ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(false);
        }
    }

    /// <summary>Puts and deletes a key of every watch, and puts one just beyond them. Returns the revision of the first put.</summary>
    private async Task<long> ChangeKeysAsync()
    {
        Call put = await PutAsync(First.Key).ConfigureAwait(false);
        await PutAsync(_prober.Key(Prober.Keys - 1)).ConfigureAwait(false);
        await AskAsync(() => Requests.Delete(First, wantsPrevious: false)).ConfigureAwait(false);
        return put.Revision;
    }

    private async Task RecordAsync(RecordingWatcher watcher, CancellationToken stop)
    {
        Watched watched = await watcher.RunAsync(stop).ConfigureAwait(false);
        _recording.SurveyWatches.Enqueue(watched with { Shape = watcher.Shape });
        if (watched.IsCompacted)
        {
            _recording.NotTested.Enqueue($"some kinds of watches at {watcher.Member.Name}, which a compaction ended");
        }
    }

    private async Task AwaitAsync(RecordingWatcher[] watchers, Func<RecordingWatcher, bool> isDone, string otherwise)
    {
        await DrillLoad.UntilAsync(() => Task.FromResult(watchers.All(isDone)), _settings.Patience).ConfigureAwait(false);
        if (watchers.FirstOrDefault(watcher => !isDone(watcher)) is { } late)
        {
            throw new CommandFailedException(JudgeExitCode.Unknown, $"the watch at {late.Member.Name} {late.Shape} {otherwise}");
        }
    }

    private Task<Call> PutAsync(string key) => AskAsync(() => Requests.Put(key, _client.NextValue()));

    /// <summary>Builds the request anew for each attempt, so that no value is written twice.</summary>
    private Task<Call> AskAsync(Func<RequestOp> request) => AnswerAsync(() => _prober.SendAsync(request()));

    private async Task<Call> AnswerAsync(Func<Task<Call>> attempt)
    {
        Call? call = null;
        if (await DrillLoad.UntilAsync(async () => (call = await attempt().ConfigureAwait(false)).IsAnswered || _client.WasRightlyRefused, _settings.Patience)
            .ConfigureAwait(false))
        {
            return call!;
        }

        string request = call!.Probe is { } probe ? $"`{SafeText.Escape(Requests.Describe(probe))}`" : $"a {call.Name}";
        throw new CommandFailedException(JudgeExitCode.Unknown, $"{_client.Member.Name} did not serve {request}: {_client.FailureText}");
    }
}
