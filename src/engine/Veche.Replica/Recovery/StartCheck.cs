using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Recovery;

/// <summary>Why a member does not start on its directory.</summary>
internal enum StartRefusal
{
    RestoreIncomplete,
    Superseded,
    ForcedWitness,
    ForcedWithDifferingState,
    ForcedWithDamagedLog,
}

/// <summary>What is checked before a log is opened, and before a forced start makes it the whole truth.</summary>
internal static class StartCheck
{
    /// <summary>Marks a state that differed from the majority's.</summary>
    public const string StateDiffersFile = LogFiles.StateDiffers;

    public static StartRefusal? Of(IDisk disk, MemberId self, bool asksToForce, bool isWitness, bool hasAutopilot = false)
    {
        if (RestoredFounders.IsIncomplete(disk))
        {
            return StartRefusal.RestoreIncomplete;
        }

        if (!asksToForce || ForcedCluster.IsUsedUp(disk, null, self))
        {
            // With autopilot it runs suspended, so that an operator can tell it to leave.
            return Superseded.IsMarked(disk) && !hasAutopilot ? StartRefusal.Superseded : null;
        }

        if (isWitness)
        {
            return StartRefusal.ForcedWitness;
        }

        if (disk.Exists(StateDiffersFile))
        {
            return StartRefusal.ForcedWithDifferingState;
        }

        return LogRepair.Read(disk).Phase == RepairPhase.Refilling ? StartRefusal.ForcedWithDamagedLog : null;
    }

    public static string Describe(this StartRefusal refusal) => refusal switch
    {
        StartRefusal.RestoreIncomplete => "a restore into the data directory did not finish. Restore the backup again.",
        StartRefusal.Superseded => "another member has continued this cluster by a forced start, so this member takes no more writes. Do not delete this "
            + "member's data: it may have writes that the other lacks. To keep this side, stop the other, and "
            + $"{Superseded.WayBack}. See docs/runbooks.md#two-histories.",
        StartRefusal.ForcedWitness => "a witness holds no data, so it cannot become the only member. Use a member with data.",
        StartRefusal.ForcedWithDifferingState => "this member's state differed from that of the majority. Continue the cluster from another member, "
            + $"or delete the file '{StateDiffersFile}' in the data directory to accept this state.",
        _ => "this member's log was damaged and is still being copied from the other members. It may lack what they have, so it cannot become the only member. "
            + "Use another one.",
    };
}
