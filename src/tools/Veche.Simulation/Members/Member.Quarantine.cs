using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Simulation.Clients;
using Veche.Simulation.Tracing;
using Veche.Simulation.Verdicts;
using Veche.Store.Integrity;

namespace Veche.Simulation.Members;

/// <summary>A state that rots, and the <see cref="RepairDriver{TCursor}"/> run by events.</summary>
internal sealed partial class Member
{
    private RepairDriver<ByteString>? _quarantine;
    private StateTrust _trust;
    private StateCheck? _computing;
    private bool _wasQuarantined;

    /// <summary>The last term that it may ask for votes in.</summary>
    private long _campaignsThrough;
    private long _followedNs;

    /// <summary>What its state is, as nobody in the world can know, is not what was committed. Whoever is told anything of it is told wrong.</summary>
    public bool IsStateWrong { get; private set; }

    /// <summary>Its state was wrong up to here, and became right by itself.</summary>
    public long WrongThrough { get; private set; }

    /// <summary>It knows that its state is not to be trusted, or did when it last ran.</summary>
    public bool IsQuarantined => _quarantine?.Reason is not null || (!IsRunning && _wasQuarantined);

    /// <summary>What it says of its state counts.</summary>
    public bool IsBelieved => !IsStateWrong && !IsQuarantined;

    /// <summary>Counts the times that it lost its state, or trust in it: who watches it loses the connection.</summary>
    public int StateLife { get; private set; }

    /// <summary>It has a state that can rot: one that survives the process.</summary>
    public bool MayRot => IsRunning && Store.IsDurable && IsBelieved && Store.Keys > 0;

    /// <summary>Its state rots, and nobody has noticed yet.</summary>
    public void Rot(bool unreadable)
    {
        string? what = unreadable ? "can no longer be read" : Engine.Change();
        if (what is null)
        {
            return;
        }

        if (unreadable)
        {
            Engine.IsUnreadable = true;
        }

        IsStateWrong = true;
        StateLife++;
        _world.Count(unreadable ? "states made unreadable" : "states changed");
        _world.Note(Number, $"has a state that {what}", TraceKind.Fault, fault: Faults.FaultKind.StateRot);
    }

    /// <summary>What was changed may be gone with a process that had not flushed it, or compacted: then the state is right again.</summary>
    public void LookForWhatIsWrong()
    {
        if (!IsStateWrong || IsQuarantined || Store.AwaitsState || Engine.IsUnreadable)
        {
            return;
        }

        ReferenceModel model = _world.Model;
        model.TakeThrough(_world.Judge.Canon.CommittedIndex);
        long now = Store.CurrentRevision;
        // The history first: reads do not look at it for a value that is kept twice, and fail where a reference does not match it.
        foreach ((long revision, KeyValue kv, bool isFound) in Engine.Versions())
        {
            int key = KeyNames.NumberOf(kv.Key);
            ReferenceModel.Version version = model.Read(key, revision);
            bool isForgotten = revision <= Store.CompactRevision && model.Read(key, Store.CompactRevision).Revision != revision;
            if (!isForgotten && (!isFound || version.Revision != revision || ValueBytes.Read(kv.Value) != version.Value))
            {
                return;
            }
        }

        for (long revision = Math.Max(1, Store.CompactRevision); revision <= now; revision++)
        {
            var everything = new RangeRequest { Key = KeyNames.Bytes(0), RangeEnd = KeyNames.End, Revision = revision };
            if (!Store.Range(everything, Cluster).Equals(model.Range(everything, now)))
            {
                return;
            }
        }

        _world.Count("changes of a state that were lost or compacted");
        _world.Note(Number, $"no longer has what was changed of its state, at {Store.Applied}, revision {now}, compacted at {Store.CompactRevision}");
        WrongThrough = Store.Applied.Index;
        IsStateWrong = false;
    }

    protected override void PutAside(string why)
    {
        _world.Count("states put aside");
        if (!IsStateWrong)
        {
            base.PutAside(why);
        }
    }

    private void AttachQuarantine()
    {
        _trust = StateTrust.Trusted;
        _computing = null;
        _campaignsThrough = long.MaxValue;
        _quarantine = LogChecks.NewDriver(Id.Value, ((ulong)Incarnation << 20) + 1, Host.Plan.StateCheckIntervalMs * 1_000_000L);
        Store.StateChecked = Compute;
        Store.StateHashed = Hear;
        Store.StateReplaced = _quarantine.Renew;

        // In the middle of something that will fail: it is seen to right after.
        Store.Damaged = reason => Host.After(0, () => Suspect(reason));
    }

