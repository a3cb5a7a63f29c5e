using Veche.Lab.Clients;
using Veche.Lab.Worlds;
using Veche.Raft;
using Veche.Simulation;
using Veche.Simulation.Tracing;

namespace Veche.Lab;

/// <summary>
/// A process of a protocol, from its start to its end. It does no input or output itself: the world hands in what happens, and carries out what the
/// process asks for. What it remembers across a restart is in its journal alone.
/// </summary>
internal abstract class Node
{
    /// <summary>Nanoseconds of a millisecond: settings are in milliseconds, the world counts nanoseconds.</summary>
    protected const long Millisecond = 1_000_000;

    private Process _process = null!;

    /// <summary>The address of this process.</summary>
    protected int Self => _process.Address;

    /// <summary>Time since some moment, by a clock that nobody sets.</summary>
    protected long NowNs => _process.World.NowNs;

    /// <summary>The time of day, as this machine has it.</summary>
    protected long WallNs => _process.World.NowNs + _process.Site.ClockOffsetNs;

    /// <summary>Chance of this process alone.</summary>
    protected SimulationRandom Random => _process.Random;

    /// <summary>This machine has lost its disk, and another one still has the cluster's.</summary>
    private protected bool HasLostDisk => _process.Journal.WasLost && _process.World.Processes.Any(static other => !other.Journal.WasLost);

    /// <summary>Makes a node live in a process, and starts it.</summary>
    internal void Begin(Process process, IReadOnlyList<object> kept)
    {
        _process = process;
        Start(kept);
    }

    /// <summary>The process starts.</summary>
    /// <param name="kept">The records that its journal still has, in order.</param>
    protected internal abstract void Start(IReadOnlyList<object> kept);

    /// <summary>A message arrived.</summary>
    protected internal abstract void Receive(int from, Message message);

    /// <summary>A timer that was set is due.</summary>
    protected internal abstract void Ring(int timer);

    /// <summary>A client asks for something; answered by <see cref="Answer"/>, at once or later.</summary>
    protected internal abstract void Ask(Request request);

    /// <summary>The connection to another process broke, because that process ended while its machine ran on.</summary>
    protected internal virtual void Disconnected(int from)
    {
    }

    /// <summary>Sends a message. It may be lost, and overtakes none that was sent to the same process before.</summary>
    protected void Send(int to, Message message) => _process.World.Network.Send(_process, to, message);

    /// <summary>Sends the same to several, but not to this process.</summary>
    protected void Send(IEnumerable<int> to, Message message)
    {
        foreach (int other in to)
        {
            if (other != Self)
            {
                Send(other, message);
            }
        }
    }

    /// <summary>
    /// Writes a record into the system's memory: it survives the end of the process, and a loss of power only once it was synced or after half a minute.
    /// </summary>
    protected void Write(object record) => _process.Journal.Append(record, NowNs);

    /// <summary>Goes on once everything that was written is durable.</summary>
    protected void Sync(Action then) => _process.Sync(then);

    /// <summary>Writes a record, and goes on once it is durable.</summary>
    protected void Sync(object record, Action then)
    {
        Write(record);
        Sync(then);
    }

    /// <summary>Writes a record; goes on once it is durable, or at once where a setting says so.</summary>
    protected void Write(object record, bool isSynced, Action then)
    {
        Write(record);
        if (isSynced)
        {
            Sync(then);
        }
        else
        {
            then();
        }
    }

    /// <summary>Rings once after so many milliseconds; what the timer was set to before is forgotten.</summary>
    protected void SetTimer(int timer, long afterMs) => SetTimerNs(timer, afterMs * Millisecond);

    /// <summary>The same in nanoseconds.</summary>
    protected void SetTimerNs(int timer, long afterNs) => _process.SetTimer(timer, afterNs);

    /// <summary>A timer does not ring after all.</summary>
    protected void StopTimer(int timer) => _process.StopTimer(timer);

    /// <summary>Answers a client. The answer may be lost.</summary>
    protected void Answer(Request request, Answer answer) => _process.World.Network.Answer(_process, request, answer);

    /// <summary>Says what this process is now, for whoever watches and for faults that are meant for the leader.</summary>
    protected void Show(TraceRole role, long term, int leader = -1, long last = 0, long committed = 0) => _process.Show(role, term, leader, last, committed);

    /// <summary>Starts another process of this machine, if it does not run.</summary>
    protected void Launch(int address) => _process.World.Processes[address].Start();

    /// <summary>Takes the power from the machine of another process, as a switch does that can be told to.</summary>
    protected void CutPower(int address) => _process.World.PowerOff(_process.World.Processes[address].Site);

    /// <summary>Says something that a reader of the story should know.</summary>
    protected void Tell(string text) => _process.World.Tracer.Tell(_process, text);

    /// <summary>This process holds a write now.</summary>
    protected void Holds(string key) => _process.World.Copies.Add(_process, key);

    /// <summary>This process no longer holds a write that it held.</summary>
    protected void Drops(string key, string why) => _process.World.Copies.Remove(_process, key, why);

    /// <summary>Ends the start of a process that has lost its disk, where it takes an operator to bring it back.</summary>
    private protected void RefuseEmptyDisk(string why)
    {
        if (HasLostDisk)
        {
            throw new InvariantBrokenException($"it has lost its disk, and {why}");
        }
    }
}
