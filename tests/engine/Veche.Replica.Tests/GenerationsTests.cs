using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;

namespace Veche.Replica.Tests;

public sealed class GenerationsTests
{
    private static readonly Generations Second = new("t", 2);
    private static readonly RecoveryReport Empty = new(0, HasData: false, null);
    private static readonly RecoveryReport Old = new(1, HasData: true, new LogPosition(10, 3));

    [Fact]
    public void Exactly_the_survivors_with_the_latest_log_may_recover()
    {
        RecoveryReport[] kinds = [Empty, ..
            from generation in Enumerable.Range(0, 2)
            from term in Enumerable.Range(1, 2)
            from index in Enumerable.Range(1, 2)
            select new RecoveryReport(generation, HasData: true, new LogPosition(index, term))];
        IEnumerable<int> ranks = Enumerable.Range(0, kinds.Length);
        foreach (int[] held in from a in ranks from b in ranks from c in ranks select new[] { a, b, c })
        {
            AutopilotReport[] all = [.. held.Select((rank, pod) => Waiting(pod, kinds[rank]))];
            Assert.Equal(held[0] > 0 && held[0] == held.Max(), Second.WhyNotRecover(all[0], new Survey(all), usesOwnData: true, []) is null);
            Assert.Null(Second.WhyNotRecover(all[0], new Survey(all), usesOwnData: false, []));
        }
    }

    [Fact]
    public void Data_that_cannot_be_compared_must_be_given_up_by_name()
    {
        AutopilotReport own = Waiting(0, Old) with { Lineage = Lineage.Empty.Append(new LogPosition(1, 3), runId: 1) };
        AutopilotReport other = Waiting(1, Old);
        AutopilotReport[] doubtful =
        [
            Waiting(1, Old with { Last = null }),
            other with { State = other.State with { ClusterId = 99 } },
            other with { Lineage = Lineage.Empty.Append(new LogPosition(1, 3), runId: 2) },
        ];
        foreach (Survey survey in doubtful.Select(static report => new Survey([report])).Append(new([]) { SilentSeeds = ["pod-1.peers:2380 (timed out)"] }))
        {
            Assert.NotNull(Second.WhyNotRecover(own, survey, usesOwnData: true, ["pod-", "pod-10", "pod-2", string.Empty]));
            Assert.All(["pod-1", "pod-1.peers", "pod-1.peers:2380"], (string name) => Assert.Null(Second.WhyNotRecover(own, survey, usesOwnData: true, [name])));
        }
    }

    [Fact]
    public void Neither_side_of_a_fork_recovers_until_the_other_is_given_up()
    {
        AutopilotReport[] sides =
        [
            Waiting(0, Old with { Last = new LogPosition(5, 2) }) with { Lineage = Forks.WrittenLogs.LineageOf("2a 2a 2a 2a 2a") },
            Waiting(1, Old with { Last = new LogPosition(3, 3) }) with { Lineage = Forks.WrittenLogs.LineageOf("2a 2a 3b") },
        ];
        for (int pod = 0; pod < 2; pod++)
        {
            string? refusal = Second.WhyNotRecover(sides[pod], new Survey(sides), usesOwnData: true, [], static index => 10 * index);
            Assert.Matches("Both have the first 2. .* --fork-revision 30$", refusal);
            Assert.Null(Second.WhyNotRecover(sides[pod], new Survey(sides), usesOwnData: true, [$"pod-{1 - pod}"]));
        }
    }

    [Fact]
    public void No_recovery_runs_beside_a_member_or_another_recovery()
    {
        static string? Beside(AutopilotReport other) => Second.WhyNotRecover(Waiting(0, Old), new Survey([other]), usesOwnData: false, ["pod-1"]);
        Assert.Contains("does not wait", Beside(Member(1, 1)), StringComparison.Ordinal);
        Assert.Contains("does not wait", Beside(Waiting(1, Old) with { Token = Generations.TokenOf("t", 3) }), StringComparison.Ordinal);
        Assert.Contains("recovered already", Beside(Member(1, 2)), StringComparison.Ordinal);
        Assert.Contains("is running", Beside(Waiting(1, Old with { IsRecovering = true })), StringComparison.Ordinal);
        Assert.NotNull(Second.WhyNotRecover(Waiting(0, Old with { Generation = 2 }), new Survey([]), usesOwnData: false, []));
    }

    [Fact]
    public void Data_gives_way_only_to_the_one_serving_cluster_of_the_generation_in_its_settings()
    {
        for (int generation = 0; generation < 5; generation++)
        {
            var survey = new Survey([Member(1, generation)]);
            Assert.Equal(generation == 2, Second.MayJoin(Old, survey));
            Assert.Equal(generation >= 2, Second.MayJoin(Empty, survey));
            Assert.False(Second.MayJoin(Old with { Generation = 2 }, survey));
        }

        AutopilotReport member = Member(1, 2);
        Assert.False(Second.MayJoin(Old, new Survey([member with { IsLeaderless = true }])));
        Assert.False(Second.MayJoin(Old, new Survey([member with { Token = Generations.TokenOf("other", 2) }])));
        Assert.False(Second.MayJoin(Old, new Survey([Member(2, 2), member with { State = member.State with { ClusterId = 99 } }])));
    }

    private static AutopilotReport Member(int pod, int generation) => new(
        new AutopilotState(new MemberId((ulong)pod + 1)) { Phase = AutopilotPhase.Member, ClusterId = (ulong)generation },
        Generations.TokenOf("t", generation),
        $"pod-{pod}.peers:2380",
        3,
        new AutopilotStatus(AutopilotActivity.Idle, string.Empty))
    {
        HasEntries = true,
    };

    /// <summary>As it arrives from a peer.</summary>
    private static AutopilotReport Waiting(int pod, RecoveryReport held) => AutopilotReport.Read(
        new MemoryStream((Member(pod, held.Generation) with { Token = Generations.TokenOf("t", 2), HasEntries = false, Recovery = held }).Write()));
}
