using Grpc.Core;
using Veche.Api.Accounts;
using Veche.Server.Accounts;
using Veche.Server.Auth;

namespace Veche.Server.Services;

/// <summary>Who causes the cluster's load, who renews a lease, and when revisions were made.</summary>
internal sealed class AccountingService(MemberContext member, ClusterAccounts accounts) : Accounting.AccountingBase
{
    public const int MaxRows = 1000;

    private const int DefaultRows = 10;

    public override async Task<AccountingReply> Top(TopRequest request, ServerCallContext context)
    {
        Func<TrafficRow, long> order = request.Sort switch
        {
            "" or "calls" => static row => row.Calls,
            "bytes" => static row => row.ReceivedBytes + row.SentBytes,
            "watches" => static row => row.Watches,
            "refusals" => static row => row.Refusals,
            _ => throw new RpcException(new Status(StatusCode.InvalidArgument, "veche: sort by calls, bytes, watches or refusals")),
        };
        IEnumerable<TrafficRow> Busiest(IEnumerable<TrafficRow> rows) => rows
            .GroupBy(static row => (row.Client, row.Prefix), static (_, same) => same.Aggregate(Add))
            .OrderByDescending(order)
            .ThenByDescending(static row => row.ReceivedBytes + row.SentBytes)
            .Take(request.Limit > 0 ? Math.Min(request.Limit, MaxRows) : DefaultRows);

        AccountingReply all = await AskAsRootAsync(new AccountingQuestion { Top = new() }, context).ConfigureAwait(false);
        return new AccountingReply { Missing = { all.Missing }, Clients = { Busiest(all.Clients) }, Prefixes = { Busiest(all.Prefixes) } };
    }

    public override async Task<AccountingReply> Renewers(RenewersRequest request, ServerCallContext context)
    {
        AccountingReply all = request.Leases.Count <= MaxRows
            ? await AskAsRootAsync(new AccountingQuestion { Renewers = new() { Leases = { request.Leases } } }, context).ConfigureAwait(false)
            : throw new RpcException(new Status(StatusCode.InvalidArgument, "veche: ask about at most 1,000 leases at once"));
        return new AccountingReply { Missing = { all.Missing }, Renewers = { all.Renewers.OrderBy(static one => one.AgeMs).DistinctBy(static one => one.Lease) } };
    }

    public override Task<AccountingReply> Times(TimesRequest request, ServerCallContext context) =>
        accounts.AskAllAsync(new AccountingQuestion { Times = new() }, context.CancellationToken);

    private static TrafficRow Add(TrafficRow sum, TrafficRow row)
    {
        sum.Calls += row.Calls;
        sum.ReceivedBytes += row.ReceivedBytes;
        sum.SentBytes += row.SentBytes;
        sum.Refusals += row.Refusals;
        sum.Watches += row.Watches;
        return sum;
    }

    private async Task<AccountingReply> AskAsRootAsync(AccountingQuestion question, ServerCallContext context)
    {
        AccountingReply all = await accounts.AskAllAsync(question, context.CancellationToken).ConfigureAwait(false);

        // The caller was let in by an older state, and authentication may have been turned on since.
        return member.Store.Auth.CheckAdministrator(context.Caller()) is { } denied ? throw Errors.Of(denied) : all;
    }
}
