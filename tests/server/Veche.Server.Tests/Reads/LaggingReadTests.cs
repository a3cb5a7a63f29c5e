using Grpc.Core;
using Veche.Api;
using Veche.Hosting;
using Veche.Server.Tests.Auth;
using Veche.Store;
using Veche.Store.Backups;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Reads;

/// <summary>Another member has acknowledged revision 2, and this one has not applied it.</summary>
public sealed class LaggingReadTests : IDisposable
{
    private readonly LaggingMember _member = new();
    private readonly CallContext _context = new("/etcdserverpb.KV/Range", []);

    public LaggingReadTests() => _member.AcknowledgeCommand(new() { Put = new() { Key = B("a") } });

    public static TheoryData<string> Calls => ["range", "transaction", "stream"];

    public void Dispose() => _member.Dispose();

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task A_read_waits_only_for_a_revision_that_is_not_applied(string call)
    {
        Assert.Empty((await ReadAsync(call, 1)).Kvs);
        Assert.Equal(0, _member.Barriers);
        Assert.Single((await ReadAsync(call, 2)).Kvs);
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task A_revision_that_no_member_has_is_a_future_revision(string call) =>
        Assert.Equal(StoreErrors.FutureRevision.Message, (await RefusedAsync(() => ReadAsync(call, 3))).Text);

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task A_member_that_cannot_catch_up_sends_the_client_to_another(string call)
    {
        LoseQuorum();
        Assert.Equal(StatusCode.Unavailable, (await RefusedAsync(() => ReadAsync(call, 2))).Code);
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task A_serializable_read_has_the_write_if_its_metadata_asks_for_that(string call)
    {
        Assert.Empty((await ReadAsync(call, 0)).Kvs);
        _context.RequestHeaders.Add(MetadataNames.ReadConcern, "linearizable");

        Assert.Single((await ReadAsync(call, 0)).Kvs);
        Assert.Single(_context.ResponseTrailers.GetAll(MetadataNames.AgeMs));
    }

    [Fact]
    public async Task A_list_of_leases_has_one_that_another_member_has_granted()
    {
        _member.AcknowledgeCommand(new() { LeaseGrant = new() { ID = 7, TTL = 60 } });

        Assert.Equal(7, Assert.Single((await _member.Leases.LeaseLeases(new(), _context)).Leases).ID);
    }

    [Fact]
    public async Task A_list_of_roles_has_one_that_another_member_has_added()
    {
        using var passwords = new Server.Auth.Passwords(4);
        _member.AcknowledgeCommand(new() { Auth = new() { RoleAdd = new() { Name = "r" } } });

        Assert.Equal("r", Assert.Single((await _member.NewAuthService(passwords).RoleList(new(), _context)).Roles));
    }

    [Fact]
    public async Task A_snapshot_has_the_write()
    {
        Assert.Equal(2, await SnapshotRevisionAsync());
        Assert.Empty(_context.ResponseTrailers);
    }

    [Fact]
    public async Task A_snapshot_without_a_quorum_comes_with_a_warning()
    {
        LoseQuorum();
        Assert.InRange(await SnapshotRevisionAsync(), 0, 1);
        Assert.NotNull(_context.ResponseTrailers.Get(MetadataNames.Warning));
    }

    private void LoseQuorum()
    {
        _member.HeldBarriers = new();
        _member.HeldBarriers.SetException(new RefusedException(RefusalReason.TimedOut, "no quorum"));
    }

    private async Task<long> SnapshotRevisionAsync()
    {
        using var file = new MemoryStream();
        await _member.Maintenance.Snapshot(new SnapshotRequest(), new Writer<SnapshotResponse>(piece => piece.Blob.WriteTo(file)), _context);
        return BackupFile.Open(file, checkHash: true).Summarize().Revision;
    }

    private async Task<RangeResponse> ReadAsync(string call, long revision)
    {
        var range = new RangeRequest { Key = B("a"), Revision = revision, Serializable = true };
        switch (call)
        {
            case "range":
                return await _member.Keys.Range(range, _context);
            case "transaction":
                var read = new RequestOp { RequestRange = range };
                var request = new TxnRequest { Compare = { new Compare { Key = B("missing"), Version = 1 } }, Failure = { read } };
                return (await _member.Keys.Txn(request, _context)).Responses[0].ResponseRange;
            default:
                var whole = new RangeResponse();
                await _member.Keys.RangeStream(range, new Writer<RangeStreamResponse>(piece => whole.MergeFrom(piece.RangeResponse)), _context);
                return whole;
        }
    }

    private sealed class Writer<T>(Action<T> sent) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(T message) => WriteAsync(message, default);

        public Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            sent(message);
            return Task.CompletedTask;
        }
    }
}
