using Veche.Api.Commands;
using Veche.Store;

namespace Veche.Cli.Tests.Promises;

/// <summary>Keeps members behind until it is disposed: they are cut off, or they store entries and apply none.</summary>
internal sealed class Obstacle : IDisposable
{
    private readonly Dictionary<TestMember, TaskCompletionSource> _held = [];

    public Obstacle(IEnumerable<TestMember> members, bool stopsApplying)
    {
        foreach (TestMember member in members)
        {
            Task released = (_held[member] = new TaskCompletionSource()).Task;
            if (stopsApplying)
            {
                member.Server.Member.Store.ApplyTimer = new Hold(released);
            }
            else
            {
                member.CutOff();
            }
        }
    }

    /// <summary>A member in this process cannot stop while its thread is held.</summary>
    public async Task KillAndRestartAsync(TestMember member)
    {
        member.CutOff();
        _held.GetValueOrDefault(member)?.TrySetResult();
        await member.KillAsync();
        member.Heal();
        await member.StartAsync();
    }

    public void Dispose()
    {
        foreach ((TestMember member, TaskCompletionSource released) in _held)
        {
            released.TrySetResult();
            member.Heal();
        }
    }

    private sealed class Hold(Task released) : IApplyTimer
    {
        public void Begins() => released.Wait();

        public void Ended(Command command, bool succeeded)
        {
        }
    }
}
