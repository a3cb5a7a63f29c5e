using Veche.Api;
using Veche.Store.Watching;

namespace Veche.Store.Tests.Watching;

/// <summary>A store in memory with a hub and one stream.</summary>
internal sealed class WatchedStore
{
    public WatchedStore(long maxAnswerBytes = long.MaxValue, int maxResponseBytes = int.MaxValue)
    {
        var home = new TracedHome();
        Engine = home.Engine;
        Data = home.Open(maxAnswerBytes);
        Hub = new WatchHub(Data.Store);
        Data.Store.EventSink = Hub;
        Stream = Hub.OpenStream(() => Wakes++, maxResponseBytes);
    }

    public TracedHome.Recorder Engine { get; }

    public StoreHarness Data { get; }

    public WatchHub Hub { get; }

    public WatchStream Stream { get; }

    public int Wakes { get; set; }

    /// <summary>Each response as "id@revision", then its flags and the keys of its events. A fragment ends with three dots.</summary>
    public static string Describe(IEnumerable<WatchResponse> responses) => string.Join(", ", responses.Select(static response =>
        $"{response.WatchId}@{response.Header.Revision}"
        + (response.Created ? " created" : string.Empty)
        + (response.Canceled ? " canceled" : string.Empty)
        + (response.CompactRevision > 0 ? $" before {response.CompactRevision}" : string.Empty)
        + string.Concat(response.Events.Select(static told => " " + told.Kv.Key.ToStringUtf8()))
        + (response.Fragment ? "..." : string.Empty)));

    public static List<WatchResponse> Drain(WatchStream stream)
    {
        List<WatchResponse> responses = [];
        for (int pumps = 0; stream.Pump(responses); pumps++)
        {
            Assert.True(pumps < 5000, "the stream never catches up");
        }

        return responses;
    }

    public void Create(string key, string end = "", long start = 0, long id = 0, bool previous = false, bool fragments = false, bool progress = false) =>
        Stream.Create(new WatchCreateRequest
        {
            Key = B(key), RangeEnd = B(end), StartRevision = start, WatchId = id, PrevKv = previous, Fragment = fragments, ProgressNotify = progress,
        });

    /// <summary>One revision for each key.</summary>
    public void Put(params string[] keys) => Data.DoAll([.. keys.Select(static key => StoreHarness.PutOf(key, string.Empty))]);

    public string Pump() => Describe(Drain(Stream));

    public (string Responses, bool HasMore) PumpOnce()
    {
        List<WatchResponse> responses = [];
        bool hasMore = Stream.Pump(responses);
        return (Describe(responses), hasMore);
    }
}
