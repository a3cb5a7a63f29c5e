using Veche.Api.Commands;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Members;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Sites;

/// <summary>
/// Two clusters, or three in a chain or a fan. First they break, as do the links between them, while an operator moves the primary role around. Then all
/// is healed. Without the operator they must come to one primary at most, and with the operator to one whose standbys have caught up.
/// </summary>
internal sealed class StandbyScenario : Scenario
{
    public const string Name = "standby";

    /// <summary>The same, with autopilot and a deployment in each cluster.</summary>
    public const string CombinedName = "combined";

    private const int MaxSites = 3;

    private StandbyScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0x517E_5000, MaxSites * Math.Max(plan.Nodes, Fleet.MachineCount), trace)
    {
        // A restore brings back the founders, which autopilot has replaced.
        Habits = IsCombined ? SiteHabits.Draw(Random) with { Sites = 2, RestoreShare = 0 } : SiteHabits.Draw(Random);
        Sites = [.. Enumerable.Range(0, Habits.Sites).Select(number => new Site(this, number))];
        Judge = new SiteJudge(this, Random.Fork());
        foreach (MemberHost host in Hosts)
        {
            foreach (MemberHost far in Hosts.Except(host.Cluster.Hosts))
            {
                Network.Between(host.Number, far.Number).ExtraDelayNs = Habits.DistanceMs * 1_000_000L;
            }
        }
    }

    public bool IsCombined => Plan.Scenario == CombinedName;

    public bool HasFaults => Plan.Faults.MeanIntervalMs.Count > 0 && !Clusters[0].Faults.IsOver;

    /// <summary>The caller of every command and read: permissions are judged in a <see cref="StoreScenario"/>.</summary>
    public static Caller Itself { get; } = new() { IsMember = true };

    public SiteHabits Habits { get; }

    public List<Site> Sites { get; }

    public List<SiteMember> Members => [.. Sites.SelectMany(static site => site.Members)];

    public SiteJudge Judge { get; }

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new StandbyScenario(plan, trace);
        return world.ResultOf(world.Run);
    }

    public Site SiteOf(Api.Replication.RemoteCluster remote) => Sites.First(site => site.ClusterId == remote.ClusterId);

    /// <summary>What arrives at a member, unless its cluster is restored first.</summary>
    public static Action Addressed(SiteMember to, Action arrives)
    {
        SiteBackup? life = to.Site.RestoredFrom;
        return () =>
        {
            if (ReferenceEquals(life, to.Site.RestoredFrom))
            {
                arrives();
            }
        };
    }

    public void Send(SiteMember from, SiteMember to, Action arrives) => Delivery.Call(from.Host, to.Host, Addressed(to, arrives));

    /// <summary>Now and then breaks something at once. Called where a fault hurts most: between the steps of a copy or a takeover.</summary>
    public void Tempt(SiteMember member, double chance)
    {
        if (Random.Chance(chance))
        {
            MemberHost victim = Random.Chance(0.7) ? member.Host : Random.Pick(Members).Host;
            Later(Random.Exponential(2_000_000), () => victim.Cluster.Faults.InjectAny(victim));
        }
    }

    private void Run()
    {
        var clients = new SiteClients(this, Random.Fork());
        var person = new SiteOperator(this, Random.Fork());
        clients.Start();
        person.Start();
        Sites.ForEach(Begin);
        RunUntil(Plan.FaultsMs * 1_000_000L);

        Note(-1, "all faults end", TraceKind.Recovery);
        person.EndChanges();
        Sites.ForEach(static site => site.Autopilot?.Operator.End());
        Clusters.ForEach(static cluster => cluster.Heal());
        Await("two clusters that reach each other stay writable", Judge.WhyTwoPrimaries);
        person.Remedies = true;
        Await("the cluster does not reach the wanted size", () => Sites.Find(static site => site.Autopilot?.IsSettled == false)?.Autopilot!.ToString());
        long acknowledged = clients.Acknowledged;
        Await("no write after healing", () => clients.Acknowledged > acknowledged ? null : "no cluster accepts writes");
        clients.Stop();
        Await("a standby does not catch up after healing", Judge.WhyUnsettled);
        Judge.End();
    }

    private void Begin(Site site)
    {
        site.Cluster.Faults.Begin();
        if (site.Autopilot is { } fleet)
        {
            fleet.Operator.Start();
            Later(Random.Below(Plan.FaultsMs * 600_000L), () => site.Cluster.Faults.Deploy(maxPauseNs: 500_000_000));
        }
        else
        {
            site.Cluster.Hosts.ForEach(static host => host.Start());
        }
    }

    private void Await(string property, Func<string?> obstacle)
    {
        if (!Recovers(() => obstacle() is null))
        {
            IEnumerable<string> sites = Sites.Select(static site => $"{site}: {site.Canon.State}, problem: {site.Leader?.Standby!.Problem}");
            throw new ViolationException(property, $"{obstacle()}. {string.Join(". ", sites)}");
        }
    }
}
