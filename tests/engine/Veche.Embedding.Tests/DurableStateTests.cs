using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>A state in a store of its own, through crashes.</summary>
public sealed class DurableStateTests : IDisposable
{
    private static readonly Transfer Gift = new("bank", "ann", 1);

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-ledger-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_crash_leaves_state_position_and_results_at_one_checkpoint()
    {
        using (var ledger = new Ledger(_directory))
        {
            Apply(ledger, Encode(ledger, 1));
            ledger.Flush();
            Apply(ledger, Encode(ledger, 2));
            Assert.Equal((1, 2), (ledger.DurableIndex, ledger.BalanceOf("ann")));
        }

        using var restarted = new Ledger(_directory);
        Assert.Equal((1, 1), (restarted.Applied.Index, restarted.BalanceOf("ann")));
        Assert.Equal("Applied 2", Apply(restarted, Encode(restarted, 2)));
        Assert.Equal("Duplicate 1", Apply(restarted, Encode(restarted, 1)));
    }

    [Fact]
    public void Half_a_batch_is_never_committed()
    {
        using (var ledger = new Ledger(_directory))
        {
            Assert.Throws<StateMachineFailedException>(() => Apply(ledger, Encode(ledger, 1), "no command"u8.ToArray()));
            ledger.Flush();
            Assert.Throws<InvalidOperationException>(ledger.Capture);
        }

        using var restarted = new Ledger(_directory);
        Assert.Equal((0, 0), (restarted.Applied.Index, restarted.BalanceOf("ann")));
    }

    [Fact]
    public void An_image_is_pinned_and_is_installed_completely_or_not_at_all()
    {
        using var source = new Ledger(Path.Combine(_directory, "source"));
        Apply(source, Encode(source, 1));
        using IStateImage image = source.Capture();
        Apply(source, Encode(source, 2));
        source.Flush();
        var bytes = new MemoryStream();
        image.WriteTo(bytes);
        using (var target = new Ledger(_directory))
        {
            Assert.Throws<EndOfStreamException>(() => target.Restore(new MemoryStream(bytes.ToArray()[..^1]), image.Applied));
            Assert.Equal(0, target.BalanceOf("ann"));
            target.Restore(new MemoryStream(bytes.ToArray()), image.Applied);
        }

        using var restarted = new Ledger(_directory);
        Assert.Equal((1, 1), (restarted.Applied.Index, restarted.BalanceOf("ann")));
        Assert.Equal("Duplicate 1", Apply(restarted, Encode(restarted, 1)));
    }

    [Fact]
    public async Task A_new_member_gets_the_database_and_all_recover_from_a_crash()
    {
        await using var cluster = new Cluster<Ledger>(1) { Options = static options => options with { SnapshotEntries = 5, TrailingEntries = 0 } };
        await cluster.StartAsync(1, 2);
        Guid key = Guid.CreateVersion7();
        long? balance = await cluster[1].ProposeAsync(Gift, key);
        while (cluster[1].Host.Status.FirstIndex == 1)
        {
            balance = await cluster[1].ProposeAsync(Gift);
        }

        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        Assert.Equal(balance + 1, await cluster[2].ProposeAsync(Gift));
        await cluster.CrashAsync(1, 2);
        await cluster.StartAsync(1, 2);
        foreach (int id in (int[])[1, 2])
        {
            Assert.Equal(1, await cluster[id].ProposeAsync(Gift, key));
            Assert.Equal(balance + 1, await cluster[id].ReadAsync(static ledger => ledger.BalanceOf("ann")));
        }
    }

    private static ReadOnlyMemory<byte> Encode(Ledger ledger, int request) => ledger.Encode(Gift, new RequestId(RequestId.SessionAt(request, 0))).Memory;

    private static string? Apply(Ledger ledger, params ReadOnlyMemory<byte>[] commands)
    {
        var batch = new ApplyBatch();
        foreach (ReadOnlyMemory<byte> command in commands)
        {
            batch.Add(new Committed(new LogPosition(ledger.Applied.Index + batch.Count + 1, 1), EntryKind.Command, command, WantsResult: true));
        }

        ledger.Apply(batch);
        return batch.ResultOf(0)?.ToString();
    }
}
