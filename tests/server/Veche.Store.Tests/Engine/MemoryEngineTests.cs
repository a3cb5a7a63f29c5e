using Veche.Store.Engine;

namespace Veche.Store.Tests.Engine;

public sealed class MemoryEngineTests
{
    /// <summary>Whoever else has had a view meanwhile, and whether it is still open.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_view_shows_its_moment_until_it_is_disposed(int seed)
    {
        var random = new Random(seed);
        using var engine = new MemoryEngine();
        var now = new SortedDictionary<int, int>();
        List<(IEngineView View, List<KeyValuePair<int, int>> Was)> open = [];
        for (int step = 0; step < 3_000; step++)
        {
            for (int write = random.Next(4); write > 0; write--)
            {
                int key = random.Next(200);
                if (random.Next(3) == 0)
                {
                    engine.Batch.Delete(Bytes(key));
                    now.Remove(key);
                }
                else
                {
                    engine.Batch.Put(Bytes(key), Bytes(step));
                    now[key] = step;
                }
            }

            engine.Commit();
            for (int more = random.Next(3); more > 0; more--)
            {
                open.Add((engine.OpenView(), [.. now]));
            }

            while (open.Count > random.Next(8))
            {
                (IEngineView view, List<KeyValuePair<int, int>> was) = open[random.Next(open.Count)];
                open.Remove((view, was));
                Sequences.AssertEqual(was, Read(view));

                // Twice is as good as once.
                view.Dispose();
                view.Dispose();
            }
        }

        Sequences.AssertEqual([.. now], Read(engine.OpenWriterView()));
    }

    [Fact]
    public void An_engine_that_begins_with_a_view_goes_its_own_way()
    {
        using var engine = new MemoryEngine();
        Put(engine, 1, 1);
        using IEngineView view = engine.OpenView();
        using MemoryEngine other = MemoryEngine.From(view);
        view.Dispose();
        Put(engine, 2, 2);
        Put(other, 3, 3);
        Put(other, 1, 9);
        Assert.Equal([new(1, 1), new(2, 2)], Read(engine.OpenWriterView()));
        Assert.Equal([new(1, 9), new(3, 3)], Read(other.OpenWriterView()));
    }

    private static void Put(MemoryEngine engine, int key, int value)
    {
        engine.Batch.Put(Bytes(key), Bytes(value));
        engine.Commit();
    }

    private static List<KeyValuePair<int, int>> Read(IEngineView view)
    {
        List<KeyValuePair<int, int>> found = [];
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([]); iterator.IsValid; iterator.Next())
        {
            found.Add(new(Number(iterator.Key), Number(iterator.Value)));
        }

        return found;
    }

    private static byte[] Bytes(int number) => [(byte)(number >> 8), (byte)number];

    private static int Number(ReadOnlySpan<byte> bytes) => (bytes[0] << 8) + bytes[1];
}
