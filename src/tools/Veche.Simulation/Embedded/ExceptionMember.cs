using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;
using Veche.Replica.Integrity;
using Veche.Replica.Start;
using Veche.Simulation.Archives;
using Veche.Simulation.Members;

namespace Veche.Simulation.Embedded;

/// <summary>A member of the embedded engine: runs the <see cref="FailureDriver"/> by events, and judges the replay of each start.</summary>
internal sealed class ExceptionMember(ExceptionScenario world, MemberHost host) : Application(host)
{
    private const long AnswerNs = 100_000_000;

    private FailureDriver _driver = null!;
    private List<Entry>? _waiting;

    /// <summary>The last entry for which any of its processes had a result.</summary>
    private long _lastResultIndex;

    /// <summary>The highest that any of its processes has known.</summary>
    private long _committedIndex;

    public Till Till { get; private set; } = new(version: 1);

    public override IStateMachine OpenState() => Till = new Till(version: 1);

    public override MemberSettings Adjust(MemberSettings settings) => settings with { IsolatesFailures = true, LogIsRead = world.Archive is not null };

    /// <summary>The handler throws nothing during the replay, as after a fix, so only the log keeps a bad input failed.</summary>
    public override void Prepare(OpenedMember opened)
    {
        _waiting = null;
        _driver = opened.Failures!;
        TryChangedRule(opened);
        Require(world.LosesPower || Till.Applied.Index >= _lastResultIndex, "a result that was given is not verified");
        RequireTotal();
        Till.Paid = Throw;
    }

    public override void Started()
    {
        if (world.Archive is { } archive && IsRunning)
        {
            new SimulatedArchiver(this, archive).Begin();
        }
    }

    public override void Stepped(ReplicaInput input, ReplicaOutput output)
    {
        _driver.Stepped(output, Core);
        _committedIndex = Math.Max(_committedIndex, Core.CommitIndex);
        if (_waiting is { } entries && !_driver.MustWaitAt(entries[0].Index))
        {
            Host.After(0, Resume);
        }
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        world.Committed(entries);
        _driver.Prepare(batch);
        try
        {
            Till.Apply(batch);
        }
        catch (StateMachineFailedException failure)
        {
            _driver.Threw(entries, batch, failure, Host.LocalNow);
            Ask(_driver.Stuck!);
        }

        RequireTotal();
        _waiting = batch.Count == 0 ? entries : null;
        if (batch.Count == 0)
        {
            return false;
        }

        for (int i = 0; i < batch.Count; i++)
        {
            _lastResultIndex = batch.ResultOf(i) is CommandOutcome ? entries[i].Index : _lastResultIndex;
            Require(batch.ResultOf(i) is not SkippedCommand || HasCommittedSkip(entries[i].Index), "a command fails before its skip is committed");
        }

        Require(_driver.Applied(entries[..batch.Count]) is null, "a state that is right was found wrong");
        Host.Opened.Replay!.Applied(batch);
        world.Archive?.Applied(batch.Last.Index);
        return true;
    }

    public override void Installed()
    {
        _waiting = null;
        _driver.Installed(Till.Applied.Index);
    }

    /// <summary>A release that takes a fee without a new version meets the same data.</summary>
    private void TryChangedRule(OpenedMember opened)
    {
        var changed = new Till(version: 1);
        changed.Paid = _ => changed.Total--;
        StoredState.Open(changed, opened.Log, opened.Snapshots);
        using var record = new AppliedRecord(opened.Disk, opened.Incarnation.Value);
        var failures = new FailureDriver(SkipLog.Read(opened.Log), changed.Applied.Index, opened.Log.Last.Index, isReplayVerified: true);
        bool isRefused = VerifiedReplay.Run(changed, opened.Log, committedIndex: 0, record, failures) is not null;
        world.Count("changed rules refused", isRefused ? 1 : 0);
        Require(isRefused || world.LosesPower || _lastResultIndex <= opened.SavedIndex, "a changed rule takes over the data");
    }

    private void Throw(long amount)
    {
        if (amount == ExceptionScenario.Bad || (amount == ExceptionScenario.Flaky && IsUnlucky() && world.IsFlaky(Id, Till.Applied.Index + 1)))
        {
            throw new OverflowException();
        }

        if (amount == ExceptionScenario.Heavy && IsUnlucky())
        {
            throw new InsufficientMemoryException();
        }

        bool IsUnlucky() => !world.IsHealed && Host.Random.Chance(0.6);
    }

    private void Resume()
    {
        if (_waiting is { } entries && !_driver.MustWaitAt(entries[0].Index))
        {
            Host.Apply(entries);
        }
    }

    private void Ask(StuckCommand stuck)
    {
        long index = stuck.Entry.Index;
        Dictionary<MemberId, FailureReport> reports = [];
        foreach (MemberId other in Host.Context.Others)
        {
            reports[other] = new FailureReport(Host.Cluster.Find(other)!.IsRunning ? EntryFate.Behind : EntryFate.Absent);
            Host.Call(other, callee => ((ExceptionMember)callee.Application)._driver.Report(index, callee.LocalNow), report => reports[other] = report);
        }

        Host.After(AnswerNs, () => Decide(stuck, reports));
    }

    private void Decide(StuckCommand stuck, Dictionary<MemberId, FailureReport> reports)
    {
        if (_driver.Stuck != stuck)
        {
            return;
        }

        if (_driver.Obstacle(stuck, reports, Host.Context, isOrdered: false) is null)
        {
            Host.Call(Host.Context.Leader, leader => ((ExceptionMember)leader.Application).TryAppend(stuck.Entry.Index), static _ => { });
        }
        else if ((stuck.IsLocal || !stuck.AppliedAt.IsNone) && Host.Random.Chance(0.3))
        {
            world.Count("stuck members restarted");
            Host.Kill();
            Host.Start();
            return;
        }

        Ask(stuck);
    }

    private bool TryAppend(long index)
    {
        bool appends = _driver.MayAppend(index, Host.Context);
        if (appends)
        {
            Host.AppendOwn(SkipLog.EntryFor(index));
        }

        return appends;
    }

    private bool HasCommittedSkip(long index)
    {
        List<Entry> later = [];
        long last = Math.Min(_committedIndex, Host.Log.Last.Index);
        return last > index && Host.Log.Read(index + 1, last, int.MaxValue, later) > 0 && later.Exists(entry => SkipLog.TargetOf(entry) == index);
    }

    private void RequireTotal() => Require(Till.Total == world.TotalAt(Till.Applied.Index), "a member has another total than the committed commands give");

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            throw new ViolationException(violation, $"{Id} at {Till.Applied}");
        }
    }
}
