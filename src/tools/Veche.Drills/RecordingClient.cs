using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Checking.Histories;
using Veche.Remote;

namespace Veche.Drills;

/// <summary>
/// One process of the history. It never retries, since each attempt is an operation. After a failure it goes to the next of its members. It records
/// replies as they are and trusts nothing in them.
/// </summary>
internal sealed partial class RecordingClient(string name, Target[] members, Connection connection, DrillSettings settings, Recording recording)
{
    private const int PageKeys = 5000;

    private int _turns;
    private int _values;
    private string? _token;
    private string? _reached;

    public Target Member => members[_turns % members.Length];

    /// <summary>Why the last request failed.</summary>
    public Exception? Failure { get; private set; }

    public string FailureText => Failure is RpcException failure ? CallFailure.Describe(failure) : Failure?.Message ?? "no reply";

    private bool ReadsMayBeStale => settings.ReadConcern is not (null or "linearizable" or "lease");

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public string NextValue() => $"{name}-{++_values}";

    public void TurnToNextMember() => _turns++;

    public async Task<Call> ReadAsync(string key)
    {
        Call call = Begin(Function.Read, key, null) with { MayBeStale = ReadsMayBeStale };
        RangeResponse? reply = await RangeAsync(call.ToRequest().RequestRange, settings.ReadConcern).ConfigureAwait(false);
        return reply is null
            ? Failed(call, Outcome.Fail) : Answered(With(call, reply) with { Value = reply.Kvs.FirstOrDefault()?.Value.ToStringUtf8() }, reply.Header);
    }

    public async Task<Call> ListAsync(string key, Query query)
    {
        Call call = Begin(Function.List, key, null) with { Query = query, MayBeStale = ReadsMayBeStale };
        RangeRequest request = call.ToRequest().RequestRange;
        return await RangeAsync(request, settings.ReadConcern).ConfigureAwait(false) is { } reply
            ? Answered(With(call, reply), reply.Header)
            : Failed(call, Outcome.Fail, isNormal: query.Revision > 0 && Failure is RpcException { StatusCode: StatusCode.OutOfRange });
    }

