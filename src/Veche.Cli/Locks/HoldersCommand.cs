using System.CommandLine;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Accounts;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Cli.Load;
using Veche.Server;
using Veche.Server.Services;

namespace Veche.Cli.Locks;

/// <summary><c>veche holders</c>. The contenders of a lock or an election are the keys below its name, in the order of their creation.</summary>
internal static class HoldersCommand
{
    private const int LeasesAtOnce = 32;

    public static Command Create()
    {
        var name = new BytesArgument("NAME") { Description = "The lock or the election." };
        var limit = new Option<int>("--limit") { Description = "How many to list; more than 1000 lists 1000.", DefaultValueFactory = static _ => 100 };
        return new Command("holders", "List the holder and the waiters of a lock or an election, and the client that renews each lease.") { name, limit.From(1) }
            .Does((context, cancellationToken) => RunAsync(context, context.Parsed.GetValue(name)!, context.Parsed.GetValue(limit), cancellationToken));
    }

    private static async Task RunAsync(ClientContext context, ByteString name, int limit, CancellationToken cancellationToken)
    {
        KeyRange keys = KeyRange.Of(Server.Locks.Queue.PrefixOf(name), null, prefix: true, fromKey: false);
        var request = new RangeRequest
        {
            Key = keys.Key,
            RangeEnd = keys.End,
            Limit = Math.Min(limit, AccountingService.MaxRows),
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
        };
        RangeResponse queue = await context.Connection.RangeAsync(request, cancellationToken).ConfigureAwait(false);
        if (queue.Count == 0 && name.Span.EndsWith("/"u8))
        {
            // 'veche top' shows a lock by its prefix.
            await RunAsync(context, ByteString.CopyFrom(name.Span[..^1]), limit, cancellationToken).ConfigureAwait(false);
            return;
        }

        long[] ids = [.. queue.Kvs.Select(static kv => kv.Lease).Where(static id => id != 0).Distinct()];
        IList<Renewer> renewers = ids.Length == 0 ? [] : await RenewersAsync(context, ids, cancellationToken).ConfigureAwait(false);
        List<LeaseTimeToLiveResponse> leases = [];
        foreach (long[] some in ids.Chunk(LeasesAtOnce))
        {
            leases.AddRange(await Task.WhenAll(some.Select(id => context.Connection.LeaseAsync(id, cancellationToken))).ConfigureAwait(false));
        }

        Show(context, queue, [.. queue.Kvs.Select((kv, place) =>
        {
            LeaseTimeToLiveResponse? lease = leases.Find(one => one.ID == kv.Lease);
            Renewer? renewer = renewers.FirstOrDefault(one => one.Lease == kv.Lease);
            return new ContenderShape(
                place == 0 ? "holder" : "waiter", KeyShape.Of(kv)!, lease?.TTL, lease?.GrantedTTL,
                ClientShape.Of(renewer?.Client, renewer?.Port), renewer?.Member, renewer?.AgeMs);
        })]);
        if (queue.Count == 0 || queue.More)
        {
            context.Error.WriteLine(queue.More ? $"The first {queue.Kvs.Count} of {queue.Count}." : $"It is free: no key begins with {Texts.Quote(keys.Key)}");
        }
    }

    private static async Task<IList<Renewer>> RenewersAsync(ClientContext context, long[] leases, CancellationToken cancellationToken)
    {
        try
        {
            AccountingReply reply = await context.Connection.AccountsAsync(
                (accounts, options) => accounts.RenewersAsync(new() { Leases = { leases } }, options), cancellationToken).ConfigureAwait(false) ?? new();
            TopCommand.WarnOfMissing(reply, context.Error);
            return reply.Renewers;
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.NotAllowed)
        {
            context.Error.WriteLine("Only a user with the role root sees which client renews a lease.");
            return [];
        }
    }

    private static void Show(ClientContext context, RangeResponse queue, ContenderShape[] contenders)
    {
        List<string[]> rows = [.. contenders.Zip(queue.Kvs, static (one, kv) => new[]
        {
            one.Role,
            Texts.Safe(kv.Key),
            SafeText.Name(Texts.Printable(kv.Value)),
            one.Kv.Lease ?? "none",
            one.Ttl is null ? "never expires" : one.Ttl < 0 ? "expired" : $"{one.Ttl} of {one.GrantedTtl} s",
            one.Client is null ? "unknown" : $"{one.Client}, at {SafeText.Name(one.Member)}, {one.RenewedMsAgo / 1000} s ago",
        })];
        switch (context.Output.Format)
        {
            case OutputFormat.Json:
                context.Output.WriteJson(new HoldersShape(queue.Header.Revision, queue.Count, contenders), OutputJson.Lines.HoldersShape);
                break;
            case OutputFormat.Table when rows.Count > 0:
                context.Output.WriteTable(["role", "key", "value", "lease", "time left", "renewed by"], rows, "key");
                break;
            default:
                rows.ForEach(row => context.Output.WriteLine(string.Join('\t', row)));
                break;
        }
    }
}

internal sealed record HoldersShape(long Revision, long Count, ContenderShape[] Contenders);

internal sealed record ContenderShape(string Role, KeyShape Kv, long? Ttl, long? GrantedTtl, ClientShape? Client, string? Member, long? RenewedMsAgo);
