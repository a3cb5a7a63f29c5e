using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation.Faults;

/// <summary>Paths between members that carry nothing, or carry it late.</summary>
internal sealed partial class FaultInjector
{
    private (int From, int To) AnyPath()
    {
        int count = _cluster.Hosts.Count;
        int from = _random.Below(count);
        int to = (from + 1 + _random.Below(Math.Max(1, count - 1))) % count;
        return (_cluster.Hosts[from].Number, _cluster.Hosts[to].Number);
    }

    /// <summary>The machines of another cluster when a fault is to hit the link to it, as most do; otherwise null.</summary>
    private List<int>? FarSide() => _world.Clusters.Count > 1 && _random.Chance(0.6)
        ? _random.Pick(_world.Clusters.FindAll(other => other != _cluster)).Hosts.ConvertAll(static host => host.Number)
        : null;

    private void Clog(MemberHost? victim)
    {
        (int from, int to) = AnyPath();
        long durationNs = Duration();
        if (FarSide() is { } far)
        {
            far.ForEach(other => Clog(victim?.Number ?? from, other, durationNs));
        }
        else
        {
            Clog(from, to, durationNs / 4);
        }
    }

    private void Clog(int from, int to, long durationNs)
    {
        Link link = _world.Network.Between(from, to);
        link.CloggedUntilNs = _world.NowNs + durationNs;
        _world.Breaks(FaultKind.Clog, from, $"the path to m{to + 1} is clogged", endNs: link.CloggedUntilNs, other: to);
        _world.Count("links clogged");
    }

    private void SlowLink()
    {
        (int from, int to) = AnyPath();
        Link link = _world.Network.Between(from, to);
        link.ExtraDelayNs += _random.Between(1_000_000L, 500_000_000);
        int span = _world.Breaks(FaultKind.SlowLink, from, $"the path to m{to + 1} takes {link.ExtraDelayNs / 1_000_000} ms more", other: to);
        Mend(Duration(), () =>
        {
            link.ExtraDelayNs = 0;
            _world.Mends(span, from, $"the path to m{to + 1} is as fast as before");
        });
        _world.Count("links slowed");
    }

    private void Partition(bool oneWay, MemberHost? victim)
    {
        List<int> numbers = [.. _cluster.Hosts
            .Where(static member => !member.IsOffline && member.State is not (MemberState.Retired or MemberState.Ruined))
            .Select(static member => member.Number)];
        if (FarSide() is { } far)
        {
            Cut(numbers, far, oneWay);
            return;
        }

        if (numbers.Count < 2)
        {
            return;
        }

        _random.Shuffle(numbers);
        int cut = _random.Chance(0.4) ? 1 : _random.Between(1, numbers.Count - 1);

        // The leader's side is where it hurts.
        victim ??= _random.Chance(0.4) ? _cluster.Leader : null;
        if (victim is not null && numbers.Remove(victim.Number))
        {
            numbers.Insert(0, victim.Number);
        }

        if (_random.Chance(0.25))
        {
            // Two that cannot reach each other while everybody else reaches both.
            numbers.RemoveRange(2, numbers.Count - 2);
            cut = 1;
        }

        Cut([.. numbers.Take(cut).Order()], [.. numbers.Skip(cut).Order()], oneWay);
    }

    private void Cut(List<int> side, List<int> others, bool oneWay)
    {
        List<Link> blocked = oneWay ? Links(side, others) : [.. Links(side, others), .. Links(others, side)];
        _world.Count(oneWay ? "one-way partitions" : "partitions");
        int span = _world.NoteFault(
            oneWay ? FaultKind.OneWay : FaultKind.Partition, -1, $"{Names(side)} {(oneWay ? "cannot send to" : "cut off from")} {Names(others)}", side, others);
        Block(blocked);
        Mend(20_000_000 + Duration(), () =>
        {
            Unblock(blocked);
            _world.NoteMend(span, "a partition heals");
        });
    }

    private List<Link> Links(List<int> from, List<int> to) => [.. from.SelectMany(one => to.Select(other => _world.Network.Between(one, other)))];

    private static string Names(List<int> members) => string.Join(' ', members.Select(static number => $"m{number + 1}"));

    private static void Block(List<Link> links) => links.ForEach(static link => link.Blocks++);

    private static void Unblock(List<Link> links) => links.ForEach(static link => link.Blocks--);

    private void Swizzle()
    {
        List<int> numbers = [.. _cluster.Hosts.Select(static member => member.Number)];
        _random.Shuffle(numbers);
        int count = _random.Between(1, numbers.Count);
        _world.Count("swizzles");
        foreach (int number in numbers.Take(count))
        {
            List<int> others = numbers.FindAll(other => other != number);
            List<Link> links = [.. Links([number], others), .. Links(others, [number])];
            long atNs = _random.Below(2_000_000_000L);
            bool over = false;
            int span = 0;
            _world.Later(atNs, () =>
            {
                if (!IsOver)
                {
                    Block(links);
                    over = true;
                    span = _world.Breaks(FaultKind.Swizzle, number, "is cut off from all others", [number]);
                }
            });
            Mend(3_000_000_000 + _random.Below(3_000_000_000L), () =>
            {
                if (over)
                {
                    Unblock(links);
                    _world.Mends(span, number, "can reach all others again");
                }
            });
        }
    }
}
