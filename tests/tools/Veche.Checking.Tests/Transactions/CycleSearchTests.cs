using Veche.Checking.Transactions;

namespace Veche.Checking.Tests.Transactions;

/// <summary>Of several cycles among the same transactions, the one that is reported decides the anomaly's name.</summary>
public sealed class CycleSearchTests
{
    private const Dependency WW = Dependency.WriteWrite, WR = Dependency.WriteRead, RW = Dependency.ReadWrite;

    [Fact]
    public void A_cycle_with_one_anti_dependency_wins_over_a_shorter_one_with_two() =>
        Assert.Equal(("G-single", 3), Reported((0, 1, RW), (1, 0, RW), (1, 2, WR), (2, 0, WR)));

    [Fact]
    public void A_cycle_of_writes_wins_over_a_shorter_one_with_a_read() =>
        Assert.Equal(("G0", 3), Reported((0, 1, WW), (1, 0, WR), (1, 2, WW), (2, 0, WW)));

    [Fact]
    public void Of_two_cycles_of_a_kind_the_shorter_wins()
    {
        Assert.Equal(("G0", 2), Reported((0, 1, WW), (1, 2, WW), (2, 0, WW), (2, 3, WW), (3, 2, WW)));
        Assert.Equal(("G-single", 2), Reported((0, 1, RW), (1, 2, WR), (2, 0, WR), (2, 3, RW), (3, 2, WR)));
    }

    private static (string Name, int Length) Reported(params (int From, int To, Dependency Kind)[] edges)
    {
        var graph = new DependencyGraph(4);
        foreach ((int from, int to, Dependency kind) in edges)
        {
            graph.Add(from, to, kind);
        }

        graph.Freeze();
        var search = new CycleSearch(graph);
        List<(int From, int Edge)> cycle = Assert.Single(search.Find());
        return (search.NameOf(cycle), cycle.Count);
    }
}
