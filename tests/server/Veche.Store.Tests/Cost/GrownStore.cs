using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Tests.Auth;
using Veche.Store.Watching;
using static Veche.Store.Tests.Auth.AuthCommands;

namespace Veche.Store.Tests.Cost;

/// <summary>
/// A store in files, used by an ordinary user. "few/" has 20 keys at every size. These grow with the size: the keys of "many/", the versions of "hot", the deleted
/// and compacted keys of "queue/", the keys of <see cref="LargeLease"/>, other leases, users, and watchers of other keys.
/// </summary>
internal sealed class GrownStore : IDisposable
{
    public const long LargeLease = 1;
    public const int ValueBytes = 2000;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-cost-").FullName;
    private readonly StoreHarness _harness;
    private readonly WatchHub _hub;
    private readonly WatchStream _others;
    private readonly ArrayBufferWriter<byte> _sent = new(1 << 20);
    private int _watches;

    public GrownStore(int size, long cacheBytes = 8 << 20, long valueCacheBytes = 0)
    {
        Size = size;
        Home = new CountingHome(_directory);
        _harness = new StoreHarness(KeyValueStore.Open(Home, new StoreOptions { CacheBytes = cacheBytes, ValueCacheBytes = valueCacheBytes, MaxAnswerBytes = 200_000 }));
        _harness.DoAll([.. Enumerable.Range(1, size / 2).Select(static id => new Command { LeaseGrant = new LeaseGrantRequest { ID = id, TTL = 60 } })]);
        Fill("few/", 20, ValueBytes);
        Fill("queue/", size, 10, LargeLease);
        Store.Flush();
        _harness.Delete("queue/", "queue0");
        _harness.Put("queue-before", "x");
        _harness.Put("tick", "x");
        _harness.Put("written", "x");
        _harness.Compact(_harness.Put("queue/z", "x").Header.Revision);
        Store.ReclaimSlice(int.MaxValue);
        Early = Store.CurrentRevision + 1;
        Fill("many/", size, ValueBytes);
        Middle = Store.CurrentRevision;
        Fill("leased/", size, 10, LargeLease);
        _harness.DoAll([.. Enumerable.Range(0, size).Select(static _ => StoreHarness.PutOf("hot", "x"))]);
        Late = Store.CurrentRevision;
        Fill("few/", 20, ValueBytes);
        AuthCommand[] users =
        [
            .. Enumerable.Range(0, size / 20).Select(static i => AddUser($"user{i}")),
            AddUser("root"), GrantRole("root", "root"), AddUser("app"), AddRole("app"), GrantRole("app", "app"),
            Grant("app", Permission.Types.Type.Readwrite, "a", "z"), Enable(),
        ];
        _harness.DoAll([.. users.Select(static command => new Command { Auth = command })]);
        Store.EventSink = _hub = new WatchHub(Store);
        _others = _hub.OpenStream(static () => { }, int.MaxValue);
        for (int i = 0; i < size / 2; i++)
        {
            _others.Create(new WatchCreateRequest { Key = B($"other/{i}/"), RangeEnd = B(i % 2 == 0 ? $"other/{i}0" : ""), PrevKv = true }, User);
        }

        _others.Pump([]);
        Store.Flush();
    }

    public int Size { get; }

    public CountingHome Home { get; }

    public KeyValueStore Store => _harness.Store;

    public Caller User => _harness.By("app");

    /// <summary>The first revision of "many/".</summary>
    public long Early { get; }

    /// <summary>The last revision of "many/".</summary>
    public long Middle { get; }

    /// <summary>The last revision of "hot". The next one writes "few/" again.</summary>
    public long Late { get; }

    public long Previous => Store.CurrentRevision - 1;

    public static RangeRequest Prefix(string prefix, Action<RangeRequest>? options = null)
    {
        var request = new RangeRequest { Key = B(prefix), RangeEnd = B(prefix[^1] == '/' ? prefix[..^1] + "0" : "") };
        options?.Invoke(request);
        return request;
    }

    /// <summary>Reads a prefix that ends in a slash, or else one key.</summary>
    public RangeResponse Get(string prefix, Action<RangeRequest>? options = null) => Store.Range(Prefix(prefix, options), User);

    /// <summary>Sends an answer as the server sends large ones.</summary>
    public void Send(IAnswerMessage message)
    {
        using (message)
        {
            message.Measure();
            while (message.WriteNext(_sent, 64 << 10))
            {
                _sent.ResetWrittenCount();
            }
        }
    }

    public void Do(Command command, string user = "app") => Assert.Null(_harness.As(user, command).Error());

    /// <summary>Resumes a watch until it has caught up, and returns the number of its events.</summary>
    public int Watch(string prefix, long from, Action<WatchCreateRequest>? options = null)
    {
        var request = new WatchCreateRequest { Key = B(prefix), RangeEnd = Prefix(prefix).RangeEnd, StartRevision = from };
        options?.Invoke(request);
        using WatchStream stream = _hub.OpenStream(static () => { }, int.MaxValue);
        stream.Create(request, User);
        List<WatchResponse> responses = [];
        while (stream.Pump(responses))
        {
        }

        Assert.DoesNotContain(responses, static response => response.Canceled);
        return responses.Sum(static response => response.Events.Count);
    }

    /// <summary>Resumes a watch of "few/" under a range end of its own, so that it shares no earlier watch's search.</summary>
    public int WatchFew(Action<WatchCreateRequest>? options = null) => Watch("few/", Early, request =>
    {
        request.RangeEnd = B($"few0{_watches++}");
        options?.Invoke(request);
    });

    /// <summary>One more watch on the stream that has all the others.</summary>
    public void WatchBesideOthers()
    {
        const long Id = 1 << 20;
        List<WatchResponse> responses = [];
        _others.Create(new WatchCreateRequest { Key = B("written"), WatchId = Id, PrevKv = true, ProgressNotify = true }, User);
        _others.NotifyIdle();
        Do(StoreHarness.PutOf("written", "x"));
        _others.RequestProgress();
        _others.Pump(responses);
        _others.Cancel(Id);
        _others.Pump(responses);
        Assert.Equal([Id, Id, Id, -1, Id], responses.Select(static response => response.WatchId));
    }

    public void Dispose()
    {
        _others.Dispose();
        _harness.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>In random order, a hundred keys in each transaction.</summary>
    private void Fill(string prefix, int count, int valueBytes, long lease = 0)
    {
        int[] order = [.. Enumerable.Range(0, count)];
        new Random(count).Shuffle(order);
        ByteString value = ByteString.CopyFrom(StoreFiles.Noise(1, valueBytes));
        foreach (int[] keys in order.Chunk(100))
        {
            _harness.Txn(new TxnRequest { Success = { keys.Select(i => new RequestOp { RequestPut = new() { Key = B($"{prefix}{i:D6}"), Value = value, Lease = lease } }) } });
        }
    }
}
