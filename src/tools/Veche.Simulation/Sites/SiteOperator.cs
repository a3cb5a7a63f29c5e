using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Simulation.Faults;
using Veche.Store.Standby;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Simulation.Sites;

/// <summary>Runs the commands of <c>veche standby</c>: switches over and back, fails over, fences, and does what a problem in the status says.</summary>
internal sealed class SiteOperator(StandbyScenario world, SimulationRandom random)
{
    private const long RemedyNs = 700_000_000;

    /// <summary>Longer than any call, so that every standby sees the outage.</summary>
    private const long RestoreNs = 2_000_000_000;

    private bool _changesRoles = true;
    private long _restoredAtNs = -RestoreNs;
    private SiteBackup? _backup;

    /// <summary>Whether it does what a problem in the status says.</summary>
    public bool Remedies { get; set; } = true;

    public void Start()
    {
        world.Sites.ForEach(site => site.Cluster.Faults.Define(FaultKind.Alarm, () => At(site, RaiseAlarm)));
        ScheduleChange();
        ScheduleRemedy();
    }

    /// <summary>Brings lost sites back, and does nothing more until <see cref="Remedies"/> is set.</summary>
    public void EndChanges()
    {
        (_changesRoles, Remedies) = (false, false);
        foreach (Site site in world.Sites)
        {
            site.Cluster.IsLost &= world.NowNs < _restoredAtNs + RestoreNs;
        }
    }

    private void ScheduleChange() => world.Later(random.Exponential(world.Habits.OperatorMs * 1_000_000L), () =>
    {
        if (_changesRoles)
        {
            if (random.Chance(world.Habits.RestoreShare))
            {
                BackUpOrRestore(world.Sites[0]);
            }
            else
            {
                bool wantsStandby = random.Chance(0.8);
                Change(random.Pick([.. world.Sites.Where(site => wantsStandby ? site.Source is not null : site.HasJoined).DefaultIfEmpty(world.Sites[0])]));
            }

            ScheduleChange();
        }
    });

    private void Change(Site site) => At(site, (member, state) =>
    {
        if (state is { Role: ClusterRole.Primary })
        {
            Propose(member, state, random.Chance(0.3) ? new StandbyCommand { Fence = new Fence() } : null);
        }
        else if (random.Chance(world.Habits.FailoverShare))
        {
            FailOver(member, state);
        }
        else if (random.Chance(0.1))
        {
            Follow(member, AnyOther(site), copiesAgain: random.Chance(0.5));
        }
        else if (state.Source is not null && random.Chance(0.7) && Obstacle(member, state) is { } obstacle)
        {
            // The other attempts stand for an obstacle that comes right after the checks.
            world.Count("promotions refused");
            if (obstacle.Contains("follow --source", StringComparison.Ordinal) && world.SiteOf(state.Source).Source is { } next)
            {
                Follow(member, next, copiesAgain: false);
            }
        }
        else
        {
            var begin = new BeginTakeover { TimeoutMs = random.Pick([20, 150, 600, 3000]), ComparesHashes = random.Chance(0.3) };
            Propose(member, state, new StandbyCommand { BeginTakeover = begin });
        }
    });

    private string? Obstacle(SiteMember member, StandbyState state) =>
        PromotionChecks.OfStandby(state, member.Store.Alarms)
        ?? PromotionChecks.OfSource(world.SiteOf(state.Source).Canon.State)
        ?? PromotionChecks.OfMembers(member.Site.Members.Select(static one => new MemberReadiness { WriteProblem = one.Host.Disk.IsFull ? "full" : string.Empty }));

    /// <summary>Only the one primary, and with its old cluster id, which makes the restore hardest to notice.</summary>
    private void BackUpOrRestore(Site site)
    {
        if (!site.IsPrimary || site.Cluster.IsLost || site.Canon.Store.Applied.Index == 0
            || site.Others.Any(other => other.HasJoined
                && (other.Canon.State.Takeover is not null || !other.Canon.State.History.Equals(site.Canon.State.History))))
        {
            return;
        }

        if (_backup is null)
        {
            _backup = SiteBackup.Of(site.Canon);
            return;
        }

        world.Count("sources restored");
        world.Note(-1, $"{site} is restored to revision {_backup.Tip.Number}");
        Lose(site, RestoreNs);
        _backup.Restore(site);
        (_backup, _restoredAtNs) = (null, world.NowNs);
    }

    private void Lose(Site site, long forNs)
    {
        site.Cluster.IsLost = true;
        site.Cluster.Hosts.ForEach(static lost => lost.LosePower());
        world.Later(forNs, () =>
        {
            site.Cluster.IsLost = false;
            site.Cluster.Hosts.ForEach(static lost => lost.Start());
        });
    }

