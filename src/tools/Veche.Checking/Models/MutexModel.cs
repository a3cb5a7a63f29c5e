using Veche.Checking.Histories;
using Veche.Checking.Linearizability;

namespace Veche.Checking.Models;

/// <summary>
/// Knossos's mutex: acquires and releases alternate, and any process may release. It needs no search. Operations of one kind differ only in their
/// intervals, so of those that can be next, the one that returns first can take the place of any other.
/// </summary>
internal sealed class MutexModel : KeyModel
{
    public override LinearizabilityResult Check(IReadOnlyList<Operation> operations, CheckLimits limits)
    {
        PriorityQueue<int, long> acquires = new();
        PriorityQueue<int, long> releases = new();
        bool[] isPlaced = new bool[operations.Count];
        List<int> order = [];
        int called = 0;
        IEnumerable<int> completed = Enumerable.Range(0, operations.Count).Where(i => operations[i].Return != Operation.NotReturned);
        foreach (int due in completed.OrderBy(i => operations[i].Return))
        {
            for (; called < operations.Count && operations[called].Call <= operations[due].Return; called++)
            {
                (operations[called].Kind == OperationKind.Acquire ? acquires : releases).Enqueue(called, operations[called].Return);
            }

            while (!isPlaced[due])
            {
                if (!(order.Count % 2 == 0 ? acquires : releases).TryDequeue(out int next, out _))
                {
                    return new LinearizabilityResult(Verdict.Invalid, order, due, order.Count, null);
                }

                isPlaced[next] = true;
                order.Add(next);
            }
        }

        return new LinearizabilityResult(Verdict.Valid, order, -1, order.Count, null);
    }

    public override bool[] FindUnobserved(IReadOnlyList<Operation> operations) => new bool[operations.Count];
}
