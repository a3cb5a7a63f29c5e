using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api.Accounts;
using Veche.Hosting;
using Veche.Server.Auth;
using Veche.Server.Direct;
using Veche.Store.Watching;

namespace Veche.Server.Accounts;

/// <summary>What each client asks of this member, and for which prefixes.</summary>
internal sealed class ClientAccounts(MemberClock clock)
{
    private static readonly object RefusedUser = new();

    private readonly Lock _lock = new();
    private readonly BusiestTable _clients = new();
    private readonly BusiestTable _prefixes = new();

    public LeaseRenewers Renewers { get; } = new(clock);

    public ConcurrentDictionary<StreamAccount, WatchStream> WatchStreams { get; } = new();

    /// <summary>Read for every call, and the coarse clock is cheaper.</summary>
    private long NowMs => clock.IsSystem ? Environment.TickCount64 : clock.NowMs;

    public static bool IsRefusal(StatusCode code) => code is not (StatusCode.OK or StatusCode.Cancelled);

    /// <summary>A user who may not call a method at all does not become the call's caller.</summary>
    public static void NoteRefusedUser(ServerCallContext context, string user) => context.UserState[RefusedUser] = user;

    /// <summary>A unary call has ended.</summary>
    public void AddCall(ServerCallContext context, object request, object? response, in Traffic traffic)
    {
        ClientOrigin origin = ClientOrigin.Of(context);
        byte[] client = origin.NameOf(context.Caller()?.User ?? (string?)context.Noted(RefusedUser));
        Add(client, KeyPrefixes.KeyOf(request), traffic);
        if (response is Api.LeaseGrantResponse granted)
        {
            Renewers.Note(granted.ID, client, origin.Port);
        }
    }

    public void Add(byte[] client, ByteString? key, in Traffic traffic)
    {
        long nowMs = NowMs;
        ReadOnlySpan<byte> prefix = key is null ? default : KeyPrefixes.Of(key);
        lock (_lock)
        {
            _clients.Add(client, traffic, nowMs);
            if (key is not null)
            {
                _prefixes.Add(prefix, traffic, nowMs);
            }
        }
    }

    /// <summary>A name may have two rows: its traffic, and its watches.</summary>
    public AccountingReply Read()
    {
        List<(ByteString, Traffic)> clients, prefixes;
        lock (_lock)
        {
            (clients, prefixes) = (_clients.Read(NowMs), _prefixes.Read(NowMs));
        }

        // Open watches are counted as the calls of two more tables, so that this too takes bounded memory.
        BusiestTable watchers = new(), watched = new();
        foreach ((StreamAccount account, WatchStream stream) in WatchStreams)
        {
            List<(ByteString Key, ByteString RangeEnd)> ranges = stream.Ranges();
            watchers.Add(account.Name, new Traffic(ranges.Count), 0);
            ranges.ForEach(range => watched.Add(KeyPrefixes.Of(range.Key), new Traffic(1), 0));
        }

        return new AccountingReply
        {
            Clients = { Rows(clients, watchers, static name => new TrafficRow { Client = ClientName.Parser.ParseFrom(name) }) },
            Prefixes = { Rows(prefixes, watched, static name => new TrafficRow { Prefix = name }) },
        };
    }

    private static IEnumerable<TrafficRow> Rows(List<(ByteString, Traffic)> recent, BusiestTable watches, Func<ByteString, TrafficRow> named)
    {
        foreach ((ByteString name, Traffic traffic) in recent)
        {
            TrafficRow row = named(name);
            (row.Calls, row.ReceivedBytes, row.SentBytes, row.Refusals) = traffic;
            yield return row;
        }

        foreach ((ByteString name, Traffic open) in watches.Read(0))
        {
            yield return new TrafficRow(named(name)) { Watches = open.Calls };
        }
    }
}
