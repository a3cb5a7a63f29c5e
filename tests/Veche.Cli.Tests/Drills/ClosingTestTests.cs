using Veche.Api;
using Veche.Drills;
using Veche.Remote;

namespace Veche.Cli.Tests.Drills;

/// <summary>
/// The end of a drill at two voters and a learner, whose next revision is 11. A script has each member's first answers to HashKV, with bars between members.
/// </summary>
public sealed class ClosingTestTests
{
    private const string Denied = "etcdserver: permission denied", Learner = "etcdserver: rpc not supported for learner";
    private const string Compacted = "etcdserver: mvcc: required revision has been compacted";
    private const string NeedsRoot = "that the members agree on other keys than the drill's: HashKV needs the role root";

    private readonly Scene _scene = new() { Settings = new() { Plans = [], Prefix = "/", GivenMaxPause = Never, GivenRecoveryTimeout = Never } };
    private readonly List<long>[] _hashed = [[], [], []];

    /// <summary>Each entry makes one call of that method fail.</summary>
    private readonly List<string> _refused = [];
    private long _revision = 10, _compactRevision;

    private Recording Recording => _scene.Recording;

    private string Hashed => string.Join('|', _hashed.Select(static revisions => string.Join(' ', revisions)));

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public async Task Every_member_is_copied_between_two_writes_and_hashed_at_the_second(int compactRevision, bool wasCompacted)
    {
        _compactRevision = compactRevision;
        await RunAsync();
        Assert.Equal(["write", "copy", "copy", "copy", "write"], Recording.Calls.Select(static call => call.Name));
        Assert.Equal([0, 0, 11], _scene.Seen.Copies.Select(static copy => copy.Query!.Revision));
        Assert.Equal([new(0, 12, 1, 112), new(1, 12, 1, 112), new StoreHash(2, 12, 1, 112)], Recording.Hashes);
        Assert.Equal((12, wasCompacted), (Recording.LastRevision, Recording.WasCompacted));
        Assert.Empty(Recording.Unknowns.Concat(Recording.NotTested));
    }

    [Theory]
    [InlineData("|later|", "12 13 12|12 13|12 13", 13)]
    [InlineData("|compacted|", "12 13 12|12 13|12 13", 13)]
    [InlineData("|later later later|", "12 13 14 13|12 13 14|12 13 14", 14)]
    [InlineData("|learner|busy", "12 11|12 12|12 12", 12)]
    public async Task Hashes_are_asked_again_after_a_failure_and_at_a_new_revision_after_a_compaction(string script, string hashed, long revision)
    {
        await RunAsync(script);
        Assert.Equal(hashed, Hashed);
        Assert.Equal([revision, revision, revision], Recording.Hashes.Select(static hash => hash.Revision));
    }

    [Theory]
    [InlineData("||learner", true, -1, "", $"the hash of m3: {Learner}")]
    [InlineData("denied|busy|learner", true, 1, "", NeedsRoot)]
    [InlineData("denied|denied|learner", false, -1, $"the hash of m1: {Denied}|the hash of m2: {Denied}", $"the hash of m3: {Learner}")]
    [InlineData("denied|denied|", true, -1, $"the hash of m1: {Denied}|the hash of m2: {Denied}", "")]
    [InlineData(
        "ok ok denied|compacted compacted compacted|ok ok learner", true, -1,
        $"the hash of m1: {Denied}|the hash of m2: {Compacted}", $"the hash of m3: {Learner}")]
    [InlineData("zero zero||", false, -1, "m1 gives one hash for revisions 11 and 12, so it compares nothing", "")]
    public async Task A_hash_that_is_missing_or_says_nothing_is_reported(string script, bool hasIdentity, int absent, string unknowns, string notTested)
    {
        await RunAsync(script, hasIdentity, absent);
        Assert.Equal((unknowns, notTested), (string.Join('|', Recording.Unknowns), string.Join('|', Recording.NotTested)));
    }

    [Fact]
    public async Task Witnesses_and_removed_members_are_not_asked()
    {
        _scene.Targets[1] = _scene.Targets[1] with { Kind = TargetKind.Witness };
        Recording.Removed = [2];
        await RunAsync();
        Assert.Equal((0, "12 11||"), (Assert.Single(_scene.Seen.Copies).Member, Hashed));
    }

    [Fact]
    public async Task A_write_goes_to_an_absent_member_last_and_is_retried()
    {
        _refused.Add("Put");
        await RunAsync(absent: 0);
        Assert.Equal([(1, 0), (0, 11), (0, 12)], Recording.Calls.Where(static call => call.Name == "write").Select(call => (call.Member, call.Revision)));
    }

    [Fact]
    public async Task After_a_write_without_a_revision_only_the_copies_are_taken()
    {
        _revision = -1;
        await RunAsync();
        Assert.Equal((null, 3, "||"), (Recording.LastRevision, _scene.Seen.Copies.Length, Hashed));
        Assert.StartsWith("the last write failed", Assert.Single(Recording.Unknowns), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_watches_are_awaited()
    {
        _refused.AddRange(["Watch", "Watch", "Watch"]);
        await RunAsync(watches: true);
        Assert.Equal([12, 12], Recording.Watches.Select(static watch => watch.Through));
    }

    private async Task RunAsync(string script = "||", bool hasIdentity = false, int absent = -1, bool watches = false)
    {
        await using var members = new ScriptedMembers((member, method, request) => method switch
        {
            "Watch" when _revision < 12 => "busy",
            _ when _refused.Remove(method) => "busy",
            "Put" => new PutResponse { Header = new ResponseHeader { Revision = ++_revision } },
            "Range" when RangeRequest.Parser.ParseFrom(request).Revision is > 0 and long revision && revision < _compactRevision => Compacted,
            "Range" => new RangeResponse(),
            "Watch" => new WatchResponse { Created = true, Events = { new Event { Kv = new KeyValue { ModRevision = _revision } } } },
            _ => Hash(_hashed[member], script.Split('|')[member].Split(' '), HashKVRequest.Parser.ParseFrom(request).Revision),
        });
        await members.StartAsync();
        _scene.Targets[2] = _scene.Targets[2] with { Kind = TargetKind.Learner };
        Array.ForEach(_scene.Targets, target => _scene.Targets[target.Number] = target with { Endpoint = members.Endpoints[target.Number] });
        using var connection = new Connection(new ConnectionSettings { Endpoints = members.Endpoints, Timeout = Never });
        var load = new DrillLoad(connection, _scene.Settings, Recording, new SpaceGuard(_scene.Settings, new Dictionary<int, Quota>()));
        using var stop = new CancellationTokenSource();
        Task watching = watches ? load.WatchAsync(2, stop.Token) : Task.CompletedTask;
        await new ClosingTest(load, _scene.Settings, Recording, new HashSet<int> { absent }, hasIdentity).RunAsync(fromRevision: 2);
        await stop.CancelAsync();
        await watching;
    }

    private static object Hash(List<long> asked, string[] script, long revision)
    {
        asked.Add(revision);
        return script.ElementAtOrDefault(asked.Count - 1) switch
        {
            "denied" => Denied,
            "learner" => Learner,
            "compacted" => Compacted,
            "busy" => "busy",
            var word => new HashKVResponse { Hash = word == "zero" ? 0 : (uint)revision + 100, CompactRevision = word == "later" ? 2 : 1 },
        };
    }
}
