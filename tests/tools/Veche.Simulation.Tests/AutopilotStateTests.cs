using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Tests;

public sealed class AutopilotStateTests
{
    /// <summary>A founder that forgot its promise joined as a spare, and never learned the configuration.</summary>
    [Theory]
    [InlineData("Promised")]
    [InlineData("Spare")]
    public void The_state_that_a_process_starts_with_survives_a_power_loss(string phase)
    {
        var spare = new AutopilotState(new MemberId(1));
        AutopilotState next = spare with { Phase = Enum.Parse<AutopilotPhase>(phase), ClusterId = 7 };
        Exception? kill;
        int operations = 0;
        do
        {
            var disk = new VirtualDisk();
            var files = new AutopilotFiles(new DataFiles(disk.Files, "data"));
            files.Save(spare);
            disk.OperationsUntilCrash = operations++;
            kill = Record.Exception(() => files.Save(next));
            disk.ProcessEnded();

            var driver = new AutopilotDriver(files, static () => new MemberId(2), static (_, failure) => throw failure);
            driver.Open(static _ => null);
            disk.Files.At("data/member").Settle(isKept: false);

            Assert.Equal(driver.State.ClusterId, files.Load()!.ClusterId);
        }
        while (kill is CrashException);

        Assert.Null(kill);
    }
}
