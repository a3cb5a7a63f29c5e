using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Backups;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>
/// One driver that starts in any state, and one other cluster whose answers the test may change. By default both have two keys, at revision 3, and this
/// cluster is the other's registered standby. Only the test moves the clock.
/// </summary>
internal sealed class ScriptedStandby : IDisposable
{
    private readonly IEnumerator<StandbyStep> _steps;
    private readonly List<StandbyStep> _done = [];
    private StandbyStep? _pending;

    public ScriptedStandby(
        StandbyState? state = null,
        Action<StoreHarness>? writes = null,
        long? usedBytes = null,
        Func<StandbyDriverOptions, StandbyDriverOptions>? options = null)
    {
        writes ??= PutTwoKeys;
        writes(Source);
        Own = new StandbyHome().Open(state ?? StandbyOf(1), writes, usedBytes);
        var usual = new StandbyDriverOptions { Term = 1, Self = () => Remote(OwnId), NowMs = () => NowMs, NewEpochId = () => 42, Contacted = Contacts.Add };
        Driver = new StandbyDriver(Own.Store, options?.Invoke(usual) ?? usual);
        _steps = Driver.Run().GetEnumerator();
    }

    public StoreHarness Own { get; }

    public StoreHarness Source { get; } = StoreHarness.InMemory();

    public StandbyDriver Driver { get; }

    public StandbyState State => Own.Store.Standby;

    public StandbyState SourceState { get; set; } = Primary().Knowing(Remote(OwnId));

    /// <summary>Default: one of <see cref="Source"/>.</summary>
    public BackupFile? Snapshot { get; set; }

    /// <summary>False for an earlier release, which ignores that field of the request.</summary>
    public bool SourceHashesKeys { get; init; } = true;

    public long NowMs { get; set; } = 100_000;

    public List<SourceContact> Contacts { get; } = [];

    /// <summary>Each runs once, before the next step of that name is carried out.</summary>
    public Dictionary<string, Action> Before { get; } = [];

    public (string? Problem, bool IsBroken) Health => (Driver.Problem, Driver.IsBroken);

    public static void PutTwoKeys(StoreHarness store) => store.DoAll([StoreHarness.PutOf("a", "1"), StoreHarness.PutOf("b", "1")]);

    public static void GrantLeases(StoreHarness store, params long[] ids) =>
        store.DoAll([.. ids.Select(static id => new Command { LeaseGrant = new() { ID = id, TTL = 10 } })]);

    /// <summary>Lets the driver begin its next round, and returns what it asks for.</summary>
    public FetchRequest NextRequest() => Assert.IsType<StandbyStep.Fetch>(Peek()).Request;

    public T Last<T>() => _done.OfType<T>().Last();

    /// <summary>Carries out steps through a wait, or up to the next fetch, and returns their names. A proposal is named after its command.</summary>
    /// <param name="edit">Changes the report.</param>
    /// <param name="loses">Steps of this name are not carried out, and fail with the error "lost".</param>
    public string Round(Action<SourceReport>? edit = null, string? loses = null)
    {
        List<string> names = [];
        do
        {
            StandbyStep step = Peek();
            names.Add(NameOf(step));
            Assert.InRange(names.Count, 1, 100);
            Before.Remove(names[^1], out Action? before);
            before?.Invoke();
            step.Error = names[^1] == loses ? "lost" : CarryOut(step, edit);
            _done.Add(step);
            _pending = null;
        }
        while (_done[^1] is not StandbyStep.Wait && NameOf(Peek()) != nameof(StandbyStep.Fetch));
        return string.Join(' ', names);
    }

    /// <summary>A command of an operator, or of another leader.</summary>
    public void Do(StandbyCommand command) => Assert.Null(Apply(new StandbyCommand(command) { Generation = State.Generation }));

    /// <summary>Another leader brings the store up to the source's revision.</summary>
    public void CatchUp()
    {
        long after = Own.Store.CurrentRevision;
        SourceReport report = Source.Store.Report(new FetchRequest { After = after, MaxBytes = int.MaxValue });
        Do(new() { Changes = new() { After = after, Revisions = { report.Revisions }, CompactRevision = report.CompactRevision } });
    }

    public void Dispose()
    {
        _steps.Dispose();
        Own.Dispose();
        Source.Dispose();
    }

    private static string NameOf(StandbyStep step) => step switch
    {
        StandbyStep.Propose propose => propose.Command.BodyCase.ToString(),
        StandbyStep.Fetch { Request.WantsKeysHash: true } => "HashKeys",
        StandbyStep.Wait wait => $"Wait({wait.Ms})",
        _ => step.GetType().Name,
    };

    private StandbyStep Peek() => _pending ??= _steps.MoveNext() ? _steps.Current : throw new InvalidOperationException("The driver has stopped.");

    private string? Apply(StandbyCommand command) => (Own.Do(new() { Standby = command, Caller = new() { IsMember = true } }) as StoreError)?.Message;

    private string? CarryOut(StandbyStep step, Action<SourceReport>? edit)
    {
        switch (step)
        {
            case StandbyStep.Propose propose:
                return Apply(propose.Command);
            case StandbyStep.Fetch fetch:
                fetch.Report = Source.Store.Report(SourceHashesKeys ? fetch.Request : new FetchRequest(fetch.Request) { WantsKeysHash = false });
                fetch.Report.ClusterId = fetch.Remote.ClusterId;
                fetch.Report.State = fetch.Remote.Kind == RemoteCluster.Types.Kind.Veche ? SourceState.Clone() : null;
                edit?.Invoke(fetch.Report);
                break;
            case StandbyStep.Download download:
                download.Snapshot = Snapshot ?? StandbySnapshots.Of(Source.Store);
                break;
            case StandbyStep.Fence fence:
                fence.Revision = Source.Store.CurrentRevision;
                break;
            case StandbyStep.Hash hash:
                hash.Result = (Source.Store.HashHistory(hash.Revision, out _, out long compacted), compacted);
                break;
        }

        return null;
    }
}
