using Grpc.Core;
using Veche.Api;
using Veche.Remote;
using static Veche.Drills.RecordingClient;

namespace Veche.Drills;

/// <summary>
/// Lets one drill run at a time, by a key with a lease. Beside it is a note without a lease, which says what the drill would leave if it were killed now.
/// Both are below the default prefix whatever <c>--prefix</c> says, unless the user may not write there.
/// </summary>
internal sealed class DrillLock(Func<RecordingClient> newClient, DrillSettings settings, string? user)
{
    private const int LeaseSeconds = 15;
    private const int MaxNotes = 20;
    private const string NoHolder = "its holder was not told";
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(1);

    private readonly RecordingClient _client = newClient();
    private readonly string _holder = $"{settings.Run} on {Environment.MachineName}, process {Environment.ProcessId}";
    private string _parent = DrillSettings.DefaultParent;
    private long _lease;

    /// <summary>False when drills with another prefix do not see it.</summary>
    public bool IsClusterWide => _parent == DrillSettings.DefaultParent;

    private string Key => _parent + "lock";

    private string Notes => _parent + "unfinished/";

    /// <summary>The drill that holds the lock, and what others have left. It works without a quorum, which a killed drill may have taken away.</summary>
    public async Task<(string? Holder, string[] Leftovers)> LookAsync(bool hasQuorum)
    {
        Task<RangeResponse?> ReadAsync(string key, string end) => _client.AtAnyAsync(() =>
            _client.RangeAsync(new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Limit = MaxNotes }, hasQuorum ? "linearizable" : "stale"));
        RangeResponse? notes = await ReadAsync(Notes, DrillSettings.EndOf(Notes)).ConfigureAwait(false);
        if (notes is null && FallsBack())
        {
            notes = await ReadAsync(Notes, DrillSettings.EndOf(Notes)).ConfigureAwait(false);
        }

        string? holder = (await ReadAsync(Key, string.Empty).ConfigureAwait(false))?.Kvs.Select(static held => Texts.Printable(held.Value)).FirstOrDefault();
        return (holder, [.. (notes?.Kvs ?? []).Select(note => $"{Texts.Printable(note.Value)}, and this note with `veche del {Texts.Quote(note.Key)}`")]);
    }

    public static CommandFailedException Busy(string holder) => Refusals.Refusal(
        $"another drill is running: {holder}. If it was killed, its lock ends with its lease, after {LeaseSeconds} s unless the election timeout is long");

    /// <exception cref="CommandFailedException">Another drill has it, or the cluster refuses.</exception>
    public async Task AcquireAsync()
    {
        string? holder = await TakeAsync(_client).ConfigureAwait(false);
        holder = holder is null && FallsBack() ? await TakeAsync(_client).ConfigureAwait(false) : holder;
        if (holder != _holder)
        {
            Exception refusal = holder switch
            {
                null => DrillLoad.Refusal(_client, _parent, user),
                NoHolder => Refusals.Refusal($"the cluster compares wrongly: one transaction said that {Key} exists, and found no such key"),
                _ => Busy(holder),
            };
            await ReleaseAsync(keepsNote: true).ConfigureAwait(false);
            throw refusal;
        }
    }

    /// <summary>Renews the lease, and takes the lock again when it is gone. Returns the drill that has taken it instead, or null at the stop.</summary>
    public async Task<string?> KeepAsync(CancellationToken stop)
    {
        RecordingClient client = newClient();
        while (true)
        {
            await Task.Delay(RenewalInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
            {
                return null;
            }

            if (await client.KeepAliveAsync(Volatile.Read(ref _lease)).ConfigureAwait(false) is { TTL: <= 0 })
            {
                Volatile.Write(ref _lease, 0);
            }

            if (await client.RangeAsync(new RangeRequest { Key = Bytes(Key) }, "linearizable").ConfigureAwait(false) is { } read
                && read.Kvs.FirstOrDefault()?.Value.ToStringUtf8() != _holder
                && await TakeAsync(client).ConfigureAwait(false) is { } holder && holder != _holder)
            {
                return holder;
            }
        }
    }

    /// <summary>Notes the fault that is about to be caused, or that there is none. Null when that is stored under the lock; otherwise why not.</summary>
    public async Task<string?> NoteAsync(string? fault)
    {
        string text = $"the drill {_holder}, has not finished. {(fault is null ? "It left no fault" : $"Its fault may be in place: {fault}")}. "
            + $"Remove its keys with {settings.RemovalCommand}";
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = Bytes(Key), Target = Compare.Types.CompareTarget.Value, Value = Bytes(_holder) } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = Bytes(Notes + settings.Run), Value = Bytes(text) } } },
        };
        return await TransactAsync(_client, request).ConfigureAwait(false) is not { } reply ? _client.FailureText
            : reply.Succeeded ? null
            : "the drill has lost its lock";
    }

    /// <summary>When this fails, the lease ends by itself, and the note tells the next drill more than is left.</summary>
    public async Task ReleaseAsync(bool keepsNote)
    {
        if (!keepsNote)
        {
            var note = new DeleteRangeRequest { Key = Bytes(Notes + settings.Run) };
            await _client.AtAnyAsync(() => _client.SendAsync((member, options) => new KV.KVClient(member).DeleteRangeAsync(note, options)))
                .ConfigureAwait(false);
        }

        if (Volatile.Read(ref _lease) is not 0 and long lease)
        {
            await _client.AtAnyAsync(() => _client.SendAsync((member, options) =>
                new Lease.LeaseClient(member).LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease }, options))).ConfigureAwait(false);
        }
    }

    private static Task<TxnResponse?> TransactAsync(RecordingClient client, TxnRequest request) =>
        client.AtAnyAsync(() => client.SendAsync((member, options) => new KV.KVClient(member).TxnAsync(request, options)));

    private bool FallsBack()
    {
        bool fallsBack = _parent != settings.Parent && _client.Failure is RpcException { StatusCode: StatusCode.PermissionDenied };
        _parent = fallsBack ? settings.Parent : _parent;
        return fallsBack;
    }

    /// <summary>The holder afterwards; null when that is not known.</summary>
    private async Task<string?> TakeAsync(RecordingClient client)
    {
        if (Volatile.Read(ref _lease) == 0)
        {
            if (await client.AtAnyAsync(() => client.SendAsync(static (member, options) =>
                new Lease.LeaseClient(member).LeaseGrantAsync(new LeaseGrantRequest { TTL = LeaseSeconds }, options))).ConfigureAwait(false) is not { } lease)
            {
                return null;
            }

            Volatile.Write(ref _lease, lease.ID);
        }

        var request = new TxnRequest
        {
            Compare = { new Compare { Key = Bytes(Key), Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = Bytes(Key), Value = Bytes(_holder), Lease = Volatile.Read(ref _lease) } } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = Bytes(Key) } } },
        };
        return await TransactAsync(client, request).ConfigureAwait(false) is not { } reply ? null
            : reply.Succeeded ? _holder
            : reply.Responses is [{ ResponseRange.Kvs: [var held] }] ? Texts.Printable(held.Value)
            : NoHolder;
    }
}
