using Google.Protobuf;
using Veche.Api;
using Veche.Drills;
using Veche.Drills.Judging;
using Veche.Remote;
using static Veche.Api.Compare.Types;
using static Veche.Api.RangeRequest.Types;

namespace Veche.Cli.Tests.Drills;

/// <summary>The drill's requests and its model, against a real member behind a proxy that breaks one thing.</summary>
[Trait("Category", "Slow")]
public sealed class SurveyTests
{
    private const string Answer = "wrong answer", Events = "wrong watch";
    private static readonly ByteString Nowhere = ByteString.CopyFromUtf8("/nowhere");
    private static readonly DrillSettings Patient =
        new() { Plans = [], Prefix = "/d/run/", RequestTimeout = Never, GivenMaxPause = Never, GivenRecoveryTimeout = Never };

    private static Dictionary<string, (string Kind, Action<IMessage> Change)> Breaks { get; } = new()
    {
        ["only values are compared"] = (Answer, Forced(true, static compare => compare.Target != CompareTarget.Value)),
        ["mod revisions never match"] = (Answer, Forced(false, static compare => compare.Target == CompareTarget.Mod)),
        ["values are cut"] = (Answer, On<PutRequest>(static put => put.Value = Cut(put.Value, 255))),
        ["watches from now begin in the past"] = (Events, On<WatchCreateRequest>(static watch => watch.StartRevision = Math.Max(1, watch.StartRevision))),
    };

    private static Dictionary<string, (string Kind, Action<IMessage> Change)> MoreBreaks { get; } = new()
    {
        ["leases always match"] = (Answer, Forced(true, static compare => compare is { Lease: > 1, Result: CompareResult.Equal })),
        ["no version is less"] = (Answer, Forced(false, static compare => compare is { Target: CompareTarget.Version, Result: CompareResult.Less })),
        ["only a range's first key is compared"] = (Answer, On<Compare>(static compare => compare.RangeEnd = ByteString.Empty)),
        ["only the first comparison counts"] = (Answer, On<TxnRequest>(static txn => txn.Compare.RemoveAt(1), static txn => txn.Compare.Count > 1)),
        ["nested comparisons are dropped"] = (Answer, On<RequestOp>(static op => op.RequestTxn?.Compare.Clear())),
        ["the failure branch is dropped"] = (Answer, On<TxnRequest>(static txn => txn.Failure.Clear())),
        ["ranges are sorted by key"] = (Answer, On<RangeRequest>(static range => range.SortTarget = SortTarget.Key)),
        ["a range's filter is dropped"] = (Answer, On<RangeRequest>(static range => range.MaxCreateRevision = 0)),
        ["a deletion takes one key"] = (Answer, On<DeleteRangeRequest>(static deletion => deletion.RangeEnd = ByteString.Empty)),
        ["large values are cut"] = (Answer, On<PutRequest>(static put => put.Value = Cut(put.Value, 65_535))),
        ["keys are cut"] = (Answer, On<PutRequest>(static put => put.Key = Cut(put.Key, 255))),
        ["a watch's filter is dropped"] = (Events, On<WatchCreateRequest>(static watch => watch.Filters.Clear())),
        ["every event has its previous value"] = (Events, On<WatchCreateRequest>(static watch => watch.PrevKv = true)),
        ["watches of one key begin now"] = (Events, On<WatchCreateRequest>(static watch => watch.StartRevision = 0, static watch => watch.RangeEnd.IsEmpty)),
    };

    public static TheoryData<string> BreakNames => [.. Breaks.Keys];

    public static TheoryData<string> MoreBreakNames => [.. MoreBreaks.Keys];

    [Fact]
    public async Task A_correct_member_agrees_with_the_model()
    {
        Evidence seen = await SurveyAsync(static _ => { }, Patient, drawn: 500);
        Assert.Equal("", Scene.Examples(Findings.Of(seen).Violations.Take(1)));
        Assert.Empty(seen.Recording.Unknowns.Concat(seen.Recording.NotTested));
        Assert.Empty(seen.ForeignDeletions);
        Assert.All(seen.Calls, static call => Assert.True(call.IsAnswered, call.Error));

        // With a compaction, that could make etcd's members differ.
        Assert.DoesNotContain(
            seen.Calls.Where(static call => call.Probe?.RequestTxn is not null).SelectMany(static call => Requests.Leaves(call.Probe!)),
            static leaf => leaf.RequestRange?.Revision > 0);
    }

