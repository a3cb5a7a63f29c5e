using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;

namespace Veche.Replica.Tests.Forks;

public sealed class SupersededTests
{
    [Fact]
    public void The_mark_and_its_removal_survive_a_power_loss_and_only_autopilot_starts_with_it()
    {
        var disk = new MemoryDisk(canCrash: true);
        StartRefusal? Start(bool hasAutopilot) => StartCheck.Of(disk, new MemberId(1), asksToForce: false, isWitness: false, hasAutopilot);
        Superseded.Mark(disk);
        disk = disk.Crash(static () => false);
        Assert.Equal((StartRefusal.Superseded, null), (Start(hasAutopilot: false), Start(hasAutopilot: true)));
        Superseded.Clear(disk);
        disk = disk.Crash(static () => false);
        Assert.Null(Start(hasAutopilot: false));
    }
}
