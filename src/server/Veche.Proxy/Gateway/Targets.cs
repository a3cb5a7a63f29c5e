namespace Veche.Proxy.Gateway;

/// <summary>Chooses the member for a connection: the lowest priority first, then by weight, and in turn where there are no weights.</summary>
internal sealed class Targets(IReadOnlyList<Target> all, Random random)
{
    private readonly Lock _lock = new();
    private int _turn;

    public IReadOnlyList<Target> All => all;

    /// <summary>
    /// The order in which one connection tries the members: those that were set aside come last, so a cluster that is back is found before the next check.
    /// </summary>
    public List<Target> Order()
    {
        List<Target> order = [];
        lock (_lock)
        {
            foreach (var priority in all.GroupBy(static target => (target.IsSetAside, target.Priority)).OrderBy(static group => group.Key))
            {
                Shuffle([.. priority], order);
            }

            _turn++;
        }

        return order;
    }

    private void Shuffle(List<Target> left, List<Target> order)
    {
        if (left.All(static target => target.Weight == 0))
        {
            order.AddRange(Enumerable.Range(0, left.Count).Select(at => left[(int)((uint)(_turn + at) % (uint)left.Count)]));
            return;
        }

        while (left.Count > 0)
        {
            // RFC 2782: in the order of running sums, a weight of 0 keeps a very small chance.
            int chosen = random.Next(left.Sum(static target => target.Weight) + 1);
            Target next = left.OrderBy(static target => target.Weight > 0).First(target => (chosen -= target.Weight) <= 0);
            left.Remove(next);
            order.Add(next);
        }
    }
}
