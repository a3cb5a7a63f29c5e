using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Server.Standby;
using Veche.Server.Tests.Auth;
using Veche.Store.Standby;
using static Veche.Server.Tests.Auth.LaggingMember;
using static Veche.Server.Tests.Standby.ScriptedCluster;

namespace Veche.Server.Tests.Standby;

/// <summary>The leader or the cluster's role changes while a member calls another Veche cluster.</summary>
public sealed class SourceRaceTests : IDisposable
{
    private readonly ScriptedCluster _other = new();

    private LaggingMember Member => _other.Member;

    public void Dispose() => _other.Dispose();

    [Fact]
    public async Task A_new_leader_does_not_fence_the_source_for_an_attempt_that_the_last_leader_aborted()
    {
        _other.Follow();
        _other.Do(new() { BeginTakeover = new() { TimeoutMs = 3_600_000 } });
        Member.AcknowledgeCommand(_other.Entry(new() { AbortTakeover = new() }));
        await using StandbyRunner runner = NewRunner();
        runner.Start();
        await UntilAsync(() => !_other.Calls.IsEmpty);
        Assert.Equal("Fetch", _other.Calls.First());
    }

    [Fact]
    public async Task A_leader_that_is_deposed_during_a_fetch_proposes_nothing()
    {
        var askedLeader = new TaskCompletionSource();
        Member.Others = (_, _) =>
        {
            askedLeader.TrySetResult();
            return Task.FromResult(ReadOnlyMemory<byte>.Empty);
        };
        _other.Follow();
        _other.Answer = _ =>
        {
            _other.Answer = static _ => null;
            Member.Following = new Leadership(new MemberId(99), Term: 2);
            return new SourceReport(Report()) { Leases = { new SourceLease { Id = 7, TtlSeconds = 5 } } };
        };
        await using StandbyRunner runner = NewRunner();
        runner.Start();
        await UntilAsync(() => askedLeader.Task.IsCompleted || Member.Store.LeaseCount > 0);
        Assert.Equal(0, Member.Store.LeaseCount);
    }

    [Fact]
    public async Task A_download_is_abandoned_when_the_operator_names_the_source_again()
    {
        var copy = new StandbyCommand { Follow = new() { Source = _other.Remote, CheckedRevision = 1 } };
        _other.Do(copy);
        _other.Answer = static request => request switch { FetchRequest => Report(), StandbyStatusRequest => new StandbyStatus(), _ => null };
        await using StandbyRunner runner = NewRunner();
        runner.Start();
        await UntilAsync(() => _other.Calls.Contains("Snapshot"));
        _other.Do(copy);
        await UntilAsync(() => Member.Context.Standby.Status().Problem.Length > 0 || _other.Calls.Count(static call => call == "Snapshot") > 1);
    }

