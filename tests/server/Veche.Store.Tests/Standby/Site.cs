using System.Security.Cryptography;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Backups;
using Veche.Store.Standby;

namespace Veche.Store.Tests.Standby;

/// <summary>A cluster as one store, with its leader's driver. Steps are carried out by hand, against the other sites of its list.</summary>
internal sealed class Site : IDisposable
{
    private readonly List<Site> _sites;
    private IEnumerator<StandbyStep> _steps = null!;
    private long _nowMs;
    private ulong _epochs;

    public Site(List<Site> sites, StoreHarness? harness = null)
    {
        _sites = sites;
        sites.Add(this);
        Remote = new RemoteCluster { ClusterId = (ulong)sites.Count, Endpoints = { $"site{sites.Count}" } };
        Harness = harness ?? StoreHarness.InMemory();
        Elect();
    }

    public RemoteCluster Remote { get; }

    public StoreHarness Harness { get; private set; }

    public KeyValueStore Store => Harness.Store;

    public StandbyState State => Store.Standby;

    public StandbyDriver Driver { get; private set; } = null!;

    /// <summary>Other sites cannot reach it.</summary>
    public bool IsDown { get; set; }

    /// <summary>Steps that fail without being carried out. Default none.</summary>
    public Predicate<StandbyStep>? Loses { get; set; }

    public int Downloads { get; private set; }

    /// <summary>A new leader, in a new term.</summary>
    public void Elect(StoreHarness? harness = null)
    {
        long term = Harness.Term + 1;
        Harness = harness ?? Harness;
        Harness.Term = term;
        Driver = new StandbyDriver(Store, new StandbyDriverOptions
        {
            Term = term,
            Self = () => Remote,
            NowMs = () => _nowMs,
            NewEpochId = NewEpochId,
            MaxCommandBytes = 100,
            BatchBytes = 150,
        });
        _steps = Driver.Run().GetEnumerator();
    }

    /// <summary>Loses its data. The writes that follow stand for those of a backup.</summary>
    public void Wipe()
    {
        Harness.Dispose();
        Elect(StoreHarness.InMemory());
    }

    /// <summary>An operator's command; null when it was applied.</summary>
    public StoreError? Do(StandbyCommand command)
    {
        command.Generation = State.Generation;
        return Apply(command);
    }

    public StoreError? Apply(StandbyCommand command) => Harness.Do(new Command { Standby = command, Caller = new Caller { IsMember = true } }) as StoreError;

    /// <summary>As <c>veche standby follow</c>; null when it was accepted.</summary>
    public string? Follow(Site source, bool copiesAgain = false)
    {
        var request = new FetchRequest { After = Store.CurrentRevision };
        (StandbyCommand.Types.Follow? follow, string? problem) = SourceChecks.Admit(Report(request), request, source.Remote, source.Report(request), copiesAgain);
        return problem ?? Do(new StandbyCommand { Follow = follow })?.Message;
    }

    public StoreError? BeginTakeover() => Do(new StandbyCommand { BeginTakeover = new() { TimeoutMs = 1000, ComparesHashes = true } });

    public StoreError? Force() =>
        (RelatedClusters.BeforeFailover(State) is { } note ? Do(note) : null)
        ?? Do(new StandbyCommand { Promote = new() { EpochId = NewEpochId(), Bump = 1000 } });

    /// <summary>Runs the driver until a condition holds.</summary>
    public void Until(Func<bool> condition)
    {
        for (int steps = 0; !condition(); steps++)
        {
            Assert.True(steps < 20_000, $"site {Remote.ClusterId} is stuck at {State}: {Driver.Problem}");
            Step();
        }
    }

    /// <summary>Runs the driver for a few seconds of its time, and until it has caught up.</summary>
    public void Run()
    {
        long end = _nowMs + 5000;
        Until(() => _nowMs >= end);
    }

    public StandbyStep Step()
    {
        Assert.True(_steps.MoveNext());
        StandbyStep step = _steps.Current;
        switch (step)
        {
            case not StandbyStep.Wait when Loses?.Invoke(step) == true:
                step.Error = "no answer in time";
                break;
            case StandbyStep.Wait wait:
                _nowMs += Math.Min(wait.Ms, 1000);
                break;
            case StandbyStep.Propose propose:
                step.Error = Apply(propose.Command.Clone())?.Message;
                break;
            case StandbyStep.Fetch fetch when Reach(fetch.Remote, step) is { } site:
                fetch.Report = site.Report(fetch.Request);
                _nowMs += fetch.Report.Revisions.Count == 0 ? fetch.Request.WaitMs : 0;
                break;
            case StandbyStep.Download download when Reach(download.Remote, step) is { } site:
                Downloads++;
                download.Snapshot = site.Snapshot();
                break;
            case StandbyStep.Attach attach when Reach(attach.Remote, step) is { } site:
                step.Error = site.Do(new StandbyCommand { SetStandby = new() { Standby = attach.Standby, OwnClusterId = site.Remote.ClusterId } })?.Message;
                break;
            case StandbyStep.Fence fence when Reach(fence.Remote, step) is { } site:
                step.Error = fence.Remote.Kind == RemoteCluster.Types.Kind.Veche ? site.Do(new StandbyCommand { Demote = fence.Demote })?.Message : null;
                fence.Revision = site.Store.CurrentRevision;
                break;
            case StandbyStep.Hash hash when Reach(hash.Remote, step) is { } site:
                site.Answer(hash);
                break;
        }

        return step;
    }

    /// <summary>Revisions, hash of the history, keys, leases and users.</summary>
    public string Describe()
    {
        uint hash = Store.HashHistory(0, out long revision, out long compacted);
        SourceReport all = Store.Report(new FetchRequest { After = revision, WantsInventory = true });
        return $"{revision} {compacted} {hash} {all.Keys} {Harness.Range("\0", "\0")} {all.Leases} {all.Users} "
            + string.Join(' ', Store.Leases().SelectMany(lease => Store.KeysOf(lease.Id)).Select(static key => key.ToBase64()));
    }

    public void Dispose() => Harness.Dispose();

    private ulong NewEpochId() => (Remote.ClusterId * 1000) + ++_epochs;

    private SourceReport Report(FetchRequest request)
    {
        SourceReport report = Store.Report(request);
        report.ClusterId = Remote.ClusterId;
        report.Upstream.AddRange(Driver.Upstream);
        report.Endpoints.AddRange(Remote.Endpoints);
        report.Problem = Driver.IsBroken && State.Source is not null ? Driver.Problem : string.Empty;
        return report;
    }

    private void Answer(StandbyStep.Hash hash)
    {
        try
        {
            hash.Result = (Store.HashHistory(hash.Revision, out _, out long compacted), compacted);
        }
        catch (StoreException refusal)
        {
            hash.Error = refusal.Message;
        }
    }

    private Site? Reach(RemoteCluster remote, StandbyStep step)
    {
        Site site = _sites.Single(site => site.Remote.Endpoints[0] == remote.Endpoints[0]);
        step.Error = site.IsDown ? "unreachable" : null;
        return site.IsDown ? null : site;
    }

    private BackupFile Snapshot()
    {
        var file = new MemoryStream();
        using StoreBackup backup = Store.OpenBackup("3.5.0");
        backup.WriteTo(file);
        file.Write(SHA256.HashData(file.ToArray()));
        return BackupFile.Open(file, checkHash: true);
    }
}
