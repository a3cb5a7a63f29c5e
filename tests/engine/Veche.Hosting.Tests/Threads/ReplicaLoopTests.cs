using Veche.Replica;

namespace Veche.Hosting.Tests.Threads;

/// <summary>Who runs a replica.</summary>
public sealed class ReplicaLoopTests
{
    [Fact]
    public void A_thread_that_has_run_many_turns_hands_over_and_nothing_is_left_behind()
    {
        int turns = 0;
        int handedOver = 0;
        ReplicaLoop? loop = null;
        loop = new ReplicaLoop(
            (_, _) =>
            {
                if (++turns < 100)
                {
                    loop!.Post(ReplicaInput.Tick.Instance);
                }

                return true;
            },
            () => handedOver++);
        loop.Wake();
        Assert.Equal((32, 1), (turns, handedOver));

        // Whoever comes next goes on, with or without something of its own.
        loop.Wake();
        loop.Wake();
        loop.Wake();
        Assert.Equal((100, 3), (turns, handedOver));
    }

    [Fact]
    public void Gathered_commands_share_one_turn_and_no_other_loop_waits_for_it()
    {
        List<string> turns = [];
        ReplicaLoop Loop(string name) => new(
            (_, commands) =>
            {
                turns.Add($"{name} {commands.Count}");
                return true;
            },
            static () => Assert.Fail("handed over"));
        ReplicaLoop first = Loop("first");
        using (ReplicaLoop.Gather())
        {
            first.Submit(default);
            first.Wake();
            Loop("second").Submit(default);
            first.Submit(default);
        }

        first.Submit(default);
        Assert.Equal(["second 1", "first 2", "first 1"], turns);
    }
}