    [Fact]
    public async Task A_returning_primary_is_superseded_before_it_has_a_leader()
    {
        _other.Do(new() { SetStandby = new() { Standby = _other.Remote, OwnClusterId = Id } });
        SourceReport promoted = Report();
        promoted.State.History.Add(new Epoch { Id = 9, ForkRevision = 1, IsForced = true });
        _other.Answer = _ => promoted;
        await using StandbyRunner runner = NewRunner();
        await runner.AskStandbysAsync();
        Assert.False(Member.Context.Standby.IsPrimary);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_operators_command_does_nothing_when_another_came_while_the_source_was_asked(bool promotes)
    {
        StandbyService service = _other.NewService();
        _other.Follow();
        _other.Answer = request =>
        {
            _other.Follow();
            return request is TxnRequest ? new TxnResponse() : Report();
        };
        var context = new CallContext("test", []);
        Task call = promotes
            ? service.Promote(new PromoteRequest { Force = true }, context)
            : service.Follow(new FollowRequest { Endpoints = { _other.Remote.Endpoints }, CopyAgain = true }, context);
        Assert.Equal(StandbyErrors.Outdated.Message, (await RefusedAsync(() => call)).Text);
    }

    [Fact]
    public async Task A_member_of_the_source_catches_up_before_it_hashes_or_sends_its_state()
    {
        var snapshot = new Messages<SnapshotResponse>();
        snapshot.Complete();
        _other.Answer = request => request switch
        {
            StandbyStatusRequest { Linearizable: true } => new StandbyStatus(),
            HashKVRequest => new HashKVResponse(),
            SnapshotRequest => snapshot,
            _ => throw new InvalidOperationException($"unexpected {request.GetType().Name}"),
        };
        await using ISource source = _other.Sources.Open(_other.Remote);
        await source.HashAsync(1, default);
        await source.DownloadAsync(Stream.Null, static (_, _) => { }, default);
        Assert.Equal(["Status", "HashKV", "Status", "Snapshot"], _other.Calls);
    }

    [Fact]
    public async Task Hashes_are_compared_again_when_the_source_was_compacted_in_between()
    {
        _other.Follow();
        uint own = Member.Store.HashHistory(1, out _, out _);
        Queue<HashKVResponse> hashes = new([new() { Hash = own + 1, CompactRevision = 1 }, new() { Hash = own }]);
        _other.Answer = request => request is HashKVRequest ? hashes.Dequeue()
            : request is FetchRequest fetch ? Member.Store.Report(fetch) : new StandbyStatus();
        Assert.Equal(own, (await new Promotion(Member.Context, _other.Sources, _other.Commands).VerifyAsync(default)).SourceHash);
    }

    [Fact]
    public async Task A_promotion_is_reported_although_the_cluster_was_fenced_right_after_it()
    {
        _other.Follow();
        _other.Do(new() { BeginTakeover = new() });
        _other.Answer = static _ => Report();
        Task<PromoteReply> promoting = new Promotion(Member.Context, _other.Sources, _other.Commands).RunAsync(new PromoteRequest(), default);
        Member.Store.StandbyChanged = null;
        _other.Do(new() { Promote = new() { EpochId = 9, Revision = 1 } });
        _other.Do(new() { Fence = new() });
        Member.Context.Standby.Look();
        Assert.Equal(PromoteReply.Types.Outcome.Promoted, (await promoting).Outcome);
    }

    [Fact]
    public async Task A_gateways_hold_for_the_next_attempt_replaces_the_last()
    {
        _other.Follow();
        var service = new GatewaysService(Member.Context, _other.Commands);
        foreach (ulong attempt in (ulong[])[2, 5, 0])
        {
            StandbyState state = await service.Poll(new() { Gateway = new() { Name = "g", HeldAttempt = attempt } }, new CallContext("test", []));
            Assert.Equal(attempt, Assert.Single(state.Gateways).HeldAttempt);
        }
    }

    [Fact]
    public async Task A_call_logs_in_again_when_the_sources_users_have_changed()
    {
        string password = Path.GetTempFileName();
        Queue<string> tokens = new(["old", "new"]);
        _other.Answer = request => request is AuthenticateRequest ? new AuthenticateResponse { Token = tokens.Dequeue() }
            : tokens.Count > 0 ? throw Errors.Of(Store.Auth.AuthErrors.OldRevision)
            : Report();
        using var channels = new SourceChannels(_other.Remote.Endpoints, Member.Context.Options.Source with { User = "root", PasswordFile = password });
        await channels.CallAsync(
            static (member, options) => new Api.Replication.Standby.StandbyClient(member).FetchAsync(new(), options).ResponseAsync,
            Timeout.InfiniteTimeSpan,
            default);
        File.Delete(password);
        Assert.Equal(["Authenticate", "Fetch", "Authenticate", "Fetch"], _other.Calls);
    }

    private StandbyRunner NewRunner() => new(Member.Context, _other.Sources, _other.Commands, new StandbyLog(NullLogger.Instance));
}
