using Grpc.Core;
using Veche.Api;
using Veche.Client.Telemetry;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>
/// A client of a Veche or etcd cluster. It fails over between members, gives every call a deadline, and retries with exponential backoff within a retry
/// budget. A write whose outcome is unknown is never retried, except in a <see cref="ClientSession"/>. Thread-safe; one per process is enough.
/// </summary>
public sealed partial class VecheClient : IVecheClient, IAsyncDisposable, IDisposable
{
    private readonly Transport.Cluster _cluster;

    /// <summary>Creates a client; it connects when it is first used.</summary>
    /// <exception cref="ArgumentException">An option is out of range; the message names it.</exception>
    public VecheClient(VecheClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        Options = options;
        Log = new ClientLog(options.Loggers);
        _cluster = new Transport.Cluster(options, Log);
        Leases = new LeaseOperations(this);
        Members = new MemberOperations(this);
        Auth = new AuthOperations(this);
        Maintenance = new MaintenanceOperations(this, _cluster);
    }

    /// <summary>Creates a client with default settings.</summary>
    /// <param name="endpoints">The members, as <c>http://host:port</c>.</param>
    public VecheClient(params IReadOnlyList<string> endpoints)
        : this(new VecheClientOptions { Endpoints = endpoints })
    {
    }

    /// <summary>The client's options.</summary>
    public VecheClientOptions Options { get; }

    /// <summary>Leases by their IDs: query, list, keep alive and revoke.</summary>
    public IVecheLeases Leases { get; }

    /// <summary>The cluster's membership.</summary>
    public IVecheMembers Members { get; }

    /// <summary>Users, roles and permissions.</summary>
    public IVecheAuth Auth { get; }

    /// <summary>Compaction, status, alarms, snapshots and leadership transfer.</summary>
    public IVecheMaintenance Maintenance { get; }

    /// <summary>
    /// The causality token of the latest revision that this client has written or read, for <see cref="CallSettings.After"/> of another client. Null until
    /// it has seen a revision.
    /// </summary>
    public string? LastToken => Seen.Token;

    internal SeenRevision Seen { get; } = new();

    internal ClientLog Log { get; }

    internal TimeProvider Time => Options.TimeProvider;

    /// <summary>Asks all members which one is the leader.</summary>
    /// <returns>Its address in <see cref="VecheClientOptions.Endpoints"/>; null when no member reports itself as the leader.</returns>
    public Task<string?> FindLeaderAsync(CancellationToken cancellationToken = default) => _cluster.FindLeaderAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose() => _cluster.Dispose();

    internal async Task<(T Answer, ReplyInfo Info)> ReadAsync<T>(
        string operation,
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        Func<T, ResponseHeader?> header,
        CallSettings? settings,
        CancellationToken cancellationToken)
    {
        CallSettings asked = Settle(settings);
        Task<(T Answer, Metadata Trailers)> AskAsync(string? token) => _cluster.CallAsync(
            operation,
            Attempts.Of(call),
            Repetition.Harmless,
            isWrite: false,
            ReplyHeaders.Of(asked, isWrite: false, token),
            asked.Timeout ?? Options.Timeout,
            cancellationToken);

        bool isSession = asked.ReadConcern == ReadConcern.Session || (asked.ReadConcern == ReadConcern.Causal && asked.After is null);
        (T Answer, Metadata Trailers) done = await AskAsync(isSession ? LastToken : null).ConfigureAwait(false);

        // The member's settings make it a session read, which this client could not know.
        bool needsToken = done.Trailers.Get(MetadataNames.NeedsToken) is not null;
        if (needsToken && Seen.IsAfter(header(done.Answer)))
        {
            done = await AskAsync(LastToken).ConfigureAwait(false);
        }

        (T answer, ReplyInfo info) = Noted(done, header, isWrite: false);
        return (isSession || needsToken) && Seen.LacksLastWrite
            ? (answer, info with { Warning = info.Warning ?? "this client's last write was answered before its commit, so this read may not show it" })
            : (answer, info);
    }

    /// <summary>Makes a write. What changes nothing when it is done twice may be repeated also outside a session.</summary>
    internal async Task<(T Answer, ReplyInfo Info)> WriteAsync<T>(
        string operation,
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        Func<T, ResponseHeader?> header,
        CallSettings? settings,
        CancellationToken cancellationToken,
        bool harmlessTwice = false)
    {
        CallSettings asked = Settle(settings);
        Metadata headers = ReplyHeaders.Of(asked, isWrite: true, null);
        if (asked.Session is not { } session)
        {
            return Noted(
                await _cluster.CallAsync(
                    operation,
                    Attempts.Of(call),
                    harmlessTwice ? Repetition.Idempotent : Repetition.OnlyIfNotBegun,
                    isWrite: true,
                    headers,
                    asked.Timeout ?? Options.Timeout,
                    cancellationToken).ConfigureAwait(false),
                header);
        }

        using ClientSession.Turn turn = await session.BeginAsync(cancellationToken).ConfigureAwait(false);
        ReplyHeaders.InSession(headers, session.Id, turn.Sequence);
        return Noted(
            await _cluster.CallAsync(
                operation,
                Attempts.Of(call),
                Repetition.Numbered,
                isWrite: true,
                headers,
                asked.Timeout ?? Options.Timeout,
                cancellationToken,
                ReplyHeaders.OutcomeInSession(session.Id, turn.Sequence)).ConfigureAwait(false),
            header);
    }

    internal Task<(T Answer, Metadata Trailers)> CallAsync<T>(
        string operation, Attempt<T> attempt, Repetition repetition, bool isWrite, CancellationToken cancellationToken, TimeSpan? timeout = null) =>
            _cluster.CallAsync(operation, attempt, repetition, isWrite, DefaultHeaders(repetition), timeout ?? Options.Timeout, cancellationToken);

    /// <summary>A call without settings that changes nothing.</summary>
    internal async Task<T> QueryAsync<T>(string operation, Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        (await CallAsync(operation, Attempts.Of(call), Repetition.Harmless, isWrite: false, cancellationToken).ConfigureAwait(false)).Answer;

    /// <summary>A change without settings. Even an idempotent one is not retried: the retry could undo what another client did in between.</summary>
    internal async Task<T> ChangeAsync<T>(string operation, Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        (await CallAsync(operation, Attempts.Of(call), Repetition.OnlyIfNotBegun, isWrite: true, cancellationToken).ConfigureAwait(false)).Answer;

    private CallSettings Settle(CallSettings? settings) => settings?.Over(Options.Defaults) ?? Options.Defaults;

    /// <summary>A change without settings of its own has the client's write concern, unless that asks for less than the commit that it needs.</summary>
    private Metadata DefaultHeaders(Repetition repetition) =>
        repetition != Repetition.Harmless && Options.Defaults.WriteConcern is { IsEarly: false } ? ReplyHeaders.Of(Options.Defaults, isWrite: true, null) : [];

    private (T Answer, ReplyInfo Info) Noted<T>((T Answer, Metadata Trailers) done, Func<T, ResponseHeader?> header, bool isWrite = true)
    {
        Seen.Note(header(done.Answer), isWrite);
        return (done.Answer, ReplyHeaders.Read(done.Trailers, header(done.Answer)));
    }
}
