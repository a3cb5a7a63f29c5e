using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Standby;
using Outcome = Veche.Api.Replication.PromoteReply.Types.Outcome;

namespace Veche.Server.Tests.Standby;

/// <summary>What an operator is told about the source, for each state that it can be in.</summary>
public sealed class PromotionTests : IDisposable
{
    private readonly ScriptedCluster _source = new();

    public PromotionTests() => _source.Follow();

    public static MatrixTheoryData<string, bool> Sources => new(["", "unreachable", "no space", "it is fenced", "cluster 2b answers"], [false, true]);

    public void Dispose() => _source.Dispose();

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task A_forced_promotion_calls_the_source_writable_only_after_a_write_there(string problem, bool isDryRun)
    {
        AnswerWith(problem);

        PromoteReply reply = await PromoteAsync(new() { Force = true, DryRun = isDryRun, Bump = 500 });

        Assert.Equal((problem == "", 500), (reply.IsSourceWritable, reply.Bump));
        Assert.Contains(problem, reply.SourceProblem, StringComparison.Ordinal);
        Assert.Equal(isDryRun ? (ClusterRole.Standby, 1) : (ClusterRole.Primary, 501), (reply.Status.State.Role, reply.Status.Revision));
        Assert.Equal(!isDryRun, reply.Outcome == Outcome.Promoted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_that_is_promoted_before_a_pending_copy_lists_its_source_as_not_compared(bool needsCopy)
    {
        _source.Do(new() { Follow = new() { Source = _source.Remote, NeedsCopy = needsCopy } });
        AnswerWith("unreachable");

        PromoteReply reply = await PromoteAsync(new() { Force = true });

        Assert.Equal(needsCopy ? Store.Standby.RelatedClusters.NotCompared : "", Assert.Single(reply.Status.State.Standbys).Divergence);
    }

    [Fact]
    public async Task A_repeated_promotion_changes_nothing()
    {
        AnswerWith("unreachable");

        PromoteReply first = await PromoteAsync(new() { Force = true }), second = await PromoteAsync(new() { Force = true });

        Assert.Equal((Outcome.Promoted, Outcome.WasPrimary), (first.Outcome, second.Outcome));
        Assert.Equal((1_000_000_001, 1_000_000_001), (first.Status.Revision, second.Status.Revision));
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(600_001, 0)]
    [InlineData(0, -1)]
    [InlineData(0, (1L << 48) + 1)]
    public async Task A_timeout_or_bump_out_of_range_is_refused(long timeoutMs, long bump)
    {
        AnswerWith("");

        await Assert.ThrowsAsync<RpcException>(() => PromoteAsync(new() { Force = true, TimeoutMs = timeoutMs, Bump = bump }));

        Assert.Equal(ClusterRole.Standby, _source.Member.Store.Standby.Role);
    }

    [Theory]
    [InlineData(0ul, true)]
    [InlineData(ScriptedCluster.Id, true)]
    [InlineData(ScriptedCluster.Id + 1, false)]
    public async Task A_source_must_be_the_cluster_that_the_operator_names(ulong named, bool isAccepted)
    {
        AnswerWith("");
        var request = new FollowRequest { ClusterId = named, Endpoints = { _source.Remote.Endpoints } };

        Exception? refusal = await Record.ExceptionAsync(() => _source.Sources.IdentifyAsync(request, default));

        Assert.Equal(isAccepted ? null : "the source is cluster 2a, not 2b; check the endpoints", refusal?.Message);
    }

    [Theory]
    [InlineData("https://other.invalid:2379", 1)]
    [InlineData("https://root:secret@other.invalid:2379", 0)]
    [InlineData("https://other.invalid:2379/path", 0)]
    [InlineData("file:///data", 0)]
    public async Task Only_plain_client_URLs_are_learned_from_a_source(string advertised, int learned)
    {
        _source.Answer = _ => new SourceReport(ScriptedCluster.Report()) { Endpoints = { advertised } };
        await using ISource source = _source.Sources.Open(_source.Remote);

        Assert.Equal(learned, (await source.FetchAsync(new FetchRequest(), default)).Endpoints.Count);
    }

    private void AnswerWith(string problem) => _source.Answer = request => (request, problem) switch
    {
        (_, "unreachable") or (TxnRequest, "no space") => throw new RpcException(new Status(StatusCode.Unavailable, problem)),
        (TxnRequest, _) => new TxnResponse(),
        (_, "it is fenced") => new SourceReport(ScriptedCluster.Report()) { State = { Role = ClusterRole.Fenced } },
        (_, "cluster 2b answers") => new SourceReport(ScriptedCluster.Report()) { ClusterId = 0x2b },
        _ => ScriptedCluster.Report(),
    };

    private Task<PromoteReply> PromoteAsync(PromoteRequest request) =>
        new Promotion(_source.Member.Context, _source.Sources, _source.Commands).RunAsync(request, default);
}
