using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Store.Tests;

public sealed class UnwantedAnswerTests
{
    /// <summary>Most members apply what nobody at them waits for: no answers are made there, and everything else is the same.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(3, 10)]
    public void What_nobody_waits_for_leads_to_the_same_state_and_is_refused_alike(int seed, int atOnce)
    {
        List<Command> commands = [.. RandomCommands.Make(new Random(seed), 600)];
        using var awaited = KeyValueStore.Open(new StoreOptions());
        using var unwanted = KeyValueStore.Open(new StoreOptions());
        Assert.Equal(Apply(awaited, commands, atOnce, wantsResult: true), Apply(unwanted, commands, atOnce, wantsResult: false));
        Assert.Equal(Bytes(awaited), Bytes(unwanted));
        Assert.Equal(awaited.Counters.Puts, unwanted.Counters.Puts);
        Assert.Equal(awaited.Counters.Deletions, unwanted.Counters.Deletions);
        Assert.Equal(awaited.Counters.Transactions, unwanted.Counters.Transactions);
    }

    private static List<(long Index, long Revision, StoreError? Error)> Apply(KeyValueStore store, List<Command> commands, int atOnce, bool wantsResult)
    {
        List<(long, long, StoreError?)> applied = [];
        store.EntryApplied = (index, revision, error) => applied.Add((index, revision, error));
        var batch = new ApplyBatch();
        for (int i = 0; i < commands.Count; i++)
        {
            batch.Add(new Committed(new LogPosition(i + 1, 1), EntryKind.Command, commands[i].ToByteArray(), wantsResult));
            if (batch.Count == atOnce || i == commands.Count - 1)
            {
                store.Apply(batch);
                Assert.All(Enumerable.Range(0, batch.Count), at => Assert.Equal(wantsResult, batch.ResultOf(at) is not null));
                batch.Clear();
            }
        }

        return applied;
    }

    private static byte[] Bytes(KeyValueStore store)
    {
        var content = new MemoryStream();
        using IStateImage image = store.Capture();
        image.WriteTo(content);
        return content.ToArray();
    }
}
