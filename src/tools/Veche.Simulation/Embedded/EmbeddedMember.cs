using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Simulation.Members;

namespace Veche.Simulation.Embedded;

/// <summary>A member of the embedded engine: runs <see cref="PeerChecks"/> and the <see cref="ActivationDriver"/> by events, and judges their effects.</summary>
internal sealed class EmbeddedMember(EmbeddedScenario world, MemberHost host) : Application(host)
{
    private Process? _process;

    public Till Till { get; private set; } = new(version: 1);

    /// <summary>The mark on its disk.</summary>
    public bool IsQuarantined { get; private set; }

    public bool IsWrong => Till.Total != world.TotalAt(Till.Applied.Index);

    /// <summary>A wrong state that has reached a majority cannot be repaired.</summary>
    public override bool MaySendState => !IsWrong;

    private PeerChecks Checks => _process!.Checks;

    public override IStateMachine OpenState() => Till = new Till(Host.IsUpgraded ? 2 : 1);

    public override void Restored() => Till.Total += world.Faulty == this && world.KeepsDiffering ? 1 : 0;

    public override void Started()
    {
        _process = new Process(
            new PeerChecks(Id, Host.LocalNow, Host.Log.Last.Index, Host.Plan.StateCheckIntervalMs * 1_000_000L),
            new StateHasher(Till, StateComparison.Exact),
            new ActivationDriver(Till, Host.LocalNow, world.HoldsActivation));
        if (IsQuarantined)
        {
            Checks.Driver.Enter("that was found before its restart", RepairCause.Found, Host.LocalNow);
        }

        Sweep();
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        world.Committed(batch);
        Till.Apply(batch);
        if (_process!.Hasher.Applied(entries, batch) && Checks.BeginHash(batch.Last.Index, Host.Context))
        {
            JudgeBudget(batch.Last.Term);
            HashReport<byte> report = _process.Hasher.Capture(Id, Checks.Driver.Vote.State, spillTo: null, CancellationToken.None)();
            Host.After(world.HashNs, () => Drive(context => Checks.Hashed(report, world.HashNs, context)));
        }

        return true;
    }

    public override void Installed()
    {
        _process!.Hasher.Installed();
        Checks.Installed(Till.Applied.Index, Host.Context);
    }

    public void Activate(bool isOrdered) => Host.TryActivate(_process!.Activation, static other => ((EmbeddedMember)other.Application).Till, isOrdered);

    private void Sweep()
    {
        // Far fewer commands come here than a leader may write into its reserve.
        Require(!(Host.Leads && Host.LogThread.WaitsForSpace && Host.Log.HasRoom), "a leader's write waits although its log has room");
        Drive(context => Checks.Tick(context, AppliedIndex, Core.CommitIndex));
        if (_process!.Activation.Tick(Host.Context) && !IsQuarantined && Host.HasRoom)
        {
            Activate(isOrdered: false);
        }

        Host.After(100_000_000, Sweep);
    }

    private byte[] Answer(MemberId from, byte[] request)
    {
        byte[] answer = [];
        Drive(context => answer = Checks.Answer(from, request, context));
        return answer;
    }

    private void Drive(Action<StepContext> step)
    {
        step(Host.Context);
        while (Checks.Take(Host.Context) is { } effect)
        {
            CarryOut(effect);
        }
    }

    private void CarryOut(RepairEffect effect)
    {
        switch (effect)
        {
            case PeerChecks.Call(MemberId to, byte[] request):
                Host.Call(to, callee => ((EmbeddedMember)callee.Application).Answer(Id, request), answer => Drive(context => Checks.Answered(to, answer, context)));
                break;
            case PeerChecks.Append when Host.HasRoom:
                Host.AppendOwn(StateHasher.Check);
                break;
            case RepairEffect.StopServing stop:
                world.Count("states distrusted");
                world.Note(Number, $"no longer trusts its state: {stop.Reason}");
                Require(world.Faulty == this, "a state that is right was found wrong");
                Require(++_process!.Replacements <= 3 || !world.KeepsDiffering, "a member that keeps differing keeps asking for states");
                IsQuarantined = true;
                Step(new ReplicaInput.StateDistrusted(IsReplaced: false));
                break;
            case RepairEffect.BackOff:
                world.Count("repairs backed off");
                break;
            case RepairEffect.Serve:
                world.Count("states trusted again");
                Require(!IsWrong, "a wrong state is trusted again");
                IsQuarantined = false;
                Step(new ReplicaInput.StateVerified());
                Step(new ReplicaInput.SaveWanted());
                break;
        }
    }

    /// <summary>Counts the checks that it has appended itself. Beside those that it may borrow, some are appended before the first of them is hashed.</summary>
    private void JudgeBudget(long term)
    {
        const int Slack = 12;
        _process!.OwnChecks += Host.Leads && term == Core.Term ? 1 : 0;
        Require((_process.OwnChecks - Slack) * world.HashNs * 100 <= world.NowNs - Host.StartedNs, "checks take more than their share of the time");
    }

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            throw new ViolationException(violation, $"{Id} at {Till.Applied}");
        }
    }

    private sealed record Process(PeerChecks Checks, StateHasher Hasher, ActivationDriver Activation)
    {
        public int Replacements { get; set; }

        public int OwnChecks { get; set; }
    }
}
