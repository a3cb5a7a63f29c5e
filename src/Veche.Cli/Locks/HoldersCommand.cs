using System.CommandLine;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Accounts;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Load;
using Veche.Remote;
using Veche.Server.Services;

namespace Veche.Cli.Locks;

/// <summary><c>veche holders</c>. It lists a leader key of that name, and then the contenders.</summary>
internal static class HoldersCommand
{
    private const int LeasesAtOnce = 32;

    private static readonly Option<long?> Permits = new Option<long?>("--permits") { Description = "A semaphore's permit count. Default: no limit." }.From(1);

    public static Command Create()
    {
        var name = new BytesArgument("NAME") { Description = "The lock or the election." };
        var limit = new Option<int>("--limit") { Description = "Maximum entries to list, capped at 1000.", DefaultValueFactory = static _ => 100 };
        return new Command("holders", "List the holders and the waiters of a lock or an election, and the client that renews each lease.")
        {
            name, limit.From(1), Permits,
        }.Does((context, cancellationToken) => RunAsync(context, context.Parsed.GetValue(name)!, context.Parsed.GetValue(limit), cancellationToken));
    }

    private static async Task RunAsync(ClientContext context, ByteString name, int limit, CancellationToken cancellationToken)
    {
        LockQueue found = await LockQueue.ReadAsync(context.Connection, name, cancellationToken).ConfigureAwait(false);
        KeyValue[] leader = [.. (found.Named ?? []).Where(static kv => kv.Lease != 0)];
        var queue = new RangeResponse
        {
            Header = new() { Revision = found.Revision },
            Count = leader.Length + found.Queue.Count,
            Kvs = { leader.Concat(found.Queue).Take(Math.Min(limit, AccountingService.MaxRows)) },
        };
        if (queue.Count == 0 && found.OldestOther is null && name.Span.EndsWith("/"u8))
        {
            // 'veche top' shows a lock by its prefix.
            await RunAsync(context, ByteString.CopyFrom(name.Span[..^1]), limit, cancellationToken).ConfigureAwait(false);
            return;
        }

        long? permits = context.Parsed.GetValue(Permits);
        long holders = leader.Length + Math.Clamp(found.Sharing, 1, permits ?? long.MaxValue);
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
                place < holders ? "holder" : "waiter", KeyShape.Of(kv)!, lease?.TTL, lease?.GrantedTTL,
                ClientShape.Of(renewer?.Client, renewer?.Port), renewer?.Member, renewer?.AgeMs);
        })]);
        NotesOn(found, queue, Texts.Safe(name), permits).OfType<string>().ToList().ForEach(context.Error.WriteLine);
    }

    private static string?[] NotesOn(LockQueue found, RangeResponse shown, string name, long? permits) =>
    [
        shown.Kvs.Count < shown.Count ? $"The first {shown.Kvs.Count} of {shown.Count}." : null,
        found.Sharing > 1 && permits is null ? "It is shared. Of a semaphore with N permits only the first N hold it. N is not stored: add --permits N." : null,
        found.OldestOther is { } other ? $"{Texts.Safe(other.Key)} is no contender, but etcd's clients wait for every older key below {name}/." : null,
        shown.Count > 0 ? null
            : found.Named is null ? $"It has no contender. This user may not read the key {name}, which may be a leader key."
            : found.Named.Count > 0 ? $"It has no contender. The key {name} exists, without a lease."
            : found.OldestOther is null ? $"It is free: no key is {name} or begins with {name}/"
            : "It has no contender.",
    ];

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
