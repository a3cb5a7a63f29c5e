namespace Veche.Lab.Systems.Cassandra;

/// <summary>Which replicas a consistency level waits for, as one coordinator sees it.</summary>
/// <param name="nodes">The addresses of all replicas, by machine.</param>
/// <param name="dataCentreOf">The data centre of a machine.</param>
/// <param name="number">Which of them the coordinator is, from 0.</param>
internal sealed class ConsistencyLevels(IReadOnlyList<int> nodes, Func<int, int> dataCentreOf, int number)
{
    private readonly int[][] _dataCentres =
        [.. nodes.Index().GroupBy(node => dataCentreOf(node.Index + 1), static node => node.Item).Select(static centre => centre.ToArray())];

    /// <summary>The replicas in the coordinator's data centre.</summary>
    public IReadOnlyList<int> Local => Array.Find(_dataCentres, centre => centre.Contains(nodes[number]))!;

    /// <summary>A level is met when so many replicas of each of these groups have answered.</summary>
    public (IReadOnlyList<int> Among, int Count)[] Of(string level) => level switch
    {
        "ANY" or "ONE" => [(nodes, 1)],
        "TWO" => [(nodes, 2)],
        "THREE" => [(nodes, 3)],
        "QUORUM" or "SERIAL" => [QuorumOf(nodes)],
        "LOCAL_ONE" => [(Local, 1)],
        "LOCAL_QUORUM" or "LOCAL_SERIAL" => [QuorumOf(Local)],
        "EACH_QUORUM" => [.. _dataCentres.Select(QuorumOf)],
        _ => [(nodes, nodes.Count)],
    };

    private static (IReadOnlyList<int> Among, int Count) QuorumOf(IReadOnlyList<int> replicas) => (replicas, (replicas.Count / 2) + 1);
}
