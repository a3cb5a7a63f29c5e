using Veche.Raft;
using Veche.Replica;

namespace Veche.Archive;

/// <summary>An application's state machine as a replay sees it.</summary>
internal sealed class ReplayedMachine : IReplayedState
{
    private readonly IStateMachine _machine;

    /// <exception cref="ArgumentException">It holds a state, which the replay would replace.</exception>
    public ReplayedMachine(IStateMachine machine)
    {
        _machine = machine.Applied.Index == 0
            ? machine
            : throw new ArgumentException($"This {machine.GetType().Name} holds a state already. Pass a new one, with a store of its own.", nameof(machine));

        // The code may be newer than the base, and must not drop any of its values.
        (machine as TypedStateMachine)?.VerifiesLoad = true;
    }

    public LogPosition Applied => _machine.Applied;

    public ReadOnlySpan<byte> Magic => _machine.Unwrapped.ImageMagic;

    public void Restore(Stream image, LogPosition applied) => _machine.Restore(image, applied);

    public void Apply(ApplyBatch batch) => _machine.Apply(batch);
}
