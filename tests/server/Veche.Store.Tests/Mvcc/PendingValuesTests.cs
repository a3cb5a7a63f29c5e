using System.Runtime.CompilerServices;
using Google.Protobuf;
using Veche.Api;
using Veche.Replica;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;

namespace Veche.Store.Tests.Mvcc;

/// <summary>Values that lie close together in the history are iterated over, and the others are looked up.</summary>
public sealed class PendingValuesTests
{
    private readonly TracedEngine _engine = new();

    [Theory]
    [InlineData(16, 1, 1, 10, 0, 0, 16)]
    [InlineData(17, 1, 1, 10, 1, 16, 0)]
    [InlineData(70, 1, 1, 10, 1, 69, 0)]
    [InlineData(17, 8, 8, 10, 1, 128, 0)]
    [InlineData(17, 8, 9, 10, 0, 0, 17)]
    [InlineData(18, 1, 8, 10, 1, 24, 0)]
    [InlineData(18, 1, 9, 10, 1, 16, 1)]
    [InlineData(40, 9, 9, 10, 0, 0, 40)]
    [InlineData(17, 2, 2, 10_000, 1, 32, 0)]
    [InlineData(17, 2, 3, 10_000, 0, 0, 17)]
    public void The_number_distance_and_size_of_values_decide_how_they_are_read(int count, int gap, int lastGap, int bytes, int seeks, int steps, int lookUps)
    {
        int[] wanted = [.. Enumerable.Range(0, count - 1).Select(i => i * gap), ((count - 2) * gap) + lastGap];
        Assert.Equal((seeks, steps, lookUps), Resolve(wanted, static i => new Revision(2, i), bytes));
        Assert.Equal((seeks, steps, lookUps), Resolve(wanted, static i => new Revision(3 + i, 0), bytes));
    }

    [Theory]
    [InlineData(128, 1, 160)]
    [InlineData(129, 2, 32)]
    public void A_distant_group_of_values_gets_a_seek_of_its_own(int gap, int seeks, int steps) =>
        Assert.Equal((seeks, steps, 0), Resolve([.. Enumerable.Range(0, 17), .. Enumerable.Range(16 + gap, 17)], static i => new Revision(i, 0)));

    [Fact]
    public void Iterating_is_given_up_within_a_large_transaction() =>
        Assert.Equal((1, 16 + 128, 1), Resolve([.. Enumerable.Range(0, 17), 200], static i => i < 200 ? new Revision(2, i) : new Revision(3, 0)));

    [Fact]
    public void A_reference_that_is_longer_than_its_key_value_or_has_no_version_is_damage()
    {
        List<string> reported = [];
        _engine.Damaged = reported.Add;
        byte[] kv = Encoded(1, 10);
        byte[] reference = ValueReference.To(kv, new Revision(7, 0), 1)!;
        var pending = new PendingValues(_engine.OpenView());
        Assert.Throws<StateDamagedException>(() => pending.Add(reference, new byte[1]));
        for (int i = 0; i < 17; i++)
        {
            pending.Add(reference, new byte[kv.Length]);
        }

        string reason = Assert.Throws<StateDamagedException>(pending.Resolve).Message;
        Assert.Contains("revision 7", reason, StringComparison.Ordinal);
        Assert.Equal(2, reported.Count);
    }

    [Fact]
    public void The_next_list_uses_the_memory_of_the_last()
    {
        byte[] kv = Encoded(1, 10);
        byte[] reference = ValueReference.To(kv, new Revision(7, 0), 1)!;
        _engine.Batch.Put(HistoryGarbageTests.HistoryKey(7), kv);
        _engine.Commit();
        byte[][] targets = [.. Enumerable.Range(0, 300).Select(_ => new byte[kv.Length])];
        long bytes = ThreadCosts.AllocatedWhenWarm(() =>
        {
            for (int list = 0; list < 5; list++)
            {
                var pending = new PendingValues(_engine.OpenView());
                Array.ForEach(targets, target => pending.Add(reference, target));
                pending.Resolve();
            }
        });
        Assert.InRange(bytes, 0, 20_000);
    }

    [Fact]
    public void No_target_is_held_after_it_was_filled()
    {
        WeakReference target = FilledTarget();
        GC.Collect();
        Assert.False(target.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference FilledTarget()
    {
        TracedEngine engine = WriterHarness.With("a", WriterHarness.Large).Engine;
        byte[] reference = engine.Pairs(KeyLayout.Current)[0].Value;
        byte[] target = new byte[ValueReference.FullLength(reference)];
        var pending = new PendingValues(engine.OpenView());
        pending.Add(reference, target);
        pending.Resolve();
        return new WeakReference(target);
    }

    private static byte[] Encoded(int key, int valueBytes) => new KeyValue { Key = B($"{key}"), Value = B($"{key}".PadRight(valueBytes)) }.ToByteArray();

    private (int Seeks, int Steps, int LookUps) Resolve(int[] wanted, Func<int, Revision> versionOf, int valueBytes = 10)
    {
        byte[][] history = [.. Enumerable.Range(0, wanted[^1] + 1).Select(i => Encoded(i, valueBytes))];
        for (int i = 0; i < history.Length; i++)
        {
            _engine.Batch.Put(HistoryGarbageTests.HistoryKey(versionOf(i).Main, versionOf(i).Sub), history[i]);
        }

        _engine.Commit();
        _engine.Calls.Clear();
        Dictionary<int, byte[]> targets = [];
        using (var view = _engine.OpenView())
        {
            var pending = new PendingValues(view);
            foreach (int i in wanted.OrderDescending())
            {
                pending.Add(ValueReference.To(history[i], versionOf(i), 1), targets[i] = new byte[history[i].Length]);
            }

            pending.Resolve();

            // Nothing is left for this one.
            pending.Resolve();
        }

        Assert.All(wanted, i => Assert.True(history[i].AsSpan().SequenceEqual(targets[i])));
        Assert.Equal(0, _engine.OpenReaders);
        return (_engine.CountOf("seek h"), _engine.CountOf("next h"), _engine.CountOf("get h"));
    }
}
