using System.Threading.Channels;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Which commands share a turn of the loop.</summary>
public sealed class ProposalBatcherTests
{
    private const int NeverMs = 3_600_000;

    private readonly Channel<string> _turns = Channel.CreateUnbounded<string>();
    private readonly ReplicaLoop _loop;

    public ProposalBatcherTests() => _loop = new ReplicaLoop(
        (_, submissions) => submissions.Count == 0 || _turns.Writer.TryWrite(string.Join(' ', submissions.Select(static one => one.Sequence))),
        static () => Assert.Fail("No thread runs that many turns."));

    [Fact]
    public void A_lone_caller_never_waits()
    {
        using var batcher = new ProposalBatcher(_loop, NeverMs);
        for (int sequence = 1; sequence <= 3; sequence++)
        {
            Submit(batcher, sequence);
            Assert.Equal($"{sequence}", NextTurn());
            Assert.False(batcher.EndRound(callers: 1));
        }
    }

    [Fact]
    public async Task Those_that_waited_and_the_caller_that_was_answered_go_together()
    {
        using var batcher = new ProposalBatcher(_loop, NeverMs);
        Submit(batcher, 1, 2, 3);
        Assert.Equal(("1", null), (NextTurn(), NextTurn()));
        Assert.True(batcher.EndRound(callers: 1));
        Submit(batcher, 4);
        batcher.ReleaseBehindCallers();
        Assert.Equal("2 3 4", await _turns.Reader.ReadAsync());
    }

    [Fact]
    public void A_large_or_urgent_command_goes_at_once_behind_those_that_waited()
    {
        using var batcher = new ProposalBatcher(_loop, NeverMs);
        Submit(batcher, 1, 2);
        batcher.Submit(new Submission(3, 0, default), mayWait: false);
        Submit(batcher, 4);
        batcher.Submit(new Submission(5, 0, new byte[64 << 10]), mayWait: true);
        Assert.Equal(("1", "2 3", "4 5"), (NextTurn(), NextTurn(), NextTurn()));
    }

    [Fact]
    public async Task A_round_that_never_ends_holds_nothing_for_ever()
    {
        using var batcher = new ProposalBatcher(_loop, lingerMs: 1);
        for (int sequence = 1; sequence <= 3; sequence++)
        {
            Submit(batcher, sequence);
            Assert.Equal($"{sequence}", await _turns.Reader.ReadAsync());
        }
    }

    [Fact]
    public async Task No_caller_of_a_healthy_cluster_waits_for_the_timer()
    {
        await using var cluster = new HostCluster(3) { Configure = static options => options with { ProposalLingerMs = NeverMs } };
        Array.ForEach([1, 2, 3], number => cluster.Start(number));
        await cluster.ElectAsync();
        foreach (int callers in (int[])[1, 32, 1])
        {
            await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
            {
                for (int i = 0; i < 50; i++)
                {
                    await cluster[1 + (caller % 2)].ProposeAsync(Adder.Add(1));
                }
            }));
        }

        Assert.Equal(34 * 50L, await cluster[1].ProposeAsync(Adder.Add(0)));
    }

    private static void Submit(ProposalBatcher batcher, params long[] sequences) =>
        Array.ForEach(sequences, sequence => batcher.Submit(new Submission(sequence, 0, default), mayWait: true));

    private string? NextTurn() => _turns.Reader.TryRead(out string? turn) ? turn : null;
}
