using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

namespace Veche.Conformance;

/// <summary>
/// The two rules of a small volume. What frees space works when there is none. What needs space stays out of the reserve, and leaves nothing behind when it
/// fails. Always against Veche.
/// </summary>
public sealed class NoDeadEndTests
{
    private const int ValueBytes = 512 << 10;
    private const long LeaseId = 7;

    [Theory]
    [InlineData("compaction", 30)]
    [InlineData("compaction", 0)]
    [InlineData("deletion", 30)]
    [InlineData("deletion", 0)]
    [InlineData("deletion in a transaction", 30)]
    [InlineData("revocation", 30)]
    [InlineData("disarming", 30)]
    public async Task What_frees_space_works_when_there_is_none(string operation, int freeMib)
    {
        using SmallDisk disk = await SmallDisk.MountAsync(384);
        await using SingleMember member = await SingleMember.StartAsync(isEtcd: false, disk.DataDirectory);
        var kv = new KV.KVClient(member.Channel);
        var maintenance = new Maintenance.MaintenanceClient(member.Channel);
        await new Lease.LeaseClient(member.Channel).LeaseGrantAsync(new LeaseGrantRequest { ID = LeaseId, TTL = 3600 });
        await PutAsync(kv, 4, static i => new PutRequest { Key = Key(0), Lease = LeaseId });
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 1 };
        disk.Fill(freeMib);
        await UntilAsync(async () => !await TryPutAsync(kv));

        var deletion = new DeleteRangeRequest { Key = Key(0) };
        switch (operation)
        {
            case "compaction":
                await kv.CompactAsync(new CompactionRequest { Revision = 5, Physical = true });
                Assert.InRange((await maintenance.StatusAsync(new StatusRequest())).DbSizeInUse, ValueBytes, 2 * ValueBytes);
                return;
            case "disarming":
                await maintenance.AlarmAsync(alarm);
                alarm.Action = AlarmRequest.Types.AlarmAction.Deactivate;
                Assert.Single((await maintenance.AlarmAsync(alarm)).Alarms);
                return;
            case "deletion":
                await kv.DeleteRangeAsync(deletion);
                break;
            case "deletion in a transaction":
                await kv.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestDeleteRange = deletion } } });
                break;
            default:
                await new Lease.LeaseClient(member.Channel).LeaseRevokeAsync(new LeaseRevokeRequest { ID = LeaseId });
                break;
        }

        Assert.Empty((await kv.RangeAsync(new RangeRequest { Key = Key(0) })).Kvs);
    }

    [Fact]
    public async Task A_volume_that_history_has_filled_takes_writes_again_after_a_compaction()
    {
        using SmallDisk disk = await SmallDisk.MountAsync(384);
        await using SingleMember member = await SingleMember.StartAsync(isEtcd: false, disk.DataDirectory);
        var kv = new KV.KVClient(member.Channel);
        await UntilAsync(async () => !await TryPutAsync(kv, ValueBytes));
        long revision = (await kv.RangeAsync(new RangeRequest { Key = Key(0) })).Header.Revision;
        await kv.CompactAsync(new CompactionRequest { Revision = revision, Physical = true });
        await UntilAsync(() => TryPutAsync(kv));
    }

    [Theory]
    [InlineData("defragmentation")]
    [InlineData("saving a snapshot")]
    [InlineData("restoring a snapshot")]
    [InlineData("salvage")]
    public async Task What_needs_more_space_than_there_is_fails_with_the_cause_and_leaves_nothing(string operation)
    {
        using SmallDisk disk = await SmallDisk.MountAsync(384);
        using SmallDisk other = await SmallDisk.MountAsync(64);
        string snapshot = other.DataDirectory + ".db";
        string target = disk.DataDirectory + ".new";
        await using SingleMember member = await SingleMember.StartAsync(isEtcd: false, disk.DataDirectory);
        string endpoints = "--endpoints=" + member.ClientUrl;
        await PutAsync(new KV.KVClient(member.Channel), 60, static i => new PutRequest { Key = Key(i) });

        // Flushes, so that the member writes nothing of its own later.
        Assert.Equal(0, (await VecheAsync("defrag", endpoints, "--timeout=1m")).ExitCode);
        Assert.Equal(0, (await VecheAsync("snapshot", "save", snapshot, endpoints, "--timeout=1m")).ExitCode);
        if (operation is not ("defragmentation" or "saving a snapshot"))
        {
            await member.StopAsync();
        }

        disk.Fill(freeMib: 20);
        string[] before = Directory.GetFileSystemEntries(Path.GetDirectoryName(target)!);
        Output output = operation switch
        {
            "defragmentation" => await VecheAsync("defrag", endpoints, "--timeout=1m"),
            "saving a snapshot" => await VecheAsync("snapshot", "save", target, endpoints, "--timeout=1m"),
            "restoring a snapshot" => await VecheAsync("snapshot", "restore", snapshot, "--data-dir", target),
            _ => await VecheAsync("snapshot", "salvage", target, disk.DataDirectory),
        };
        Assert.True(output.ExitCode == 1, output.ToString());
        Assert.Matches("can spare|No space left on device", output.Text + output.Errors);
        Assert.Equal(before, Directory.GetFileSystemEntries(Path.GetDirectoryName(target)!));
        Assert.InRange(disk.FreeMib, 15, 384);
    }

    [Fact]
    public async Task A_snapshot_that_does_not_fit_is_taken_back_and_arrives_when_there_is_space()
    {
        using SmallDisk disk = await SmallDisk.MountAsync(384);
        using SmallDisk others = await SmallDisk.MountAsync(2048);
        await using var cluster = new TestCluster(isEtcd: false, member => member == 2 ? disk.DataDirectory : others.DataDirectory + member)
        {
            MoreFlags = ["--snapshot-count=10", "--snapshot-catchup-entries=1"],
        };
        TimeLimit.Report(() => cluster.Log);
        await cluster.InitializeAsync();
        cluster.Kill(2);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.ClientUrl(0));
        var kv = new KV.KVClient(channel);
        await UntilAsync(() => TryPutAsync(kv));
        await PutAsync(kv, 160, static i => new PutRequest { Key = Key(i) });
        disk.Fill(freeMib: 90);
        cluster.Start(2);
        await UntilAsync(() => cluster.Log.Contains("have to stay free", StringComparison.Ordinal));
        Assert.True(cluster.IsRunning(2), cluster.Log);

        disk.MakeRoom();
        await cluster.WaitUntilHealthyAsync();
        await UntilAsync(() => Directory.GetDirectories(Path.Combine(disk.DataDirectory, "member/store")).Length == 1);
    }

    private static ByteString Key(int i) => ByteString.CopyFromUtf8($"k{i}");

    private static Task<Output> VecheAsync(params string[] arguments) => Processes.RunAsync(Processes.Veche, arguments);

    private static ByteString Noise(int bytes) => ByteString.CopyFrom(System.Security.Cryptography.RandomNumberGenerator.GetBytes(bytes));

    private static async Task PutAsync(KV.KVClient kv, int count, Func<int, PutRequest> request)
    {
        foreach (PutRequest put in Enumerable.Range(0, count).Select(request))
        {
            put.Value = Noise(ValueBytes);
            await kv.PutAsync(put);
        }
    }

    private static async Task<bool> TryPutAsync(KV.KVClient kv, int bytes = 1)
    {
        try
        {
            await kv.PutAsync(new PutRequest { Key = Key(-1), Value = Noise(bytes) });
            return true;
        }
        catch (RpcException refused) when (refused.StatusCode is StatusCode.ResourceExhausted or StatusCode.Unavailable)
        {
            return false;
        }
    }
}
