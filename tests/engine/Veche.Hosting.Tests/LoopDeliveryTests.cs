using Veche.Replica;

namespace Veche.Hosting.Tests;

public sealed class LoopDeliveryTests
{
    [Theory]
    [InlineData(1, 256)]
    [InlineData(1 << 10, 64)]
    public void Commands_behind_an_open_round_go_together_when_they_are_256_or_have_64_KiB(int bytes, int perBatch)
    {
        List<long> delivered = [];
        bool Turn(List<ReplicaInput> inputs, List<Submission> commands)
        {
            delivered.AddRange(commands.Select(static command => command.Sequence));
            return true;
        }

        using var batcher = new ProposalBatcher(new ReplicaLoop(Turn, static () => Assert.Fail()), lingerMs: (int)Never.TotalMilliseconds);
        for (int sequence = 0; sequence <= 512; sequence++)
        {
            batcher.Submit(new Submission(sequence, 0, new byte[bytes]), mayWait: true);
            Assert.Equal(1 + (sequence / perBatch * perBatch), delivered.Count);
        }

        Assert.Equal(delivered.Distinct().Order(), delivered);
    }

    /// <summary>Each turn brings the work for the next, as other threads do at a busy member.</summary>
    [Theory]
    [InlineData(31, false)]
    [InlineData(32, false)]
    [InlineData(33, false)]
    [InlineData(70, false)]
    [InlineData(5, true)]
    [InlineData(32, true)]
    public void Work_of_each_kind_gets_exactly_one_turn_until_a_turn_ends_the_loop(int turns, bool ends)
    {
        (Action<ReplicaLoop> Bring, (int Inputs, int Commands) Brought)[] kinds =
        [
            (static loop => loop.Post(ReplicaInput.Tick.Instance), (1, 0)),
            (static loop => loop.Post([ReplicaInput.Tick.Instance, ReplicaInput.Tick.Instance]), (2, 0)),
            (static loop => loop.Submit(default), (0, 1)),
            (static loop => loop.Wake(), (0, 0)),
        ];
        foreach ((Action<ReplicaLoop> bring, (int, int) brought) in kinds)
        {
            (int taken, int handedOver, bool isInTurn) = (0, 0, false);
            ReplicaLoop loop = null!;
            bool Turn(List<ReplicaInput> inputs, List<Submission> commands)
            {
                Assert.False(isInTurn || taken == turns);
                isInTurn = true;
                (++taken < turns || ends ? bring : null)?.Invoke(loop);
                Assert.Equal(brought, (inputs.Count, commands.Count));
                isInTurn = false;
                return !ends || taken < turns;
            }

            loop = new ReplicaLoop(Turn, () =>
            {
                handedOver++;
                loop.Wake();
            });
            bring(loop);
            loop.Stop();
            bring(loop);
            Assert.Equal((turns, (turns - 1) / 32), (taken, handedOver));
        }
    }
}
