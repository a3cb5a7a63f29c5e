using System.Text.Json;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server;

namespace Veche.Cli.Tests.Client;

/// <summary>What a guide about looking after a cluster needs, against a member in this process.</summary>
public sealed class UpkeepCommandTests : IAsyncLifetime
{
    private VecheServer _server = null!;
    private string _endpoint = string.Empty;

    public async ValueTask InitializeAsync()
    {
        var address = new Uri($"http://127.0.0.1:{TestPorts.Free()}");
        _server = await Run.MemberAsync(options => options with { ListenClientUrls = [address], AdvertiseClientUrls = [address] });
        _endpoint = _server.ClientAddresses[0];
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task History_is_compacted_and_space_given_back()
    {
        for (int i = 0; i < 4; i++)
        {
            await VecheAsync("put", "k", "v");
        }

        Assert.Equal("compacted revision 4\n", (await VecheAsync("compact", "4", "--physical")).Output);
        Assert.Equal("{\"compacted\":5}\n", (await VecheAsync("compaction", "5", "-o", "json")).Output);
        await VecheAsync("put", "k", "v");
        Assert.Equal("compacted revision 6\n", (await VecheAsync("compact", "current", "--physical")).Output);
        Ended again = await VecheAsync("compact", "5");
        Assert.Equal(
            (1, true), (again.Code, again.Error.StartsWith("veche: etcdserver: mvcc: required revision has been compacted", StringComparison.Ordinal)));
        Assert.Equal($"Finished defragmenting etcd member[{_endpoint}]\n", (await VecheAsync("defrag", "--cluster")).Output);
        Assert.Contains("\"defragmented\":true", (await VecheAsync("defrag", "-o", "json")).Output, StringComparison.Ordinal);
        Assert.Equal(1, (await Run.CommandAsync("defrag", "--endpoints", "http://127.0.0.1:1")).Code);
    }

    [Fact]
    public async Task Du_lists_the_largest_prefixes_first()
    {
        await VecheAsync("put", "small/k", "v");
        await VecheAsync("put", "large/k", new string('v', 2048));
        await VecheAsync("put", "large/k", new string('v', 4096));
        Assert.Matches(@"(?s)large/\D+1\D+4\.0 KiB\D+2\.0 KiB.*small/.*\(total\)\D+2\D", (await VecheAsync("du", "-o", "table")).Output);
        using JsonDocument json = JsonDocument.Parse((await VecheAsync("du", "small/", "-o", "json")).Output);
        Assert.Equal("small/k", json.RootElement.GetProperty("largest").EnumerateArray().Single().GetProperty("prefix").GetString());
    }

    [Fact]
    public async Task Two_processes_under_one_id_are_not_called_healthy()
    {
        await using VecheServer twin = await Run.MemberAsync();
        Assert.Equal(_server.MemberId, twin.MemberId);
        foreach (string command in (string[])["status", "doctor"])
        {
            Ended ended = await Run.CommandAsync(command, "--endpoints", $"{_endpoint},{twin.ClientAddresses[0]}", "-o", "table");
            Assert.NotEqual(0, ended.Code);
            Assert.Contains("several processes answer under one member id", ended.Output + ended.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Autopilot_says_that_it_is_off()
    {
        Assert.StartsWith("autopilot is off", (await VecheAsync("autopilot", "status")).Output, StringComparison.Ordinal);
        Ended pause = await Run.CommandAsync("autopilot", "pause", "--endpoints", _endpoint);
        Assert.Equal((1, true), (pause.Code, pause.Error.Contains("autopilot is not on", StringComparison.Ordinal)));
        Assert.Equal(4, (await Run.CommandAsync("autopilot", "wait", "--endpoints", _endpoint, "--timeout", "1ms")).Code);
    }

    [Fact]
    public async Task Alarms_are_listed_and_turned_off()
    {
        Assert.Equal(new Ended(0, string.Empty, string.Empty), await VecheAsync("alarm", "list"));
        using GrpcChannel channel = GrpcChannel.ForAddress(_endpoint);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        ulong self = (await maintenance.StatusAsync(new StatusRequest())).Header.MemberId;
        await maintenance.AlarmAsync(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = self });
        Assert.Equal($"memberID:{self} alarm:NOSPACE \n", (await VecheAsync("alarm", "list")).Output);
        Assert.Equal($"{{\"alarms\":[{{\"member\":\"{self:x}\",\"alarm\":\"NOSPACE\"}}]}}\n", (await VecheAsync("alarm", "list", "-o", "json")).Output);
        Ended ill = await VecheAsync("endpoint", "health");
        Assert.Equal((1, $"{_endpoint} is unhealthy: alarms are active: NOSPACE\n"), (ill.Code, ill.Output));
        Assert.Contains("veche alarm disarm", (await VecheAsync("put", "k", "v")).Error, StringComparison.Ordinal);
        Assert.Contains("NOSPACE", (await VecheAsync("alarm", "disarm", "-o", "table")).Output, StringComparison.Ordinal);
        Assert.Equal("no alarm was active\n", (await VecheAsync("alarm", "list", "-o", "table")).Output);
        Assert.Equal(0, (await VecheAsync("put", "k", "v")).Code);
    }

    [Fact]
    public async Task Endpoints_tell_of_themselves()
    {
        await VecheAsync("put", "k", "v");
        Assert.StartsWith(
            $"{_endpoint} is healthy: successfully committed proposal: took = ",
            (await VecheAsync("endpoint", "health", "--cluster")).Output,
            StringComparison.Ordinal);
        Ended two = await Run.CommandAsync("endpoint", "health", "-o", "json", "--endpoints", $"{_endpoint},http://127.0.0.1:1");
        Assert.Equal(
            (1, "TrueFalse"),
            (two.Code, string.Concat(JsonDocument.Parse(two.Output).RootElement
                .EnumerateArray()
                .Select(static one => one.GetProperty("health").GetBoolean()))));
        Assert.Equal(10, (await VecheAsync("endpoint", "status")).Output.Split(',').Length);
        Assert.Equal(1, (await Run.CommandAsync("endpoint", "status", "--endpoints", "http://127.0.0.1:1")).Code);
        JsonElement hash = JsonDocument.Parse((await VecheAsync("endpoint", "hashkv", "-o", "json")).Output).RootElement[0];
        Assert.Equal((2, true), (hash.GetProperty("revision").GetInt64(), hash.GetProperty("hash").GetInt64() > 0));
        Assert.Contains(hash.GetProperty("hash").GetRawText(), (await VecheAsync("endpoint", "hashkv", "--rev", "2")).Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_lock_is_held_while_a_command_runs()
    {
        using var shell = ChildProcess.Shell(
            """
            inner='echo "$ETCD_LOCK_KEY $ETCD_LOCK_REV"; dotnet "$0" get l/ --prefix --keys-only --timeout 2m --endpoints "$1"; exit 7'
            dotnet "$0" lock l --ttl 120 --timeout 2m --endpoints "$1" -- sh -c "$inner" "$0" "$1" 2>&1
            echo $?
            """,
            ChildProcess.Program,
            _endpoint);
        string[] lines = (await ChildProcess.RestOfAsync(shell.Output)).Split('\n');
        Assert.True(lines.Length == 5, string.Join('\n', lines));
        Assert.Equal((lines[0].Split(' ')[0], "2", "7"), (lines[1], lines[0].Split(' ')[1], lines[3]));
        Assert.StartsWith("l/", lines[1], StringComparison.Ordinal);
        Assert.Equal("0\n", (await VecheAsync("get", "", "--prefix", "--count-only")).Output);
        Assert.Equal(2, (await VecheAsync("lock", "l", "no-such-program")).Code);
    }

    [Fact]
    public async Task A_lock_that_is_terminated_ends_its_command_and_is_held_until_that_has_exited()
    {
        const string Job = """
            trap 'dotnet "$0" get l/ --prefix --count-only --timeout 2m --endpoints "$1"; kill $!; exit 7' TERM
            tail -f /dev/null & echo started; wait
            """;
        using var holder = ChildProcess.Veche(
            "lock", "l", "--ttl=3600", "--timeout=2m", "--endpoints", _endpoint, "--", "sh", "-c", Job, ChildProcess.Program, _endpoint);
        await ChildProcess.LineWithAsync(holder.Output, "started");
        Assert.Equal(7, await holder.TerminateAsync());
        Assert.Equal(("1\n", "0\n"), (await ChildProcess.RestOfAsync(holder.Output), (await VecheAsync("get", "", "--prefix", "--count-only")).Output));
    }

    [Fact]
    public async Task Locks_and_elections_go_from_one_to_the_next()
    {
        using var limit = new CancellationTokenSource();
        foreach (string command in (string[])["lock", "elect"])
        {
            using var first = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
            using var next = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
            var firstOutput = new Lines();
            var nextOutput = new Lines();
            Task<int> holding = RunAsync(firstOutput, first.Token, command, "name", "--ttl=3600");
            await firstOutput.HasAsync(1);
            Task<int> waiting = RunAsync(nextOutput, next.Token, command, "name", "--ttl=3600");
            Assert.Empty(nextOutput.All);
            await first.CancelAsync();
            Assert.Equal(0, await holding);
            await nextOutput.HasAsync(1);
            Assert.NotEqual(firstOutput.All[0], nextOutput.All[0]);
            await next.CancelAsync();
            Assert.Equal(0, await waiting);
        }
    }

    [Fact]
    public async Task Who_leads_is_told_to_listeners()
    {
        using var limit = new CancellationTokenSource();
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
        var seen = new Lines();
        Task<int> listening = RunAsync(seen, limit.Token, "elect", "--listen", "name");
        var (ofFirst, ofSecond) = (new Lines(), new Lines());
        Task<int> first = RunAsync(ofFirst, leading.Token, "elect", "name", "a", "--ttl=3600");
        await Task.WhenAll(seen.HasAsync(2), ofFirst.HasAsync(2));
        await leading.CancelAsync();
        Assert.Equal(0, await first);
        Task<int> second = RunAsync(ofSecond, limit.Token, "elect", "name", "b", "--ttl=3600");
        await Task.WhenAll(seen.HasAsync(4), ofSecond.HasAsync(2));
        Assert.Equal(("a", "b"), (seen.All[1], seen.All[3]));
        await limit.CancelAsync();
        Assert.All(await Task.WhenAll(listening, second), static code => Assert.Equal(0, code));
    }

    [Fact]
    public async Task A_mirror_has_what_there_is_and_what_comes()
    {
        await using VecheServer other = await Run.MemberAsync();
        using var limit = new CancellationTokenSource();
        for (int i = 0; i < 3; i++)
        {
            await VecheAsync("put", $"a/{i}", $"v{i}");
        }

        await VecheAsync("put", "b", "not this");
        await VecheAsync("put", "a/gone", "x");
        var told = new Lines();
        Task<int> mirroring = RunAsync(
            told, limit.Token, "make-mirror", other.ClientAddresses[0], "--prefix", "a/", "--dest-prefix", "z/", "--max-txn-ops", "2");
        await told.HasAsync(1);
        Assert.Equal("4", told.All[0]);
        var changes = new Lines();
        Task<Ended> watching = Run.InvokeAsync(changes, limit.Token, "watch", "z/", "--prefix", "--rev", "4", "--endpoints", other.ClientAddresses[0]);
        await VecheAsync("del", "a/gone");
        await VecheAsync("txn", "--then", "put a/1 new", "--then", "put a/3 v3", "--then", "del a/2");
        await changes.HasAsync(12);
        Assert.Equal("z/0\nv0\nz/1\nnew\nz/3\nv3\n", (await Run.CommandAsync("get", "", "--prefix", "--endpoints", other.ClientAddresses[0])).Output);
        await limit.CancelAsync();
        Assert.Equal((0, 0), (await mirroring, (await watching).Code));
    }

    [Fact]
    public async Task Performance_is_checked_and_leaves_nothing()
    {
        Ended check = await VecheAsync("check", "perf", "--duration", "1s", "--auto-compact", "--auto-defrag", "-o", "json");
        JsonElement result = JsonDocument.Parse(check.Output).RootElement;
        Assert.Equal((result.GetProperty("passed").GetBoolean() ? 0 : 1, 0), (check.Code, result.GetProperty("failed").GetInt32()));
        Assert.True(result.GetProperty("writesPerSecond").GetDouble() > 0);
        Assert.Equal("0\n", (await VecheAsync("get", "", "--prefix", "--count-only")).Output);
        await VecheAsync("put", "mine", "x");
        Assert.Contains("choose another --prefix", (await VecheAsync("check", "perf", "--prefix", "mi")).Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Data_scale_is_measured_and_leaves_nothing()
    {
        Ended check = await VecheAsync("check", "datascale", "--auto-compact", "-o", "json");
        JsonElement result = JsonDocument.Parse(check.Output).RootElement;
        Assert.Equal((0, 10_000), (check.Code, result.GetProperty("keys").GetInt32()));
        Assert.True(Assert.Single(result.GetProperty("members").EnumerateArray()).GetProperty("dataBytes").GetInt64() > 10_000 * 1024);
        Assert.Contains("10000 of 10000 keys", check.Error, StringComparison.Ordinal);
        Assert.Equal("0\n", (await VecheAsync("get", "", "--prefix", "--count-only")).Output);
    }

    private Task<Ended> VecheAsync(params string[] args) => Run.CommandAsync([.. args, "--endpoints", _endpoint]);

    private async Task<int> RunAsync(Lines output, CancellationToken cancellationToken, params string[] args) =>
        (await Run.InvokeAsync(output, cancellationToken, [.. args, "--endpoints", _endpoint])).Code;
}
