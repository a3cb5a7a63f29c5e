using Veche.Replica;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation.Faults;

/// <summary>Processes that end, stop or are started again, clocks that are wrong, and what is plotted with that.</summary>
internal sealed partial class FaultInjector
{
    /// <summary>Restarts the machines on a new release one at a time, also those that are added meanwhile. It goes on when the faults are over.</summary>
    /// <param name="maxPauseNs">The longest time that a machine is down, and between two machines.</param>
    /// <param name="deployed">Called when all have the new release.</param>
    public void Deploy(long maxPauseNs, Action? deployed = null)
    {
        if (_cluster.Hosts.FindAll(static host => !host.IsUpgraded && host.State != MemberState.Retired) is not [_, ..] old)
        {
            _cluster.IsDeployed = true;
            _world.Count("deployments");
            deployed?.Invoke();
            return;
        }

        MemberHost next = _random.Pick(old);
        _world.Note(next.Number, "gets the new code");
        next.Kill();
        next.IsUpgraded = true;
        _world.Later(_random.Between(maxPauseNs / 10, maxPauseNs), () =>
        {
            next.Start();
            _world.Later(_random.Between(maxPauseNs / 10, maxPauseNs), () => Deploy(maxPauseNs, deployed));
        });
    }

    /// <summary>The one who wants to lead hears nothing from the leader, and asks whoever was just started and may not remember what it promised.</summary>
    private void Coup()
    {
        if (_cluster.Leader is not { } leader)
        {
            return;
        }

        List<MemberHost> others = [.. _cluster.Hosts.Where(member =>
            member != leader && member.State == MemberState.Up && leader.Core.Configuration.IsVoter(member.Id))];
        if (others.Count < 2)
        {
            return;
        }

        _random.Shuffle(others);
        MemberHost usurper = others[0];
        List<Link> cut = [_world.Network.Between(leader.Number, usurper.Number)];
        if (_random.Chance(0.5))
        {
            cut.Add(_world.Network.Between(usurper.Number, leader.Number));
        }

        Block(cut);
        _world.Count("coups");
        long electionNs = _cluster.Plan.ElectionTimeoutMs * 1_000_000L;
        long atNs = electionNs + _random.Below(electionNs);
        int span = _world.NoteFault(FaultKind.Coup, usurper.Number, "does not hear the leader and wants to lead", [usurper.Number], [leader.Number]);
        for (int attempt = _random.Between(2, 5); attempt > 0; attempt--)
        {
            MemberHost helper = others[1 + _random.Below(others.Count - 1)];
            _world.Later(atNs, () => Plot(usurper, helper));
            atNs += (electionNs / 4) + _random.Below(electionNs);
        }

        Mend(atNs + electionNs, () =>
        {
            Unblock(cut);
            _world.NoteMend(span, "a coup is over");
        });
    }

    private void Plot(MemberHost usurper, MemberHost helper)
    {
        if (IsOver || !helper.HasProcess)
        {
            return;
        }

        helper.Kill();
        StartLater(helper, 1_000_000);
        for (int attempt = 1; attempt <= 3; attempt++)
        {
            _world.Later(1_000_000 + (attempt * _random.Below(8_000_000L)), () =>
            {
                if (!IsOver && usurper.State == MemberState.Up)
                {
                    usurper.Step(new ReplicaInput.Campaign());
                }
            });
        }
    }

    /// <summary>One that does not lead, for that one asks the leader; each of its lives is long enough to hear of a leader and to ask something.</summary>
    private void CrashLoop()
    {
        List<MemberHost> followers = [.. _cluster.Hosts.Where(static member => member is { State: MemberState.Up, Leads: false })];
        if (followers.Count == 0)
        {
            return;
        }

        MemberHost member = _random.Pick(followers);
        _world.Count("crash loops");
        int lives = _random.Between(3, 10);
        long meanLifeNs = _cluster.Plan.HeartbeatIntervalMs * 500_000L;
        long endNs = 0;
        for (int life = 0; life < lives; life++)
        {
            _world.Later(endNs, () =>
            {
                if (!IsOver && member.HasProcess)
                {
                    member.Kill();
                    StartLater(member, 1_000_000 + _random.Below(3_000_000L));
                    KilledInLoop?.Invoke(member);
                }
            });
            endNs += 5_000_000 + _random.Exponential(meanLifeNs);
        }

        _world.NoteFault(FaultKind.CrashLoop, member.Number, "is killed soon after each start", endNs: _world.NowNs + endNs);
    }

    private void Crash(MemberHost member, bool power)
    {
        _world.Count(power ? "power losses" : "kills");
        if (power)
        {
            member.LosePower();
        }
        else
        {
            member.Kill();
        }

        StartLater(member, 20_000_000 + (_random.Exponential(_plan.MeanRestartMs) * 1_000_000));
    }

    private void CutAllPower()
    {
        _world.Count("total power losses");
        foreach (MemberHost member in _cluster.Hosts.Where(static member => member.HasProcess))
        {
            Crash(member, power: true);
        }
    }

    private void StartLater(MemberHost member, long afterNs) =>
        _world.Later(afterNs, () =>
        {
            if (member.State == MemberState.Down && !IsOver)
            {
                BeforeStart(member);
                member.Start();
            }
        });

    private void Pause(MemberHost paused)
    {
        if (paused.State != MemberState.Up)
        {
            return;
        }

        long lengthNs = 50_000_000 + Duration();
        _world.Count("pauses");
        paused.Pause();
        int incarnation = paused.Incarnation;
        Mend(lengthNs, () =>
        {
            if (paused.Incarnation == incarnation)
            {
                paused.Resume();
            }
        });
    }

    private void RollingRestart()
    {
        _world.Count("rolling restarts");
        long atNs = 0;
        foreach (MemberHost member in _cluster.Hosts)
        {
            _world.Later(atNs, () =>
            {
                if (!IsOver && member.HasProcess)
                {
                    member.Kill();
                    StartLater(member, 100_000_000);
                }
            });
            atNs += 500_000_000 + _random.Exponential(1_000_000_000);
        }
    }

    private void CampaignEarly(MemberHost member)
    {
        if (member.State != MemberState.Up)
        {
            return;
        }

        _world.Count("early campaigns");
        _world.Breaks(FaultKind.EarlyTimeout, member.Number, "campaigns before its time");
        member.Step(new ReplicaInput.Campaign());
    }

    private void JumpClock(MemberHost member)
    {
        long jumpNs = _random.Exponential(2_000_000_000);
        member.Clock.Jump(jumpNs);
        _world.Breaks(FaultKind.ClockJump, member.Number, $"has a clock that jumps {jumpNs / 1_000_000} ms ahead");
        _world.Count("clocks jumped");
    }

    private void ChangeClockRate(MemberHost member)
    {
        int driftPpm = _random.Between(-_cluster.Plan.ClockDriftPpm, _cluster.Plan.ClockDriftPpm);
        member.Clock.SetRate(_world.NowNs, driftPpm);
        _world.Breaks(FaultKind.ClockDrift, member.Number, $"has a clock that drifts by {driftPpm} ppm");
        _world.Count("clocks drifted");
    }
}
