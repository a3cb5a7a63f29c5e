using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Engine;
using Veche.Store.Tests.Engine;

namespace Veche.Store.Tests;

/// <summary>What a put writes into the engine. Each member pays for it, several times over: in memory, in the flush, and in compactions.</summary>
public sealed class RecordsTests
{
    private const int Puts = 100;
    private const int ValueBytes = 1024;

    /// <summary>The current value, the revision, and the way from the key to its revisions; and one record for the batch.</summary>
    [Fact]
    public void A_put_writes_three_records_and_the_value_twice()
    {
        var home = new FailingHome();
        using var store = new StoreHarness(KeyValueStore.Open(home));
        store.DoAll(Commands('1'));
        Dictionary<string, byte[]> before = Records(home.Engine);
        store.DoAll(Commands('2'));
        List<KeyValuePair<string, byte[]>> written = [.. Records(home.Engine)
            .Where(record => !before.TryGetValue(record.Key, out byte[]? value) || !value.AsSpan().SequenceEqual(record.Value))];
        Assert.InRange(written.Count, Puts, (3 * Puts) + 1);
        Assert.InRange(written.Sum(static record => record.Value.Length), Puts * ValueBytes, Puts * 2 * (ValueBytes + 64));
    }

    private static Command[] Commands(char value) =>
        [.. Enumerable.Range(0, Puts)
            .Select(i => new Command { Put = new PutRequest { Key = B($"key-{i:D8}"), Value = ByteString.CopyFromUtf8(new string(value, ValueBytes)) } })];

    private static Dictionary<string, byte[]> Records(FailingEngine engine)
    {
        Dictionary<string, byte[]> records = [];
        using IEngineView view = engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([]); iterator.IsValid; iterator.Next())
        {
            records.Add(Convert.ToHexString(iterator.Key), iterator.Value.ToArray());
        }

        return records;
    }
}
