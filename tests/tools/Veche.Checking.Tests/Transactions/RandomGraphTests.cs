using Veche.Checking.Transactions;
using Edge = (int From, int To, Veche.Checking.Transactions.Dependency Kind);

namespace Veche.Checking.Tests.Transactions;

/// <summary>Components and cycles agree with the distances that Floyd and Warshall's algorithm gives.</summary>
public sealed class RandomGraphTests
{
    private const int Far = 1_000;
    private const Dependency WW = Dependency.WriteWrite, WR = Dependency.WriteRead, RW = Dependency.ReadWrite;
    private static readonly Dependency[] Kinds = [WW, WR, RW], Levels = [WW, WW | WR, WW | WR | RW];
    private static readonly int[] Nodes = [.. Enumerable.Range(0, 8)];

    [Fact]
    public void A_component_has_the_nodes_of_one_group_that_reach_each_other()
    {
        var random = new Random(1);
        for (int round = 0; round < 300; round++)
        {
            (DependencyGraph graph, Edge[] edges) = Draw(random, 24);
            int[]? group = round % 2 == 0 ? null : [.. Nodes.Select(_ => random.Next(3))];
            int[,] distances = Distances(edges.Where(edge => group is null || (group[edge.From] != 0 && group[edge.From] == group[edge.To])), WW | RW);
            Assert.Equal(ComponentsOf(distances), Components.Find(graph, WW | RW, group).OrderBy(static component => component[0]));
        }
    }

    [Fact]
    public void Each_component_gives_its_first_shortest_cycle_of_the_weakest_kind()
    {
        var random = new Random(2);
        for (int round = 0; round < 600; round++)
        {
            (DependencyGraph graph, Edge[] edges) = Draw(random, 14);
            Dependency level = Levels.FirstOrDefault(kinds => ComponentsOf(Distances(edges, kinds)).Any());
            (int[,] distances, int[,] back) = (Distances(edges, level), Distances(edges, WW | WR));
            IEnumerable<(int, int)> expected = ComponentsOf(distances).Select(component => edges
                .Where(edge => edge.Kind == RW && level.HasFlag(RW) && component.Contains(edge.From) && back[edge.To, edge.From] < Far)
                .Select(edge => (back[edge.To, edge.From] + 1, edge.From))
                .DefaultIfEmpty(component.Min(node => (distances[node, node], node))).Min());

            List<List<(int From, int Edge)>> cycles = new CycleSearch(graph).Find();
            Assert.Equal(expected.Order(), cycles.Select(static cycle => (cycle.Count, cycle[0].From)).Order());
            Assert.All(cycles, cycle =>
                Assert.Equal(cycle.Skip(1).Append(cycle[0]).Select(static step => step.From), cycle.Select(step => graph.To(step.Edge))));
        }
    }

    private static (DependencyGraph Graph, Edge[] Edges) Draw(Random random, int count)
    {
        Edge[] edges = [.. Enumerable.Range(0, count).Select(_ => (random.Next(Nodes.Length), random.Next(Nodes.Length), Kinds[random.Next(3)]))];
        var graph = new DependencyGraph(Nodes.Length);
        Array.ForEach(edges, edge => graph.Add(edge.From, edge.To, edge.Kind));
        graph.Freeze();
        return (graph, [.. edges.Where(static edge => edge.From != edge.To)]);
    }

    private static IEnumerable<List<int>> ComponentsOf(int[,] distances) => Nodes.Where(node => distances[node, node] < Far)
        .Select(node => Nodes.Where(other => distances[node, other] + distances[other, node] < Far).ToList()).DistinctBy(static component => component[0]);

    private static int[,] Distances(IEnumerable<Edge> edges, Dependency kinds)
    {
        int[,] distances = new int[Nodes.Length, Nodes.Length];
        ForPairs((from, to) => distances[from, to] = Far);
        edges.Where(edge => kinds.HasFlag(edge.Kind)).ToList().ForEach(edge => distances[edge.From, edge.To] = 1);
        Array.ForEach(Nodes, via => ForPairs((from, to) => distances[from, to] = Math.Min(distances[from, to], distances[from, via] + distances[via, to])));
        return distances;

        static void ForPairs(Action<int, int> act) => Array.ForEach(Nodes, from => Array.ForEach(Nodes, to => act(from, to)));
    }
}
