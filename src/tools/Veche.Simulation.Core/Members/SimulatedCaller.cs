using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>The caller of a command at a simulated member.</summary>
internal sealed class SimulatedCaller : PendingCommand
{
    private Action<object?>? _done;

    /// <param name="submission">The command.</param>
    /// <param name="answerTime">When its concern is met. The callback waits for the result in any case, so that judges can see it.</param>
    /// <param name="done">Gets the result, a <see cref="RefusedSubmission"/>, or null for an unknown outcome or a missed concern.</param>
    public SimulatedCaller(in Submission submission, AnswerTime answerTime, Action<object?>? done)
    {
        Reset(submission, answerTime);
        _done = done;
    }

    /// <summary>A client's; null for the member's own command.</summary>
    public object? Operation { get; init; }

    public required MemberHost Host { get; init; }

    /// <summary>The member's last sequence when the caller got an early answer. Commands above it must not be applied before this one.</summary>
    public long AnsweredAtSequence { get; private set; } = long.MaxValue;

    public override void AnswerEarly() => AnsweredAtSequence = Host.LastSequence;

    /// <summary>Calls back in an event of its own, and only the first time.</summary>
    public void Tell(object? result)
    {
        if (_done is { } done)
        {
            _done = null;
            Host.After(0, () => done(result));
        }
    }
}