    private void DistrustIfDue()
    {
        if (Store.AwaitsState || Store.IsQuarantined(Id.Value))
        {
            Suspect("it was not trusted before the restart", Store.AwaitsState ? RepairCause.Distrusted : RepairCause.Unverified);
        }
    }

    private void Suspect(string reason, RepairCause cause = RepairCause.Found)
    {
        _quarantine!.Enter(reason, cause, LocalNow);
        SeeToFinding();
    }

    private void StopServing(string reason, RepairCause cause)
    {
        _followedNs = _world.NowNs;
        _campaignsThrough = Core.Term + (Core.Role == Raft.Role.PreCandidate ? 1 : 0);
        StateLife++;
        _world.Count("states distrusted");
        _world.Note(Number, $"no longer trusts its state: {reason}");
        Host.TryWrite(() => LogChecks.Mark(Store, cause));
        FailEverything();
        Step(new ReplicaInput.StateDistrusted(IsReplaced: cause == RepairCause.Unverified));
    }

    private void TrustChanged()
    {
        if (!Core.Leader.IsNone)
        {
            _followedNs = _world.NowNs;
        }

        if (_trust != Replica!.Trust)
        {
            _trust = Replica.Trust;
            if (_trust == StateTrust.Verifying)
            {
                _quarantine!.Replaced(AppliedIndex, LocalNow);
            }
        }
    }

    /// <summary>What has come due of it is proposed.</summary>
    private void SeeToQuarantine()
    {
        _quarantine!.Tick(LocalNow, Core.Role == Raft.Role.Leader);
        SeeToFinding();
    }

    private void Serve()
    {
        _world.Count("states trusted again");
        _world.Note(Number, "trusts its state again");
        if (IsStateWrong)
        {
            throw new ViolationException("a wrong state is trusted again", $"{Id} at {Store.Applied}");
        }

        _campaignsThrough = long.MaxValue;
        Step(new ReplicaInput.StateVerified());
    }

    /// <summary>A check has come by; the hash is computed some time later, beside whatever is applied meanwhile.</summary>
    private void Compute(StateCheck check)
    {
        if (_computing is not null)
        {
            check.Dispose();
            return;
        }

        _computing = check;
        ulong state = _quarantine!.Vote.State;
        Host.After(_random.Exponential(Host.Plan.HashMs * 1_000_000), () => Report(check, state));
    }

    private void Report(StateCheck check, ulong state)
    {
        _computing = null;
        using (check)
        {
            _world.Count("states hashed");
            try
            {
                Propose(null, new Command { StateHash = new StateHash { Report = check.Compute(Id.Value, state) } }.ToByteArray());
            }
            catch (StateDamagedException exception) when (IsStateWrong || state != _quarantine!.Vote.State)
            {
                _world.Count(IsStateWrong ? "damaged states hashed" : "damaged states hashed after their replacement");
                _quarantine!.Unreadable(state, exception.Message, LocalNow);
                SeeToFinding();
            }
        }
    }

    /// <summary>Carries out the driver's effects. After applying, that is before any client is answered.</summary>
    private void SeeToFinding()
    {
        while (_quarantine is { } driver && driver.Effects.TryDequeue(out RepairEffect? effect))
        {
            switch (effect)
            {
                case RepairEffect.StopServing(string reason, RepairCause cause):
                    StopServing(reason, cause);
                    break;
                case RepairEffect.Serve:
                    Serve();
                    break;
                case RepairEffect.Verdict<ByteString> verdict:
                    _world.StateRules.Finds(this, verdict.Finding);
                    break;
                case RepairEffect.Alarm or RepairEffect.Check<ByteString>:
                    Propose(null, new Command { StateHash = LogChecks.CommandOf(effect, Host.Plan.MaxStateCheckBytes) }.ToByteArray(), result =>
                    {
                        driver.Ended(effect, result is StateHash, LocalNow);
                        SeeToFinding();
                    });
                    break;
            }
        }
    }

    /// <summary>In the middle of applying: what comes of it is seen to right behind.</summary>
    private void Hear(StateHash hash, long index)
    {
        _world.StateRules.Hears(this, _quarantine!.Vote.State, index, hash.Report?.Index);
        StepContext context = Host.Context;
        _quarantine.Hear(hash, index, context.VotersOn(hash.Report?.Index), context.Leads, LocalNow);
    }
}
