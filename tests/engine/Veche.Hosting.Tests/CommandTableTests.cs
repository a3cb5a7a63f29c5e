using Veche.Log;

namespace Veche.Hosting.Tests;

/// <summary>A caller gets the result of its own command. "Refused" invites a retry, so it is said only of a command that cannot take effect.</summary>
public sealed class CommandTableTests
{
    [Fact]
    public async Task A_command_that_is_in_the_log_when_its_member_stops_has_an_unknown_outcome()
    {
        await using var cluster = new HostCluster(3);
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster.StopAsync(2);
        long before = cluster[1].Status.LastIndex;
        Task answer = cluster[1].ProposeAsync(Adder.Add(1)).AsTask();
        await UntilAsync(() => cluster[1].Status.LastIndex > before);
        await cluster.StopAsync(1);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => answer);
    }

    /// <summary>A new process replays the commands of the one before, and must not take one for the command that a caller waits for now.</summary>
    [Fact]
    public async Task A_restarted_member_gives_its_commands_new_numbers()
    {
        var disk = new MemoryDisk();
        await using var cluster = new HostCluster(1) { Configure = options => options with { MemoryDisk = disk } };
        cluster.Start(1);
        await cluster.ElectAsync();
        await cluster[1].ProposeAsync(Adder.Add(1));
        long used = cluster[1].LastSequence;
        await cluster.StopAsync(1);
        Assert.InRange(cluster.Start(1).LastSequence, used, long.MaxValue);
        await cluster.ElectAsync();
        Assert.Equal(11L, await cluster[1].ProposeAsync(Adder.Add(10)));
    }
}
