using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Server.Tests.Integrity;

/// <summary>A member whose files were changed while it was down: found, not served, repaired from the others, said.</summary>
public sealed class QuarantineTests : IAsyncLifetime
{
    private const int StateDistrusted = 300;
    private const int StateRepaired = 301;
    private const int StatesDiffer = 303;
    private const int StorePutAside = 304;
    private const int OtherIsQuarantined = 305;
    private const int Keys = 400;

    private readonly EventLog[] _logs = [new(), new(), new()];
    private readonly TestCluster _cluster = Clusters.Create(new TestClusterOptions
    {
        Members = 3,
        FirstNumber = 0,
        OnDisk = true,
        Configure = static member => member with { StateHashInterval = TimeSpan.FromMilliseconds(200) },
    });

    private TestMember Damaged => _cluster.Members[1];

    public async ValueTask InitializeAsync()
    {
        for (int i = 0; i < 3; i++)
        {
            _cluster.Members[i].Loggers = _logs[i];
        }

        await _cluster.FoundAsync();
        using GrpcChannel channel = Channel(0);
        var kv = new KV.KVClient(channel);
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(i =>
            kv.PutAsync(new PutRequest { Key = B($"key-{i:000}"), Value = ByteString.CopyFrom(RandomBytes(i, 500)) }).ResponseAsync));
        await new KV.KVClient(Damaged.Connect()).RangeAsync(new RangeRequest { Key = B("key-123") });
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_value_that_was_changed_behind_its_back_is_never_served_again_and_comes_back()
    {
        EventLog told = await RepairAsync(store =>
        {
            using var engine = new RocksEngine(store);
            byte[] key = [KeyLayout.Current, .. "key-123"u8];
            using (var view = engine.OpenView())
            {
                KeyValue kv = KeyValue.Parser.ParseFrom(view.Get(key));
                kv.Value = B("nobody has written this");
                engine.Batch.Put(key, kv.ToByteArray());
            }

            engine.Commit();
            engine.Flush();
        });
        Assert.Contains("not what a majority had", await told.Said(StateDistrusted), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flipped_bit_in_a_file_of_the_store_is_found_and_repaired()
    {
        EventLog told = await RepairAsync(static store =>
        {
            // In the middle of the largest file there is data, not what the file needs in order to be opened.
            string file = Directory.EnumerateFiles(store, "*.sst").MaxBy(static path => new FileInfo(path).Length)!;
            using FileStream stream = File.Open(file, FileMode.Open);
            stream.Position = stream.Length / 2;
            int old = stream.ReadByte();
            stream.Position--;
            stream.WriteByte((byte)(old ^ 0x10));
        });
        Assert.Contains("Corruption", await told.Said(StateDistrusted), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_that_cannot_be_opened_is_put_aside_and_comes_back()
    {
        EventLog told = await RepairAsync(static store => File.WriteAllBytes(Directory.EnumerateFiles(store, "MANIFEST-*").Single(), RandomBytes(7, 200)));
        Assert.Contains("damaged-store-1", await told.Said(StorePutAside), StringComparison.Ordinal);
        Assert.NotEmpty(Directory.EnumerateFiles(Path.Combine(_cluster.Directory, "m1", "member/store", "damaged-store-1")));
    }

    /// <summary>Damages the second member's store while it is down, and sees what comes of it.</summary>
    private async Task<EventLog> RepairAsync(Action<string> damage)
    {
        await _cluster.StopAsync(Damaged);
        damage(Path.Combine(_cluster.Directory, "m1", "member/store", "store-1"));
        var told = new EventLog
        {
            Saying = (id, _) =>
            {
                LookWhileIll(id);
                LookWhenRepaired(id);
            },
        };
        Damaged.Loggers = _logs[1] = told;
        _logs[0].Saying = (id, _) => LookAtAlarm(id);
        await Damaged.StartAsync();
        await _logs[1].Said(StateDistrusted);
        await _logs[0].Said(OtherIsQuarantined);
        await _logs[1].Said(StateRepaired);

        using GrpcChannel whole = Channel(0);
        using GrpcChannel repaired = Channel(1);
        Assert.Empty((await new Maintenance.MaintenanceClient(repaired).AlarmAsync(new AlarmRequest())).Alarms);
        Assert.Empty((await new Maintenance.MaintenanceClient(repaired).StatusAsync(new StatusRequest())).Errors);
        var everything = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        Assert.Equal((await new KV.KVClient(whole).RangeAsync(everything)).Kvs, (await new KV.KVClient(repaired).RangeAsync(everything)).Kvs);

        // And it is a member like any other.
        await new KV.KVClient(repaired).PutAsync(new PutRequest { Key = B("after"), Value = B("repair") });
        Assert.Equal(Keys + 1, (await new KV.KVClient(whole).RangeAsync(everything)).Count);

        // What was wrong is not thrown away.
        await _cluster.StopAsync(Damaged);
        Damaged.Loggers = _logs[1] = new EventLog();
        await Damaged.StartAsync();
        await Damaged.Server.Published;
        Assert.True(Directory.Exists(Path.Combine(_cluster.Directory, "m1", "member/store", "damaged-store-1")));
        return told;
    }

    /// <summary>At the moment it is found: reads are refused, stale ones too, and writes.</summary>
    private void LookWhileIll(int eventId)
    {
        if (eventId != StateDistrusted || !Damaged.IsRunning)
        {
            return;
        }

        using GrpcChannel channel = Channel(1);
        var kv = new KV.KVClient(channel);
        foreach (bool stale in (bool[])[true, false])
        {
            RpcException refused = Assert.Throws<RpcException>(() => kv.Range(new RangeRequest { Key = B("key-123"), Serializable = stale }));
            Assert.Equal(StatusCode.Unavailable, refused.StatusCode);
            Assert.Contains("quarantine", refused.Status.Detail, StringComparison.Ordinal);
        }

        Assert.Contains(
            "quarantine", Assert.Throws<RpcException>(() => kv.Put(new PutRequest { Key = B("x"), Value = B("y") })).Status.Detail, StringComparison.Ordinal);
        Assert.Contains(new Maintenance.MaintenanceClient(channel).Status(new StatusRequest()).Errors, static error =>
            error.Contains("in quarantine", StringComparison.Ordinal));
    }

    /// <summary>At the moment it says that it is repaired, it serves.</summary>
    private void LookWhenRepaired(int eventId)
    {
        if (eventId == StateRepaired)
        {
            using GrpcChannel channel = Channel(1);
            Assert.Single(new KV.KVClient(channel).Range(new RangeRequest { Key = B("key-123"), Serializable = true }).Kvs);
        }
    }

    /// <summary>At the moment the others hear of it: the alarm is there, and they go on.</summary>
    private void LookAtAlarm(int eventId)
    {
        if (eventId == OtherIsQuarantined && !_logs[0].Said(OtherIsQuarantined).IsCompleted)
        {
            using GrpcChannel channel = Channel(0);
            List<string> errors = [.. new Maintenance.MaintenanceClient(channel).Status(new StatusRequest()).Errors];

            // On a busy machine the third hash of a check may come after the next check. The leader then logs an undecided vote, and raises its alarm too.
            if (_logs.Any(static log => log.Said(StatesDiffer).IsCompleted))
            {
                errors.Remove("memberID:0 alarm:CORRUPT ");
            }

            Assert.Equal([$"memberID:{Damaged.Id.Value} alarm:CORRUPT "], errors);
        }
    }

    private GrpcChannel Channel(int number) => _cluster.Members[number].Connect();

    private static byte[] RandomBytes(int seed, int length)
    {
        byte[] bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}