    /// <summary>Another site is lost for a while, or the operator only believes so. A small bump makes both clusters use the same revisions.</summary>
    private void FailOver(SiteMember member, StandbyState state)
    {
        if (_changesRoles && AnyOther(member.Site) is { Cluster.IsLost: false } other && other != member.Site && world.Plan.Faults.MeanIntervalMs.Count > 0
            && random.Chance(0.5))
        {
            world.Count("sites lost");
            Lose(other, random.Exponential(1_500_000_000));
        }

        var promote = new StandbyCommand { Promote = new Promote { EpochId = random.Next(), Bump = random.Pick([1, 3, 1_000_000_000]) } };
        if (RelatedClusters.BeforeFailover(state) is { } note)
        {
            member.Standby!.Propose(note, error => Propose(member, state, error is null ? promote : null));
            return;
        }

        Propose(member, state, promote);
    }

    private void ScheduleRemedy() => world.Later(random.Exponential(RemedyNs), () =>
    {
        if (Remedies)
        {
            At(random.Pick(world.Sites), Remedy);
        }

        ScheduleRemedy();
    });

    /// <summary>Only what docs/standby.md leaves to the operator. Everything else the clusters must do by themselves.</summary>
    private void Remedy(SiteMember member, StandbyState state)
    {
        Site site = member.Site;
        string problem = site.Leader?.Standby!.Problem ?? string.Empty;
        Site? primary = site.Others.FirstOrDefault(static other => other.IsPrimary);
        if (member.Store.Alarms.Count > 0)
        {
            member.Propose(Alarm(AlarmRequest.Types.AlarmAction.Deactivate), static _ => { });
        }
        else if (!site.HasJoined)
        {
            Follow(member, AnyOther(site), copiesAgain: false);
        }
        else if (state.Source is null)
        {
            if (problem.StartsWith("this cluster and", StringComparison.Ordinal) && random.Chance(0.5))
            {
                Follow(member, AnyOther(site), copiesAgain: true);
            }
            else if (state.Role == ClusterRole.Standby)
            {
                Propose(member, state, new StandbyCommand { Resume = new Resume() });
            }
            else if (primary is not null && !site.Knows(primary) && !primary.Knows(site))
            {
                Follow(member, primary, copiesAgain: true);
            }
        }
        else if (problem.Contains("promote --force", StringComparison.Ordinal) && (primary is null || (_changesRoles && random.Chance(0.3))))
        {
            FailOver(member, state);
        }
        else if (problem.Contains("in a ring", StringComparison.Ordinal))
        {
            Follow(member, primary!, copiesAgain: true);
        }
        else if (problem.Contains("--copy-again", StringComparison.Ordinal))
        {
            Follow(member, world.SiteOf(state.Source), copiesAgain: true);
        }
    }

    private Site AnyOther(Site site) => random.Pick([.. site.Others.Where(static other => other.HasJoined).DefaultIfEmpty(site)]);

    private void Follow(SiteMember member, Site source, bool copiesAgain)
    {
        var request = new FetchRequest { After = member.Store.CurrentRevision };
        SourceReport own = member.Store.Report(request);
        own.ClusterId = member.Site.ClusterId;
        member.Standby!.Call(source.Remote).Fetch(request, report =>
        {
            if (report is not null && SourceChecks.Admit(own, request, source.Remote, report, copiesAgain).Command is { } follow)
            {
                Propose(member, own.State, new StandbyCommand { Follow = follow });
            }
        });
    }

    private void Propose(SiteMember member, StandbyState state, StandbyCommand? command)
    {
        if (command is not null)
        {
            command.Generation = state.Generation;
            world.Note(member.Number, $"the operator asks for {command}");
            member.Standby!.Propose(command, static _ => { });
        }
    }

    /// <summary>Acts at any member of a site, on the state that a quorum has confirmed.</summary>
    private void At(Site site, Action<SiteMember, StandbyState> act)
    {
        if (random.Pick(site.Members) is { IsRunning: true } member)
        {
            member.Host.Confirm(() => act(member, member.Store.Standby));
        }
    }

    /// <summary>It stays until the operator disarms it.</summary>
    private void RaiseAlarm(SiteMember member, StandbyState state)
    {
        world.Count("alarms raised");
        member.Propose(Alarm(AlarmRequest.Types.AlarmAction.Activate), static _ => { });
    }

    private static Command Alarm(AlarmRequest.Types.AlarmAction action) =>
        new() { Alarm = new AlarmRequest { Action = action, Alarm = AlarmType.Nospace, MemberID = 1 }, Caller = StandbyScenario.Itself };
}