    /// <summary>Reads all of the drill's keys, in pages at one revision. A learner serves only its own state, which has to have reached a revision.</summary>
    public async Task<Call> CopyAsync(long reached)
    {
        var query = new Query(DrillSettings.EndOf(settings.Prefix));
        Call call = Begin(Function.Copy, settings.Prefix, null) with { Query = query, MayBeStale = Member.Kind == TargetKind.Learner };
        var request =
            new RangeRequest { Key = Bytes(settings.Prefix), RangeEnd = Bytes(query.End), Limit = PageKeys, Revision = call.MayBeStale ? reached : 0 };
        List<Item> found = [];
        RangeResponse? first = null;
        while (await RangeAsync(request, call.MayBeStale ? "stale" : "linearizable").ConfigureAwait(false) is { } page)
        {
            first ??= page;
            found.AddRange(page.Kvs.Select(Item.Of));
            if (!page.More || page.Kvs.Count == 0 || found.Count >= Math.Min(first.Count, Recording.MaxCalls))
            {
                query = query with { Revision = call.MayBeStale ? reached : 0 };
                return Answered(call with { Query = query, Found = found, Count = first.Count, More = page.More }, first.Header);
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
            request.Revision = request.Revision > 0 ? request.Revision : first.Header?.Revision ?? 0;
        }

        return Failed(call, Outcome.Fail);
    }

    public async Task<Call> PutAsync(string key, string value, string? concern, bool wantsPrevious = false, long lease = 0)
    {
        Call call = Begin(lease == 0 ? Function.Write : Function.Attach, key, value) with { WantsPrevious = wantsPrevious, Lease = lease };
        PutRequest request = call.ToRequest().RequestPut;
        if (await SendAsync((member, options) => new KV.KVClient(member).PutAsync(request, options), (MetadataNames.WriteConcern, concern))
            .ConfigureAwait(false) is not { } reply)
        {
            return Failed(call, OutcomeOfFailure());
        }

        bool isEarly = reply.Header is not { Revision: not 0 } && _reached is not (null or "majority");
        return Answered(call with { Found = reply.PrevKv is { } previous ? [Item.Of(previous)] : [], IsEarly = isEarly }, reply.Header);
    }

    /// <summary>Without the write concern, since a transaction cannot be answered before its commit. Either branch ends with a read of the key.</summary>
    public async Task<Call> CompareAndSetAsync(string key, string expected)
    {
        Call call = Begin(Function.Cas, key, NextValue()) with { Expected = expected };
        TxnRequest request = call.ToRequest().RequestTxn;
        if (await SendAsync((member, options) => new KV.KVClient(member).TxnAsync(request, options)).ConfigureAwait(false) is not { } reply)
        {
            return Failed(call, OutcomeOfFailure());
        }

        // No key has the count -1, so a reply of another shape is judged wrong.
        RangeResponse range = (reply.Succeeded, reply.Responses) switch
        {
            (true, [{ ResponsePut: not null }, { ResponsePut: not null }, { ResponseRange: { } last }]) => last,
            (false, [{ ResponseRange: { } only }]) => only,
            _ => new RangeResponse { Count = -1 },
        };
        return Answered(With(call, range), reply.Header, reply.Succeeded ? Outcome.Ok : Outcome.Fail);
    }

    public async Task<Call> DeleteAsync(string key)
    {
        Call call = Begin(Function.Delete, key, null);
        DeleteRangeRequest request = call.ToRequest().RequestDeleteRange;
        return await SendAsync((member, options) => new KV.KVClient(member).DeleteRangeAsync(request, options)).ConfigureAwait(false) is { } reply
            ? Answered(call with { Found = [.. reply.PrevKvs.Select(Item.Of)], Count = reply.Deleted }, reply.Header)
            : Failed(call, OutcomeOfFailure());
    }

    /// <summary>Records that a stream has just failed.</summary>
    public void RecordFailure(Function function, string key) => Failed(Begin(function, key, null), Outcome.Fail);

    /// <summary>A read that is not recorded. Null when it fails.</summary>
    public Task<RangeResponse?> RangeAsync(RangeRequest request, string? concern)
    {
        request.Serializable = concern == "stale";
        return SendAsync(
            (member, options) => new KV.KVClient(member).RangeAsync(request, options), (MetadataNames.ReadConcern, concern), (MetadataNames.After, _token));
    }

    /// <summary>A request that is not recorded. Null when it fails.</summary>
    public Task<T?> SendAsync<T>(Connection.Call<T> call, params (string Name, string? Value)[] metadata)
        where T : class => TryAsync(
            async (member, headers) =>
            {
                using AsyncUnaryCall<T> sent = call(member, new CallOptions(headers, DateTime.UtcNow + settings.RequestTimeout));
                T reply = await sent.ConfigureAwait(false);
                _token = settings.ReadConcern is "session" or "causal" ? sent.GetTrailers().GetValue(MetadataNames.Token) ?? _token : null;
                _reached = sent.GetTrailers().GetValue(MetadataNames.Reached);
                return reply;
            },
            metadata);

    /// <summary>The same for a stream.</summary>
    public async Task<T?> TryAsync<T>(Func<CallInvoker, Metadata, Task<T>> call, params (string Name, string? Value)[] metadata)
        where T : class
    {
        Metadata headers = [.. metadata.Where(static entry => entry.Value is not null).Select(static entry => new Metadata.Entry(entry.Name, entry.Value!))];
        try
        {
            return await connection.CallOnceAsync(Member.Endpoint, headers, call).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RpcException or CommandFailedException)
        {
            Failure = exception;
            _turns++;
            return null;
        }
    }

    /// <summary>Tries each member once, for a request that is safe to repeat. Null when all fail.</summary>
    public async Task<T?> AtAnyAsync<T>(Func<Task<T?>> attempt)
        where T : class
    {
        T? reply = null;
        for (int tried = 0; tried < members.Length && reply is null; tried++)
        {
            reply = await attempt().ConfigureAwait(false);
        }

        return reply;
    }

    private static Call With(Call call, RangeResponse reply) => call with { Found = [.. reply.Kvs.Select(Item.Of)], Count = reply.Count, More = reply.More };

    /// <summary>etcd may store a put and still answer that it has no space, so few refusals prove that nothing happened.</summary>
    private Outcome OutcomeOfFailure() => Failure is RpcException failure && !CallFailure.WasNotBegun(failure) ? Outcome.Info : Outcome.Fail;

    private Call Begin(Function function, string key, string? value) =>
        new(name, Member.Number, function, key, value, recording.Pending[this] = Recording.NowNs, 0, Outcome.Info);

    private Call Answered(Call call, ResponseHeader? header, Outcome outcome = Outcome.Ok) => End(call with
    {
        Outcome = outcome,
        IsAnswered = true,
        Revision = header?.Revision ?? 0,
        Term = header?.RaftTerm ?? 0,
        From = (header?.ClusterId ?? 0, header?.MemberId ?? 0),
    });

    /// <summary>A token that has expired is normal too: the next call logs in again.</summary>
    private Call Failed(Call call, Outcome outcome, bool isNormal = false) => End(call with
    {
        Outcome = outcome,
        Error = isNormal || (Failure is RpcException failure && CallFailure.AsksForNewLogin(failure)) ? null : FailureText,
    });

    private Call End(Call call)
    {
        call = call with { EndNs = Recording.NowNs };
        recording.Calls.Enqueue(call);
        recording.Pending.TryRemove(this, out _);
        return call;
    }
}
