using Grpc.Core;
using Veche.Api;
using Veche.Api.Accounts;
using Veche.Api.Members;
using Veche.Cli.Keys;
using Veche.Remote;

namespace Veche.Cli.Client;

/// <summary>Reads that several commands make on their way.</summary>
internal static class CommonReads
{
    public static Task<RangeResponse> RangeAsync(this Connection connection, RangeRequest request, CancellationToken cancellationToken) =>
        connection.ReadAsync((member, options) => new KV.KVClient(member).RangeAsync(request, options), Need.Read(request.Key, request.RangeEnd), cancellationToken);

    /// <summary>The cluster's id and current revision, if the user may read these keys.</summary>
    public static async Task<ResponseHeader> HeaderAsync(this Connection connection, KeyRange keys, CancellationToken cancellationToken) =>
        (await connection.RangeAsync(new RangeRequest { Key = keys.Key, RangeEnd = keys.End, CountOnly = true }, cancellationToken).ConfigureAwait(false)).Header;

    public static Task<LeaseTimeToLiveResponse> LeaseAsync(this Connection connection, long id, CancellationToken cancellationToken) =>
        connection.ReadAsync((member, options) => new Lease.LeaseClient(member).LeaseTimeToLiveAsync(new() { ID = id }, options), Need.Root, cancellationToken);

    public static async Task<bool> IsCompactedAsync(this Connection connection, KeyRange keys, long revision, CancellationToken cancellationToken)
    {
        try
        {
            await connection.RangeAsync(new() { Key = keys.Key, Revision = revision, CountOnly = true }, cancellationToken).ConfigureAwait(false);
            return false;
        }
        catch (CommandFailedException exception) when (exception.Refusal?.Detail == Store.StoreErrors.Compacted.Message)
        {
            return true;
        }
    }

    /// <summary>A member's lineage and commit index; empty from etcd.</summary>
    public static async Task<DescribeReply> HistoryAsync(this Connection connection, CancellationToken cancellationToken)
    {
        try
        {
            DescribeReply reply = await connection.ReadAsync(
                static (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new(), options), Need.Root, cancellationToken)
                .ConfigureAwait(false);
            return new DescribeReply { Lineage = reply.Lineage, CommitIndex = reply.CommitIndex };
        }
        catch (CommandFailedException exception) when (exception.Refusal?.StatusCode == StatusCode.Unimplemented || exception.Code == ExitCode.NotAllowed)
        {
            return new DescribeReply();
        }
    }

    /// <returns>Null from etcd and from earlier versions of Veche.</returns>
    public static async Task<AccountingReply?> AccountsAsync(
        this Connection connection, Func<Accounting.AccountingClient, CallOptions, AsyncUnaryCall<AccountingReply>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await connection.ReadAsync((member, options) => call(new(member), options), Need.Root, cancellationToken).ConfigureAwait(false);
        }
        catch (CommandFailedException exception) when (exception.Refusal?.StatusCode == StatusCode.Unimplemented)
        {
            return null;
        }
    }
}
