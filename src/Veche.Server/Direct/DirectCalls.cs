using System.Diagnostics;
using Veche.Api;
using Veche.Server.Admission;
using Veche.Server.Services;
using Veche.Store;

namespace Veche.Server.Direct;

/// <summary>
/// The methods that are called most. They are answered from the connection itself, without the layers between it and gRPC, which cost more than a small read. They
/// pass the same guards. A call that is unusual in any way goes to gRPC, and so does what cannot be read: nobody has acted on it yet.
/// </summary>
internal sealed class DirectCalls(
    MemberContext member, CallGuards guards, KeyValueService keys, EarlyRefusal refusal, ActivitySource activities, DiagnosticListener listener)
{
    private readonly DirectMethod _put = new DirectMethod<PutRequest, PutResponse>(
        EarlyRefusal.Put, guards.Before<PutRequest, PutResponse>(keys.Put), UsualMessages.ParsePut, static _ => true);
    private readonly DirectMethod _deleteRange = new DirectMethod<DeleteRangeRequest, DeleteRangeResponse>(
        EarlyRefusal.DeleteRange,
        guards.Before<DeleteRangeRequest, DeleteRangeResponse>(keys.DeleteRange),
        static (message, _) => DeleteRangeRequest.Parser.ParseFrom(message),
        static _ => true);
    private readonly DirectMethod _range = new DirectMethod<RangeRequest, RangeResponse>(
        "/etcdserverpb.KV/Range",
        guards.Before<RangeRequest, RangeResponse>(keys.Range),
        static (message, _) => UsualMessages.ParseRange(message),
        static range => range.RangeEnd.IsEmpty);
    private readonly DirectMethod _txn = new DirectMethod<TxnRequest, TxnResponse>(
        "/etcdserverpb.KV/Txn", guards.Before<TxnRequest, TxnResponse>(keys.Txn), UsualMessages.ParseTxn, static txn => !RequestValidator.IsReadOnly(txn));

    /// <summary>A longer request falls back to Kestrel. It is less than the stream's window, so a direct call needs no WINDOW_UPDATE.</summary>
    public int MaxMessageBytes { get; } = Math.Min(member.Options.MaxRequestBytes, Http2.ConnectionLimits.StreamWindow / 4 * 3);

    /// <summary>Somebody follows calls through the program (OpenTelemetry does): gRPC says there what became of each.</summary>
    public bool AreFollowed => activities.HasListeners() || listener.IsEnabled();

    /// <summary>Who calls has to be found out, which may take long.</summary>
    public bool HaveCallers => member.Store.Auth.IsEnabled;

    /// <summary>The method of a path, or null.</summary>
    public DirectMethod? Find(string path) =>
        path == _put.Path ? _put : path == _range.Path ? _range : path == _txn.Path ? _txn : path == _deleteRange.Path ? _deleteRange : null;

    /// <summary>Whether there is no room for a call, whatever it says.</summary>
    public bool RefusesAtOnce(DirectMethod method, ClientShare? client) => refusal.Refuses(method.Path, client);
}
