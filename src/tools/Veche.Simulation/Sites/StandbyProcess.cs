using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store;
using Veche.Store.Standby;

namespace Veche.Simulation.Sites;

/// <summary>Runs the real <see cref="StandbyDriver"/> while a member leads, and carries out its steps as the server does.</summary>
internal sealed class StandbyProcess(StandbyScenario world, SiteMember member, SimulationRandom random)
{
    private const string Failed = "no answer, or a refusal";

    private readonly HistoryReaders _readers = new(member.Store);
    private StandbyState? _gaveWayAt;
    private int _unanswered;
    private StandbyDriver? _driver;
    private long _term;

    /// <summary>The wait that a change of the role ends.</summary>
    private (StandbyStep.Wait Step, Action Resume)? _waiting;

    public string? Problem => _driver?.Problem;

    public bool IsBroken => _driver?.IsBroken == true;

    public IReadOnlyList<ulong> Upstream => _driver?.Upstream ?? [];

    public bool RefusesClients => _unanswered > 0 || _gaveWayAt is not null;

    private long NowMs => world.NowNs / 1_000_000;

    public SourceCalls Call(RemoteCluster remote) => new(world, member, world.SiteOf(remote), random);

    public void Fetches(SiteMember reader, long after)
    {
        _readers.Fetches(reader.Id.ToString(), after, NowMs);
        _readers.Update(NowMs);
    }

    public void Hashes(SiteMember reader) => _readers.Hashes(reader.Id.ToString(), NowMs);

    /// <summary>Before a primary's member lets clients in.</summary>
    public void AskAtStart()
    {
        StandbyState state = member.Store.Standby;
        foreach (RemoteCluster other in state.Role == ClusterRole.Primary ? state.Standbys : [])
        {
            _unanswered++;
            Call(other).Fetch(new FetchRequest(), report =>
            {
                _unanswered--;
                if (report is not null && RelatedClusters.GiveWay(state, member.Site.ClusterId, other, report) is { } command)
                {
                    world.Count("members fenced at their start");
                    _gaveWayAt = RelatedClusters.HasGivenWay(state, member.Store.Standby) ? null : state;
                    GiveWay(new StandbyCommand(command) { Generation = state.Generation });
                }
            });
        }
    }

    /// <summary>The store has applied entries.</summary>
    public void Applied()
    {
        _readers.Update(NowMs);
        _gaveWayAt = _gaveWayAt is { } known && !RelatedClusters.HasGivenWay(known, member.Store.Standby) ? known : null;
        if (member.Host.Leads && member.Core.Term > _term && member.Store.Applied.Term == member.Core.Term)
        {
            Begin();
        }
        else if (_waiting is { } waiting && !ReferenceEquals(waiting.Step.Seen, member.Store.Standby))
        {
            EndWait(waiting.Step);
        }
    }

    /// <summary>Proposes a command, and says why it failed, or null.</summary>
    public void Propose(StandbyCommand command, Action<string?> done) => member.Propose(
        new Command { Standby = command, Caller = StandbyScenario.Itself },
        result => done(result is null ? "the outcome is unknown" : (result as StoreError)?.Message));

    private void GiveWay(StandbyCommand command)
    {
        if (command.Generation == member.Store.Standby.Generation)
        {
            Propose(command, _ => member.Host.After(100_000_000, () => GiveWay(command)));
        }
    }

    private void Begin()
    {
        (_term, _waiting) = (member.Core.Term, null);
        _driver = new StandbyDriver(member.Store, new StandbyDriverOptions
        {
            Term = _term,
            Self = () => member.Site.Remote,
            NowMs = () => NowMs,
            NewEpochId = random.Next,
            MaxCommandBytes = world.Habits.MaxCommandBytes,
            BatchBytes = world.Habits.BatchBytes,
            PollIntervalMs = 500,
            RetryMs = 60,
        });
        Next(_driver, _driver.Run().GetEnumerator());
    }

    private void Next(StandbyDriver driver, IEnumerator<StandbyStep> steps)
    {
        // The host's thread may take some more steps before it notices that the member no longer leads.
        if (driver != _driver || (!(member.Host.Leads && member.Core.Term == _term) && random.Chance(0.25)))
        {
            _driver = driver == _driver ? null : _driver;
            return;
        }

        steps.MoveNext();
        StandbyStep step = steps.Current;
        StandbyState state = member.Store.Standby;
        bool isDelicate = state.Takeover is not null || state.YieldedToAttempt != 0;
        world.Tempt(member, world.Habits.Temptation * (isDelicate && step is not StandbyStep.Wait ? 0.5 : state.Role == ClusterRole.Copying ? 0.05 : 0));
        CarryOut(step, error =>
        {
            step.Error = error;
            member.Host.After(random.Exponential(random.Chance(0.02) ? 50_000_000 : 50_000), () => Next(driver, steps));
        });
    }

    private void CarryOut(StandbyStep step, Action<string?> done)
    {
        switch (step)
        {
            case StandbyStep.Wait wait:
                _waiting = (wait, () => done(null));
                member.Host.After(ReferenceEquals(wait.Seen, member.Store.Standby) ? Math.Min(wait.Ms, 3_600_000) * 1_000_000 : 0, () => EndWait(wait));
                break;
            case StandbyStep.Propose propose:
                Propose(propose.Command, done);
                break;
            case StandbyStep.Fetch fetch:
                Call(fetch.Remote).Fetch(fetch.Request, report => done((fetch.Report = report) is null ? Failed : null));
                break;
            case StandbyStep.Download download:
                Call(download.Remote).Download(snapshot => done((download.Snapshot = snapshot) is null ? Failed : null));
                break;
            case StandbyStep.Attach attach:
                Call(attach.Remote).Attach(attach.Standby, status => done(status is null ? Failed : null));
                break;
            case StandbyStep.Fence fence:
                Call(fence.Remote).Fence(fence, status =>
                {
                    fence.Revision = status?.Revision ?? 0;
                    done(status is null ? Failed : null);
                });
                break;
            case StandbyStep.Hash hash:
                Call(hash.Remote).Hash(hash.Revision, result =>
                {
                    hash.Result = result?.ToValueTuple() ?? default;
                    done(result is null ? Failed : null);
                });
                break;
            default:
                // A Veche source lifts its own fence.
                done(null);
                break;
        }
    }

    private void EndWait(StandbyStep.Wait wait)
    {
        if (_waiting is { } waiting && ReferenceEquals(waiting.Step, wait))
        {
            _waiting = null;
            waiting.Resume();
        }
    }
}
