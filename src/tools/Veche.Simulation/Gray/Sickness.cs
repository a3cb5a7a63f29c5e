using Veche.Simulation.Members;
using Veche.Simulation.Network;
using static Veche.Simulation.Gray.GrayScenario;

namespace Veche.Simulation.Gray;

/// <summary>Faults that last. Their severities are spread evenly on a logarithmic scale.</summary>
internal sealed class Sickness(GrayScenario world)
{
    public const string Lossy = "lossy links";

    private const long ForeverNs = 1_000_000 * Second;

    private SimulationRandom Random => world.Random;

    public void Infect(List<GrayMember> sick)
    {
        List<Action<GrayMember>> kinds = [SlowDisk, SlowHandlers, SlowLinks, LossyLinks, CutLinks, Pauses, RestartLoop, LongCatchUp];
        foreach (GrayMember member in sick)
        {
            // Where two members each lack some links, another majority may be just as healthy.
            Random.Pick(member == sick[0] ? [.. kinds, PartialLinks] : kinds)(member);
        }
    }

    /// <summary>Returns how much longer a round trip, a sync or a batch takes now.</summary>
    public long SlowAllDown()
    {
        long extraNs = DrawNs(doublings: 9);
        int kind = Random.Below(3);
        foreach (GrayMember member in world.Members)
        {
            long ownNs = Random.Between(extraNs * 8 / 10, extraNs);
            member.Host.LogThread.ExtraSyncNs = kind == 0 ? ownNs : 0;
            member.ExtraApplyNs = kind == 1 ? ownNs : 0;
            world.Members.ForEach(other => world.Network.Between(member.Number, other.Number).ExtraDelayNs = kind == 2 ? ownNs / 2 : 0);
        }

        string[] parts = ["disks", "handlers", "links"];
        Tell(null, $"all {parts[kind]} slow", Seconds(extraNs));
        return extraNs;
    }

    private static string Seconds(long durationNs) => $"{durationNs / 1e9:F3} s";

    /// <summary>From 20 ms; by default to 41 s.</summary>
    private long DrawNs(int doublings = 11) => Random.Between(20_000_000L, 40_000_000) << Random.Below(doublings);

    private long DrawOrHangNs() => Random.Chance(0.15) ? ForeverNs : DrawNs();

    private void SlowDisk(GrayMember member)
    {
        member.Host.LogThread.ExtraSyncNs = DrawOrHangNs();
        Tell(member, "slow disks", Seconds(member.Host.LogThread.ExtraSyncNs));
    }

    private void SlowHandlers(GrayMember member)
    {
        member.ExtraApplyNs = DrawOrHangNs();
        Tell(member, "slow handlers", Seconds(member.ExtraApplyNs));
    }

    private void SlowLinks(GrayMember member)
    {
        long delayNs = DrawNs();
        Tell(member, "slow links", $"{Seconds(delayNs)} {Change(member, world.Members, link => link.ExtraDelayNs += delayNs)}");
    }

    private void LossyLinks(GrayMember member)
    {
        double loss = Random.Between(10, 20) * (1 << Random.Below(6)) / 1000.0;
        Tell(member, Lossy, $"{loss:P0} {Change(member, world.Members, link => link.PacketLoss = loss)}");
    }

    private void CutLinks(GrayMember member) => Tell(member, "cut links", Change(member, world.Members, static link => link.Blocks++));

    private void PartialLinks(GrayMember member)
    {
        List<GrayMember> others = [.. world.Healthy];
        Random.Shuffle(others);
        others = others[..Random.Between(1, others.Count - 1)];
        long delayNs = Random.Chance(0.5) ? ForeverNs : DrawNs();
        string ways = Change(member, others, link => link.ExtraDelayNs += delayNs);
        Tell(member, "partial links", $"{Seconds(delayNs)} {ways} with {string.Join(' ', others.Select(static other => other.Id))}");
    }

    private void Pauses(GrayMember member) => Alternate(member, "pauses", member.Host.Pause, member.Host.Resume, upNs: DrawNs(doublings: 6));

    private void RestartLoop(GrayMember member) => Alternate(member, "restart loops", member.Host.Kill, member.Host.Start, upNs: DrawNs(doublings: 7));

    private void LongCatchUp(GrayMember member)
    {
        MemberHost host = member.Host;
        host.Kill();
        host.Plan = host.Plan with { MaxEntriesPerApply = 1 };
        member.ExtraApplyNs = DrawNs(doublings: 5);
        world.Later(Random.Between(Second, 6 * Second), host.Start);
        Tell(member, "long catch-ups", $"{Seconds(member.ExtraApplyNs)} for each entry");
    }

    private void Alternate(GrayMember member, string kind, Action stop, Action start, long upNs)
    {
        long downNs = DrawNs();
        member.IsInterrupted = true;
        Tell(member, kind, $"down for {Seconds(downNs)}, up for {Seconds(upNs)}");
        Cycle();

        void Cycle()
        {
            stop();
            world.Later(downNs, start);
            world.Later(downNs + upNs, Cycle);
        }
    }

    /// <summary>Changes the links in one direction or both, and says which.</summary>
    private string Change(GrayMember member, List<GrayMember> others, Action<Link> change)
    {
        string ways = Random.Pick(["inbound", "outbound", "both ways"]);
        foreach (GrayMember other in others)
        {
            if (ways != "inbound")
            {
                change(world.Network.Between(member.Number, other.Number));
            }

            if (ways != "outbound")
            {
                change(world.Network.Between(other.Number, member.Number));
            }
        }

        return ways;
    }

    private void Tell(GrayMember? member, string kind, string severity)
    {
        world.Count(kind);
        world.Faults.Add($"{kind}{(member is null ? string.Empty : $" at {member.Id}")} since {Seconds(world.NowNs)}: {severity}");
        world.Note(member?.Number ?? -1, world.Faults[^1]);
    }
}
