using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Store;
using Veche.Store.Directories;

namespace Veche.Cli.Tests.Client;

/// <summary>Three members whose stores are behind their logs, as after a crash.</summary>
public sealed class SalvageReplayTests : IAsyncLifetime
{
    private static readonly RangeRequest Everything = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };

    private readonly TestCluster _cluster = Clusters.Create(new TestClusterOptions { Members = 3, OnDisk = true });
    private readonly Random _random = new(1);
    private RangeResponse _expected = new();

    private string[] Directories => [.. _cluster.Members.Select(static member => member.Options.DataDirectory)];

    private string Snapshot => Path.Combine(_cluster.Directory, "saved.db");

    public async ValueTask InitializeAsync()
    {
        await _cluster.FoundAsync();
        var kv = new KV.KVClient(_cluster.Members[0].Connect());
        var leases = new Lease.LeaseClient(_cluster.Members[0].Connect());
        var auth = new Auth.AuthClient(_cluster.Members[0].Connect());
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 1000 });
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("leased"), Lease = 7 });
        await WriteAsync(kv);
        await auth.UserAddAsync(new() { Name = "root", Password = "p" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.UserAddAsync(new() { Name = "guest", Password = "p" });
        foreach (TestMember member in _cluster.Members)
        {
            await new KV.KVClient(member.Connect()).RangeAsync(Everything);
            member.Server.Member.Store.Flush();

            // Before the next write, so that the member's own flush has no file to make.
            Copy(new DirectoryInfo(Path.Combine(member.Options.DataDirectory, "member/store")), member.Options.DataDirectory + "-flushed");
        }

        await WriteAsync(kv);
        await leases.LeaseRevokeAsync(new() { ID = 7 });
        _expected = await kv.RangeAsync(Everything);
        await auth.AuthEnableAsync(new());
        Metadata guest = new() { { "token", (await auth.AuthenticateAsync(new() { Name = "guest", Password = "p" })).Token } };
        await Assert.ThrowsAsync<RpcException>(async () => await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("forbidden") }, guest));
        foreach (TestMember member in _cluster.Members)
        {
            await member.KillAsync();
            Directory.Delete(Path.Combine(member.Options.DataDirectory, "member/store"), recursive: true);
            Directory.Move(member.Options.DataDirectory + "-flushed", Path.Combine(member.Options.DataDirectory, "member/store"));
        }
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task The_logs_are_replayed_as_long_as_a_quorum_of_them_is_intact()
    {
        string[] before = HashesOfLog();
        await ExpectEverythingAsync();
        Assert.Equal(before, HashesOfLog());

        string elsewhere = Path.Combine(_cluster.Directory, "wal");
        Directory.Move(Path.Combine(Directories[1], "member/log"), elsewhere);

        // Without its log, nothing shows that this member's store is of the same history.
        Ended doubtful = await SalvageAsync();
        Assert.Equal(1, doubtful.Code);
        Assert.Contains($"writes of {Directories[1]} may be missing", doubtful.Output, StringComparison.Ordinal);
        await ExpectEverythingInAsync(doubtful);

        using (FileStream segment = File.OpenWrite(Directory.GetFiles(Path.Combine(Directories[0], "member/log"), "wal-0*").Min()!))
        {
            segment.Position = 20_000;
            segment.Write("damage"u8);
        }

        Ended uncertain = await SalvageAsync();
        Assert.Equal(1, uncertain.Code);
        Assert.Contains("not those of a quorum", uncertain.Output, StringComparison.Ordinal);
        await ExpectEverythingAsync("--wal-dir", elsewhere);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_folder_without_a_log_stands_in_for_none(bool hasBlankSegment)
    {
        string[] flags = [.. Directories.SelectMany(static directory => new[] { "--wal-dir", directory + "-wal" })];
        void Empty(string folder)
        {
            Directory.CreateDirectory(folder);
            File.WriteAllBytes(Path.Combine(folder, hasBlankSegment ? "wal-0000000000000001.log" : "other"), []);
        }

        foreach (string directory in Directories)
        {
            Directory.Move(Path.Combine(directory, "member/log"), directory + "-wal");
        }

        string unmounted = Path.Combine(_cluster.Directory, "unmounted");
        Empty(unmounted);
        await ExpectEverythingAsync(["--wal-dir", unmounted, .. flags]);
        Ended misdirected = await SalvageAsync("--wal-dir", unmounted);

        Array.ForEach(Directories, directory => Empty(Path.Combine(directory, "member/log")));
        foreach (Ended lacking in (Ended[])[misdirected, await SalvageAsync()])
        {
            Assert.Equal(1, lacking.Code);
            Assert.Matches("not those of a quorum; [^;]*: it has no log", lacking.Output);
        }
    }

    /// <summary>A recovery and <c>rollback extract</c> read a directory this way, and a recovery refuses any problem.</summary>
    [Fact]
    public void The_log_of_another_member_stands_in_for_none()
    {
        string log = Path.Combine(Directories[0], "member/log");
        Directory.Delete(log, recursive: true);
        Directory.Move(Path.Combine(Directories[1], "member/log"), log);

        List<string> problems = [];
        new StoppedStore(StoreVolume.Real).Open(Directories[0], null, Path.Combine(_cluster.Directory, "scratch"), problems).Dispose();
        Assert.Contains("has no log", Assert.Single(problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_that_was_never_compacted_needs_no_store()
    {
        foreach (string table in Directory.GetFiles(_cluster.Directory, "*.sst", SearchOption.AllDirectories))
        {
            await File.WriteAllTextAsync(table, "damage");
        }

        await ExpectEverythingAsync();
    }

    private static void Copy(DirectoryInfo from, string to)
    {
        Directory.CreateDirectory(to);
        Array.ForEach(from.GetDirectories(), inner => Copy(inner, Path.Combine(to, inner.Name)));
        Array.ForEach(Array.FindAll(from.GetFiles(), static file => file.Name != "LOCK"), file => file.CopyTo(Path.Combine(to, file.Name)));
    }

    /// <summary>Transactions whose outcomes depend on the state before them, and that read the past.</summary>
    private async Task WriteAsync(KV.KVClient kv)
    {
        ByteString AnyKey() => ByteString.CopyFromUtf8($"k{_random.Next(12)}");
        for (int i = 0; i < 40; i++)
        {
            await kv.TxnAsync(new TxnRequest
            {
                Compare = { new Compare { Key = AnyKey(), Result = Compare.Types.CompareResult.Less, Version = 3 } },
                Success =
                {
                    new RequestOp { RequestRange = new() { Key = AnyKey(), Revision = 2 } },
                    new RequestOp { RequestPut = new() { Key = AnyKey(), Value = ByteString.CopyFrom(_random.GetItems("abc"u8, _random.Next(3000))) } },
                },
                Failure = { new RequestOp { RequestDeleteRange = new() { Key = AnyKey() } } },
            });
        }
    }

    private string[] HashesOfLog() =>
        [.. Directory.GetFiles(Path.Combine(Directories[0], "member/log")).Order()
            .Select(static file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))))];

    private Task<Ended> SalvageAsync(params string[] flags)
    {
        File.Delete(Snapshot);
        return Run.CommandAsync(["snapshot", "salvage", Snapshot, .. Directories, .. flags]);
    }

    private async Task ExpectEverythingAsync(params string[] flags)
    {
        Ended saved = await SalvageAsync(flags);
        Assert.True(saved.Code == 0, saved.ToString());
        await ExpectEverythingInAsync(saved);
    }

    private async Task ExpectEverythingInAsync(Ended saved)
    {
        Assert.DoesNotContain("; 0 log entries", saved.Output, StringComparison.Ordinal);
        string data = Path.Combine(_cluster.Directory, Path.GetRandomFileName());
        Assert.Equal(0, (await Run.CommandAsync("snapshot", "restore", Snapshot, "--data-dir", data)).Code);
        using var store = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(data, "member/store") });
        Assert.True(store.Auth.IsEnabled);
        Assert.Equal(_expected.Header.Revision, store.CurrentRevision);
        Assert.Equal(_expected.Kvs, store.Range(Everything, new Api.Commands.Caller { IsMember = true }).Kvs);
    }
}
