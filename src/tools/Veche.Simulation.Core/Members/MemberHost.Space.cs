using Veche.Raft;
using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>Runs the <see cref="SpaceDriver"/> by events.</summary>
internal sealed partial class MemberHost
{
    private const long SweepIntervalNs = 100_000_000;

    private bool _sweepsSpace;

    /// <summary>Null before the first start.</summary>
    public SpaceDriver? Space { get; private set; }

    public StepContext Context => new(LocalNow, Id, Core.Leader, Core.Configuration) { MembersIndex = Core.ConfigurationIndex };

    /// <summary>False while ordinary commands are refused.</summary>
    public bool HasRoom => Log.HasRoom && !Space!.IsLow;

    private void OpenSpace()
    {
        Space = new SpaceDriver(Cluster.MinFreeBytes, _state!.MayUseReserve);
        _sweepsSpace = false;
        Space.Measured(Disk.FreeBytes, Log.HasRoom, logWaits: false, Context);
    }

    /// <summary>A sweep of a disk with space does nothing, and is left out.</summary>
    private void WatchSpace()
    {
        if (!_sweepsSpace && IsRunning && (Disk.IsFull || !HasRoom || LogThread.WaitsForSpace))
        {
            _sweepsSpace = true;
            After(SweepIntervalNs, SweepSpace);
        }
    }

    private void SweepSpace()
    {
        _sweepsSpace = false;
        if (IsRunning && (Log.HasRoom || PrepareNextSegment()))
        {
            CarryOut(Space!.Measured(Disk.FreeBytes, Log.HasRoom, LogThread.WaitsForSpace, Context));
            LogThread.Begin();
            WatchSpace();
        }
    }

    private void CarryOut(SpaceEffect effect)
    {
        if (effect == SpaceEffect.Resume)
        {
            LogThread.WaitsForSpace = false;
        }
        else if (effect == SpaceEffect.HandOver)
        {
            _world.Count("hand-overs for lack of space");
            After(2 * Plan.ElectionTimeoutMs * 1_000_000L, Space!.HandOverEnded);
            Step(new ReplicaInput.Transfer(-_world.NowNs, MemberId.None));
        }
    }
}
