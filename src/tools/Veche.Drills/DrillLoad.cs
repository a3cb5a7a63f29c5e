using System.Security.Cryptography;
using Grpc.Core;
using Veche.Api;
using Veche.Checking.Histories;
using Veche.Remote;
using static Veche.Drills.RecordingClient;

namespace Veche.Drills;

/// <summary>
/// The clients of a drill. Some fail over, as an application does. Others stay at each member, to see what it does under its fault and outside it.
/// </summary>
internal sealed class DrillLoad(Connection connection, DrillSettings settings, Recording recording, SpaceGuard space)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private const int RegisterClients = 6;
    private const int Registers = 12;
    private const int LockClients = 3;
    private const int RequestsPerLock = 4;
    private const int ClientsPerMember = 4;

    /// <summary>The clients that keep, contest and abandon leases count as one.</summary>
    private const int LeaseClients = 1;

    private readonly Call?[] _lastCommits = new Call?[recording.Targets.Count];
    private readonly int[] _silentPolls = new int[recording.Targets.Count];
    private readonly LeaseLoad _leases = new(settings);
    private volatile Call? _lastEntry;
    private volatile Call? _lastCommit;
    private int _tours;

    /// <summary>Those that were healthy come first.</summary>
    public Target[] Servers { get; } = [.. recording.Targets.Where(static target => target.ServesClients).OrderBy(static target => target.Problem is not null)];

    /// <summary>The write that was last acknowledged as committed.</summary>
    public Call? LastCommit => _lastCommit;

    public IReadOnlyList<RecordingWatcher> Watchers { get; private set; } = [];

    /// <summary>Polls a condition. False when the time has run out, or the caller has cancelled.</summary>
    public static async Task<bool> UntilAsync(Func<Task<bool>> condition, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        long startNs = Recording.NowNs;
        while (!await condition().ConfigureAwait(false))
        {
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellationToken.IsCancellationRequested || Recording.NowNs - startNs > timeout.TotalNanoseconds)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>What to tell the operator when every member has refused a request below a prefix.</summary>
    public static Exception Refusal(RecordingClient client, string prefix, string? user) => client.Failure is RpcException refusal
        ? Advice.Of(refusal, new Need("readwrite", Bytes(prefix), Bytes(DrillSettings.EndOf(prefix))), client.Member.Endpoint, user)
        : client.Failure ?? Refusals.Refusal("no member serves clients: see `veche status`");

    public bool HasCommittedSince(int member, long timeNs) => Volatile.Read(ref _lastCommits[member])?.StartNs > timeNs;

    /// <summary>One status request without an answer can be chance.</summary>
    public bool IsSilent(int member) => Volatile.Read(ref _silentPolls[member]) >= 2;

    /// <summary>Tries the concerns and the user's permissions before any fault, and returns the revision from which to watch.</summary>
    /// <exception cref="CommandFailedException">Every member refuses.</exception>
    public async Task<long> CheckAsync(bool writes)
    {
        RecordingClient client = Patient(writes ? "first" : "trial", Servers);
        var request = new RangeRequest { Key = Bytes(settings.Prefix), RangeEnd = Bytes(DrillSettings.EndOf(settings.Prefix)), CountOnly = true };
        long? revision = null;
        for (int attempt = 0; attempt < Servers.Length; attempt++)
        {
            // The first revision counts: a put that fails may have been stored.
            if ((revision ??= (await client.RangeAsync(request, null).ConfigureAwait(false))?.Header?.Revision) is { } before
                && (await client.ReadAsync(Register(0)).ConfigureAwait(false)).Outcome == Outcome.Ok
                && (!writes || (await AppendAsync(client).ConfigureAwait(false)).Outcome == Outcome.Ok))
            {
                return before + 1;
            }
        }

        throw Refusal(client, settings.Parent, connection.Settings.User);
    }

    /// <summary>Requests in flight are completed after the stop.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var metrics = new MetricsStatus(connection);
        var pause = TimeSpan.FromSeconds((double)(RegisterClients + LockClients + LeaseClients + (ClientsPerMember * Servers.Length)) / settings.Rate);
        TimeSpan leasePause = TimeSpan.FromSeconds(Math.Max(0.25, 4 * pause.TotalSeconds));
        await Task.WhenAll(
        [
            .. Enumerable.Range(0, RegisterClients).Select(i => RepeatAsync(Client($"client{i + 1}", From(i)), UseRegisters(), pause, stop)),
            .. Enumerable.Range(0, LockClients)
                .Select(i => RepeatAsync(Client($"locker{i + 1}", From(i)), _leases.ContendAsync, RequestsPerLock * pause, stop)),
            _leases.KeepAsync(Client("keeper", Servers), leasePause, () => IsFull, stop),
            RepeatAsync(Client("rival", From(1)), _leases.ChallengeAsync, 4 * leasePause, stop),
            RepeatAsync(Client("abandoner", From(2)), _leases.AbandonAsync, 4 * leasePause, stop),
            .. Servers.Select(server => RepeatAsync(Client($"writer{server.Number + 1}", server), AppendAsync, pause, stop)),
            .. Servers.Select(server => RepeatAsync(Client($"reader{server.Number + 1}", server), client => client.ReadAsync(_lastEntry!.Key), pause, stop)),
            .. Servers.Select(server => RepeatAsync(Client($"mixed{server.Number + 1}", server), UseRegisters(), pause, stop)),
            .. Servers.Select(server => ProbeAsync(Client($"prober{server.Number + 1}", server), pause, stop)),
            .. recording.Targets.Where(static target => target is { HasEndpoint: true, Kind: not TargetKind.Route })
                .Select(member => RepeatAsync(Client("monitor", member), client => SampleAsync(client, metrics), PollInterval, stop)),
        ]).ConfigureAwait(false);
    }

    public Task WatchAsync(long fromRevision, CancellationToken stop)
    {
        var all = new WatchShape(KeyRange.Below(settings.Prefix));
        Watchers = [.. Servers.Select(server => new RecordingWatcher(Client("watcher", server), all, fromRevision))];
        return Task.WhenAll(Watchers.Select(async watcher => recording.Watches.Enqueue(await watcher.RunAsync(stop).ConfigureAwait(false))));
    }

    public Task SurveyAsync(Target server, Random random) =>
        new Survey(() => Patient($"survey{server.Number + 1}", server), settings, recording, random).RunAsync();

    /// <summary>
    /// Sends a member one request of each kind. Returns the first call that got no answer, or null. Its commits follow all early acknowledgements.
    /// </summary>
    public async Task<Call?> TourAsync(Target server)
    {
        string key = $"{settings.Prefix}tour{Interlocked.Increment(ref _tours)}";
        RecordingClient client = Patient($"tour{server.Number + 1}", server);
        Call? put = null, grant = null, locked = null;
        Func<Task<Call>>[] requests =
        [
            async () => put = NoteCommit(await client.PutAsync(key, client.NextValue(), "majority").ConfigureAwait(false)),
            () => client.CompareAndSetAsync(key, put!.Value!),
            () => client.CompareAndSetAsync(key, put!.Value!),
            () => client.PutAsync(key, client.NextValue(), "majority", wantsPrevious: true),
            () => client.ListAsync(key, new Query(key + ".", Revision: put!.Revision)),
            () => client.ReadAsync(key),
            () => client.DeleteAsync(key),
            () => client.DeleteAsync(key),
            () => client.ReadAsync(key),
            async () => grant = await client.GrantAsync(settings.HeldLeaseSeconds).ConfigureAwait(false),
            async () => locked = await client.LockAsync(key + "-lock", grant!.Lease).ConfigureAwait(false),
            () => client.RenewAsync(grant!.Lease),
            () => client.TimeToLiveAsync(grant!.Lease),
            () => client.UnlockAsync(locked!),
            () => client.PutAsync(key + "-leased", client.NextValue(), "majority", lease: grant!.Lease),
            () => client.RevokeAsync(grant!.Lease),
        ];
        foreach (Func<Task<Call>> request in requests)
        {
            if (await request().ConfigureAwait(false) is { IsAnswered: false } failed)
            {
                return failed with { Error = client.FailureText };
            }
        }

        return null;
    }

    /// <summary>Waits while the watches make progress, and returns those that have not reached a revision.</summary>
    public async Task<RecordingWatcher[]> AwaitWatchesAsync(IEnumerable<Target> members, long revision, CancellationToken cancellationToken)
    {
        RecordingWatcher[] Behind() => [.. Watchers.Where(watcher => members.Contains(watcher.Member) && !watcher.HasReached(revision))];
        (long seen, long seenNs) = (-1, 0);
        await UntilAsync(
            () =>
            {
                RecordingWatcher[] behind = Behind();
                long sum = behind.Aggregate(0L, static (total, watcher) => unchecked(total + watcher.Seen));
                (seen, seenNs) = (sum, sum == seen ? seenNs : Recording.NowNs);
                return Task.FromResult(behind.Length == 0 || Recording.NowNs - seenNs > settings.Patience.TotalNanoseconds);
            },
            settings.RecoveryTimeout,
            cancellationToken).ConfigureAwait(false);
        return Behind();
    }

    /// <summary>True when a read finds the keys gone.</summary>
    public Task<bool> RemoveKeysAsync(TimeSpan timeout)
    {
        RecordingClient client = Patient("last", Servers);
        var delete = new DeleteRangeRequest { Key = Bytes(settings.Prefix), RangeEnd = Bytes(DrillSettings.EndOf(settings.Prefix)) };
        var count = new RangeRequest { Key = delete.Key, RangeEnd = delete.RangeEnd, CountOnly = true };
        return UntilAsync(
            async () =>
            {
                client.TurnToNextMember();
                return await client.AtAnyAsync(() => client.SendAsync((member, options) => new KV.KVClient(member).DeleteRangeAsync(delete, options)))
                    .ConfigureAwait(false) is not null
                    && await client.RangeAsync(count, "linearizable").ConfigureAwait(false) is { Count: 0 };
            },
            timeout);
    }

    public RecordingClient Client(string name, params Target[] at) => new(name, at, connection, settings, recording);

    /// <summary>With the timeout of ordinary commands, for the work before and after the faults.</summary>
    public RecordingClient Patient(string name, params Target[] at) => Waiting(connection.Settings.Timeout, name, at);

    public RecordingClient Waiting(TimeSpan timeout, string name, params Target[] at) =>
        new(name, at, connection, settings with { RequestTimeout = timeout }, recording);

    private bool IsFull => recording.Calls.Count >= Recording.MaxCalls || space.Shortage is not null;

    private async Task RepeatAsync(RecordingClient client, Func<RecordingClient, Task> operation, TimeSpan pause, CancellationToken stop)
    {
        // Spreads the clients over time, so that a pause in their writes is the cluster's.
        await Task.Delay(pause * RandomNumberGenerator.GetInt32(100) / 100, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!stop.IsCancellationRequested && !IsFull)
        {
            await operation(client).ConfigureAwait(false);
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task ProbeAsync(RecordingClient client, TimeSpan pause, CancellationToken stop)
    {
        var prober = new Prober(client, settings.Prefix + "probe/", Random.Shared);
        return RepeatAsync(client, async _ => NoteCommit(await prober.SendAsync(prober.Draw()).ConfigureAwait(false)), pause, stop);
    }

    private Func<RecordingClient, Task> UseRegisters()
    {
        static bool Coin() => RandomNumberGenerator.GetInt32(2) == 0;
        Call? last = null;
        return async client =>
        {
            string key = Register(RandomNumberGenerator.GetInt32(Registers));
            last = NoteCommit(await (RandomNumberGenerator.GetInt32(10) switch
            {
                // A put that asks for the previous value cannot be answered early, so it would not try a weak concern.
                < 3 => client.PutAsync(key, client.NextValue(), settings.WriteConcern, wantsPrevious: settings.WriteConcern is null && Coin()),
                < 6 when last is { Outcome: Outcome.Ok, Value: { } seen } => client.CompareAndSetAsync(last.Key, seen),
                6 => client.DeleteAsync(key),

                // The colon follows the digits.
                7 => client.ListAsync(Register(0), new Query(
                    settings.Prefix + ":", Coin() ? last?.Revision ?? 0 : 0, Coin() ? 5 : 0, Coin(), KeysOnly: Coin() && Coin(), CountOnly: Coin() && Coin())),
                _ => client.ReadAsync(key),
            }).ConfigureAwait(false));
        };
    }

    private async Task<Call> AppendAsync(RecordingClient client)
    {
        string value = client.NextValue();
        space.CountKey();
        Call call = NoteCommit(await client.PutAsync(settings.LedgerPrefix + value, value, settings.WriteConcern).ConfigureAwait(false));
        return call.IsAcknowledgedWrite ? _lastEntry = call : call;
    }

    private Call NoteCommit(Call call)
    {
        if (call is { IsAcknowledgedWrite: true, Revision: > 0 })
        {
            Volatile.Write(ref _lastCommits[call.Member], _lastCommit = call);
        }

        return call;
    }

    private async Task SampleAsync(RecordingClient client, MetricsStatus metrics)
    {
        Target member = client.Member;
        StatusResponse? status = await client.SendAsync(
            static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options)).ConfigureAwait(false);
        if (status is null && MetricsStatus.IsDenied(client.Failure))
        {
            // Metrics cost a member much more than a status.
            await Task.Delay(3 * PollInterval).ConfigureAwait(false);
            status = await metrics.AskAsync(member.Endpoint, settings.RequestTimeout, CancellationToken.None).ConfigureAwait(false);
        }

        if (status is not null)
        {
            MemberState state =
                status.Leader == 0 ? MemberState.Leaderless : status.Leader == status.Header?.MemberId ? MemberState.Leader : MemberState.Follower;
            recording.Samples.Enqueue(
                new Sample(Recording.NowNs, member.Number, state, (long)status.RaftTerm, (long)status.RaftIndex, (long)status.RaftAppliedIndex));
            Volatile.Write(ref _silentPolls[member.Number], 0);
            space.Note(member, status);
        }
        else if (client.Failure is RpcException failure && CallFailure.HasNoAnswer(failure))
        {
            recording.Samples.Enqueue(new Sample(Recording.NowNs, member.Number, MemberState.Silent));
            Interlocked.Increment(ref _silentPolls[member.Number]);
        }
    }

    private string Register(int number) => settings.Prefix + Texts.Number(number);

    private Target[] From(int first) => [.. Servers[(first % Servers.Length)..], .. Servers[..(first % Servers.Length)]];
}