    [Theory]
    [MemberData(nameof(BreakNames))]
    public Task A_broken_proxy_fails(string name) => AssertFoundAsync(Breaks[name]);

    [Theory]
    [MemberData(nameof(MoreBreakNames))]
    public Task So_does_one_that_breaks_a_rarer_request(string name) => AssertFoundAsync(MoreBreaks[name]);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Watches_of_one_key_or_from_now_that_get_nothing_are_not_passed(bool ofOneKey)
    {
        Action<IMessage> silence = On<WatchCreateRequest>(
            static watch => (watch.Key, watch.RangeEnd) = (Nowhere, ByteString.Empty), watch => ofOneKey ? watch.RangeEnd.IsEmpty : watch.StartRevision == 0);
        Evidence seen = await SurveyAsync(silence, Patient with { GivenRecoveryTimeout = TimeSpan.FromSeconds(1) });
        Assert.StartsWith("the watch at m1 of ", Assert.Single(seen.Recording.Unknowns), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_whose_comparisons_are_all_false_is_not_taken_for_a_busy_one()
    {
        await using var members = new ScriptedMembers(static (_, method, _) =>
            method == "Txn" ? new TxnResponse { Responses = { new ResponseOp { ResponseRange = new RangeResponse() } } } : new LeaseGrantResponse());
        await members.StartAsync();
        using var connection = new Connection(new ConnectionSettings { Endpoints = members.Endpoints, Timeout = Never });
        Target[] targets = [new(0, "m1", members.Endpoints[0], TargetKind.Voter)];
        var turn = new DrillLock(() => new RecordingClient("lock", targets, connection, Patient, new Recording(targets)), Patient, user: null);
        Assert.Contains("compares wrongly", (await Assert.ThrowsAsync<CommandFailedException>(turn.AcquireAsync)).Message, StringComparison.Ordinal);
    }

    private static async Task AssertFoundAsync((string Kind, Action<IMessage> Change) broken) =>
        Assert.Contains(broken.Kind, Findings.Of(await SurveyAsync(broken.Change, Patient)).Violations.Select(static violation => violation.Kind));

    private static async Task<Evidence> SurveyAsync(Action<IMessage> change, DrillSettings settings, int drawn = 0)
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await using var proxy = new BrokenProxy(cluster.Members[0].Endpoint, change);
        await proxy.StartAsync();
        using var connection = new Connection(new ConnectionSettings { Endpoints = [proxy.Endpoint], Timeout = Never });
        var member = new Target(0, "m1", proxy.Endpoint, TargetKind.Voter);
        var recording = new Recording([member]);
        var load = new DrillLoad(connection, settings, recording, new SpaceGuard(settings, new Dictionary<int, Quota>()));
        using var stop = new CancellationTokenSource();
        Task watching = load.WatchAsync(2, stop.Token);
        await load.SurveyAsync(member, new Random(1));

        RecordingClient client = load.Client("prober", member);
        var prober = new Prober(client, settings.Prefix + "probe/", new Random(2));
        for (int i = 0; i < drawn; i++)
        {
            await prober.SendAsync(prober.Draw());
        }

        Call last = await client.PutAsync(settings.Prefix + "end", "end", null);
        await load.AwaitWatchesAsync([member], last.Revision, stop.Token);
        await stop.CancelAsync();
        await watching;
        return new Evidence(recording, settings);
    }

    private static Action<IMessage> On<T>(Action<T> change, Func<T, bool>? applies = null) => message =>
    {
        if (message is T part && applies?.Invoke(part) != false)
        {
            change(part);
        }
    };

    private static Action<IMessage> Forced(bool holds, Func<Compare, bool> applies) => On(
        compare => (compare.Target, compare.Version, compare.Result) = (CompareTarget.Version, -1, holds ? CompareResult.Greater : CompareResult.Less),
        applies);

    private static ByteString Cut(ByteString bytes, int length) => ByteString.CopyFrom(bytes.Span[..Math.Min(length, bytes.Length)]);
}
