using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Server.Direct;
using Veche.Store.Watching;

namespace Veche.Server.Accounts;

/// <summary>Charges the messages of one streaming call to its client.</summary>
internal sealed class StreamAccount
{
    private static readonly object Key = new();

    private readonly ClientAccounts _accounts;
    private readonly ClientOrigin _origin;
    private readonly ByteString? _key;
    private bool _hasReceived;

    /// <summary>The first request is charged with the first response, when its user is known.</summary>
    private Request? _first;

    /// <param name="accounts">Of the member.</param>
    /// <param name="context">Keeps the account, for the call's handler.</param>
    /// <param name="request">Of a call that has only one.</param>
    public StreamAccount(ClientAccounts accounts, ServerCallContext context, object? request)
    {
        (_accounts, _origin, _key) = (accounts, ClientOrigin.Of(context), KeyPrefixes.KeyOf(request));
        context.UserState[Key] = this;
    }

    /// <summary>Known only once the handler has looked at a request.</summary>
    public string? User { get; set; }

    public byte[] Name => _origin.NameOf(User);

    public static StreamAccount? Of(ServerCallContext context) => (StreamAccount?)context.Noted(Key);

    public void Received(object? message, long bytes)
    {
        var request = new Request(KeyPrefixes.KeyOf(message), bytes);
        if (_hasReceived)
        {
            Charge(request);
        }
        else
        {
            (_first, _hasReceived) = (request, true);
        }
    }

    public void Sent(object? message, long bytes)
    {
        Charge(Interlocked.Exchange(ref _first, null));
        bool isRefusal = message is WatchResponse { Canceled: true } and ({ Created: true } or { CompactRevision: > 0 }) or LeaseKeepAliveResponse { TTL: <= 0 };
        _accounts.Add(Name, _key ?? KeyPrefixes.KeyOf(message), new Traffic(SentBytes: bytes, Refusals: isRefusal ? 1 : 0));
        if (message is LeaseKeepAliveResponse { TTL: > 0 } renewed)
        {
            _accounts.Renewers.Note(renewed.ID, Name, _origin.Port);
        }
    }

    public void CountWatches(WatchStream stream) => _accounts.WatchStreams[this] = stream;

    public void End(StatusCode code)
    {
        Charge(Interlocked.Exchange(ref _first, null));
        _accounts.WatchStreams.TryRemove(this, out _);
        if (ClientAccounts.IsRefusal(code))
        {
            _accounts.Add(Name, _key, new Traffic(Refusals: 1));
        }
    }

    private void Charge(Request? request)
    {
        if (request is not null)
        {
            _accounts.Add(Name, request.Key, new Traffic(Calls: 1, ReceivedBytes: request.Bytes));
        }
    }

    private sealed record Request(ByteString? Key, long Bytes);
}
