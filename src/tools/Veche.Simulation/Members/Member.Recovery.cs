using Veche.Raft;
using Veche.Replica.Recovery;
using Veche.Replica.Start;

namespace Veche.Simulation.Members;

/// <summary>What is left without a majority: forcing a new cluster.</summary>
internal sealed partial class Member
{
    /// <summary>The operator wants the next start to force.</summary>
    private bool _isToForce;

    /// <summary>Its last start had <c>--force-new-cluster</c>: on purpose, or because the setting was left in its file.</summary>
    public bool StartedWithForceSetting { get; private set; }

    /// <summary>Restarts it as the only member. The setting stays until the operator removes it.</summary>
    public void ForceNewCluster()
    {
        Host.Kill();
        _isToForce = true;
        Host.Forces = true;
        Host.Start();
    }

    private void JudgeForce(OpenedMember opened)
    {
        ForceOutcome outcome = opened.Force;
        LogPosition last = opened.Log.Last;
        StartedWithForceSetting = Host.Forces;
        if ((outcome == ForceOutcome.Forced) != _isToForce)
        {
            throw new ViolationException(
                _isToForce ? "a cluster is not forced when asked" : "a cluster is forced a second time", $"{Id} starts behind {last} with {outcome}");
        }

        _isToForce = false;
        if (outcome == ForceOutcome.Forced)
        {
            List<Entry> forced = [];
            opened.Log.Read(last.Index, last.Index, long.MaxValue, forced);
            if (_world.Judge.Canon.Append(forced[0], opened.Log.PositionAt(last.Index - 1)?.Term ?? 0) is { } wrong)
            {
                throw new ViolationException("logs do not match", $"{Id}: {wrong}");
            }
        }
        else if (outcome == ForceOutcome.AlreadyForced)
        {
            _world.Count("starts with the force setting left over");
        }
    }
}
