using Google.Protobuf;
using Veche.Api;
using Veche.Server;
using Veche.Server.Semantics;

namespace Veche.Cli.Tests.Client;

/// <summary>A member is copied, and both sides go on with random writes under the same ids, terms and revisions.</summary>
public sealed class KeptCopyTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("veche-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [InlineData(1, false, "nobody")]
    [InlineData(2, true, "operator")]
    [InlineData(3, true, "nobody", Traits = ["Category", "Slow"])]
    [InlineData(4, true, "logs")]
    public async Task The_writes_of_a_copy_are_applied_again_and_those_of_the_cluster_stay(int seed, bool compacts, string whoKnowsFork)
    {
        bool knowsFork = whoKnowsFork != "nobody";
        var random = new Random(seed);
        VecheServer first = await StartAsync("kept");
        await WriteAsync(first, random, compacts: false);
        long fork = first.Member.Store.CurrentRevision;
        Api.Members.DescribeReply shared = HistoryOf(first);
        await first.DisposeAsync();
        Copy("kept", "live");
        Copy("kept/member/store", "old-store");

        VecheServer given = await StartAsync("kept");
        await WriteAsync(given, random, compacts);
        Dictionary<string, string> kept = StateOf(given);
        string file = Path.Combine(_home, "lost.jsonl");
        await using VecheServer live = await StartAsync("live");
        await live.Member.Host.ReadBarrierAsync();
        string[] extract = ["rollback", "extract", Path.Combine(_home, "kept"), file, $"--endpoints={live.ClientAddresses[0]}"];
        Assert.Contains("a member runs on", (await Run.CommandAsync(extract)).Error, StringComparison.Ordinal);
        Assert.True(Server.Membership.MemberHistory.AreForked(HistoryOf(given), HistoryOf(live)));
        Assert.False(Server.Membership.MemberHistory.AreForked(HistoryOf(given), shared));
        Ended status = await Run.CommandAsync("status", $"--endpoints={given.ClientAddresses[0]},{live.ClientAddresses[0]}");
        Assert.Contains("several processes answer under one member id", status.Output, StringComparison.Ordinal);
        await given.DisposeAsync();

        // As after a crash, its writes are only in its log.
        Directory.Delete(Path.Combine(_home, "kept/member/store"), recursive: true);
        Copy("old-store", "kept/member/store");
        if (whoKnowsFork != "logs")
        {
            File.Delete(Path.Combine(_home, "kept/member/log/lineage"));
        }

        HashSet<string> changed = await WriteAsync(live, random, compacts);
        Dictionary<string, string> before = StateOf(live);
        Assert.Equal(2, (await Run.CommandAsync([.. extract, "--fork-revision=9999"])).Code);
        Ended extracted = await Run.CommandAsync(whoKnowsFork == "operator" ? [.. extract, $"--fork-revision={fork}"] : extract);
        Assert.True(extracted.Code == 0, extracted.Error);
        Assert.Contains("exists", (await Run.CommandAsync(extract)).Error, StringComparison.Ordinal);
        await Run.CommandAsync("rollback", "reapply", file, extract[^1]);

        Dictionary<string, string> after = StateOf(live);
        IReadOnlyList<RollbackRecord> records = RollbackRecord.ReadFile(file);
        Assert.All(changed.Where(before.ContainsKey), key => Assert.Equal(before[key], after[key]));
        Assert.Equal(compacts && !knowsFork, records.Any(static record => record.Lost == "unknown"));
        string[] lacking = [.. kept.Keys.Union(after.Keys).Except(changed).Where(key => kept.GetValueOrDefault(key) != after.GetValueOrDefault(key))];
        Assert.Empty(compacts && !knowsFork ? lacking.Except(records.Select(static record => record.Key)) : lacking);
        Assert.Equal(["kept", "live", "lost.jsonl", "old-store"], Directory.GetFileSystemEntries(_home).Select(Path.GetFileName).Order());

        await Run.CommandAsync("rollback", "reapply", file, "--force", extract[^1]);
        Assert.Empty(after.Keys.Except(StateOf(live).Keys));
    }

    [Fact]
    public async Task A_copy_with_users_is_read_as_root()
    {
        async Task DoAsync(VecheServer server, params string[] lines)
        {
            foreach (string line in lines)
            {
                Ended ended = await Run.CommandAsync([.. line.Split(' '), $"--endpoints={server.ClientAddresses[0]}", "--user=root:secret"]);
                Assert.True(ended.Code == 0, ended.Error);
            }
        }

        await using (VecheServer first = await StartAsync("kept"))
        {
            await DoAsync(first, "user add root:secret", "user grant-role root root", "auth enable");
        }

        Copy("kept", "live");
        await using (VecheServer given = await StartAsync("kept"))
        {
            await DoAsync(given, "put lost 1");
        }

        await using VecheServer live = await StartAsync("live");
        await DoAsync(live, $"rollback extract {_home}/kept {_home}/lost.jsonl", $"rollback reapply {_home}/lost.jsonl");
        Assert.Equal(1, live.Member.Store.Keys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_salvage_of_both_sides_names_their_fork_and_saves_the_one_that_the_operator_chooses(bool logsAreDamaged)
    {
        var random = new Random(1);
        async Task<int> GoOnAsync(string name)
        {
            await using VecheServer server = await StartAsync(name);
            await WriteAsync(server, random, compacts: false);
            return StateOf(server).Count;
        }

        await GoOnAsync("one");
        Copy("one", "other");
        await GoOnAsync("other");
        Dictionary<string, int> keys = new() { ["one"] = await GoOnAsync("one"), ["other"] = await GoOnAsync("other") };
        foreach (string segment in logsAreDamaged ? Directory.GetFiles(_home, "wal-0*", SearchOption.AllDirectories) : [])
        {
            using FileStream damaged = File.OpenWrite(segment);
            damaged.Position = 1000;
            damaged.Write("damage"u8);
        }

        string file = Path.Combine(_home, "saved.db");
        string[] salvage = ["snapshot", "salvage", file, Path.Combine(_home, "one"), Path.Combine(_home, "other")];
        Ended refused = await Run.CommandAsync(salvage);
        Assert.Equal((1, false), (refused.Code, File.Exists(file)));
        Assert.Matches("two histories.* of its own after revision 31,", refused.Error);
        foreach (string side in refused.Error.TrimEnd().Split("Choose with --history ")[1].Split(" or --history "))
        {
            Assert.Matches($"(?s)left out: .*saved {keys[Path.GetFileName(side)]} keys", (await Run.CommandAsync([.. salvage, "--history", side])).Output);
            File.Delete(file);
        }
    }

    private static Api.Members.DescribeReply HistoryOf(VecheServer server)
    {
        var reply = new Api.Members.DescribeReply();
        Server.Membership.MemberHistory.Describe(server.Member, reply);
        return reply;
    }

    private static Dictionary<string, string> StateOf(VecheServer server) =>
        server.Member.Store.Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }).Kvs
            .ToDictionary(static kv => kv.Key.ToStringUtf8(), static kv => kv.Value.ToStringUtf8());

    private static async Task<HashSet<string>> WriteAsync(VecheServer server, Random random, bool compacts)
    {
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var kv = new KV.KVClient(channel);
        HashSet<string> changed = [];
        for (int i = 0; i < 30; i++)
        {
            var request = new TxnRequest();
            foreach (int number in Enumerable.Range(0, 4).Select(_ => random.Next(200)).Distinct())
            {
                changed.Add($"k{number}");
                var key = ByteString.CopyFromUtf8($"k{number}");
                request.Success.Add(random.Next(4) == 0
                    ? new RequestOp { RequestDeleteRange = new() { Key = key } }
                    : new RequestOp { RequestPut = new() { Key = key, Value = ByteString.CopyFromUtf8($"v{random.Next()}") } });
            }

            long revision = (await kv.TxnAsync(request)).Header.Revision;
            if (compacts && i == 20)
            {
                await kv.CompactAsync(new CompactionRequest { Revision = revision });
            }
        }

        return changed;
    }

    private Task<VecheServer> StartAsync(string name) => Run.MemberAsync(options => options with { Memory = false, DataDirectory = Path.Combine(_home, name) });

    private void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(Path.Combine(_home, from), "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(_home, to, Path.GetRelativePath(Path.Combine(_home, from), file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
