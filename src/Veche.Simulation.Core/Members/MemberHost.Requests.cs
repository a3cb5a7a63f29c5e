using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>The commands and reads that callers wait for. No callback is called after the process has ended.</summary>
internal sealed partial class MemberHost
{
    public RequestTable Requests { get; }

    public long RequestTimeoutNs => Plan.RequestTimeoutMs * 1_000_000L;

    /// <summary>Proposes a command, and returns its sequence.</summary>
    /// <param name="command">What is to be replicated.</param>
    /// <param name="done">Gets the result, a <see cref="RefusedSubmission"/>, or null after the timeout. It may step.</param>
    public long Propose(ReadOnlyMemory<byte> command, Action<object?> done)
    {
        Submission submission = Requests.Add(null, command, result => After(0, () => done(result)));
        After(0, () => Step(new ReplicaInput.Submit([submission])));

        // Just after the deadline, at which the replica refuses what it has not sent.
        After(RequestTimeoutNs + 1_000_000, () => Requests.Take(submission.Sequence)?.Then!(null));
        return submission.Sequence;
    }

    /// <summary>Calls back when the state may serve a linearizable read, unless that takes longer than the timeout.</summary>
    public void Confirm(Action confirmed)
    {
        long read = Requests.AddRead(() => After(0, confirmed));
        After(0, () => Step(new ReplicaInput.Read(read)));
        After(RequestTimeoutNs, () => Requests.TakeRead(read));
    }

    private void Answer()
    {
        foreach (long read in _output.ReadyReads)
        {
            Requests.TakeRead(read)?.Invoke();
        }

        foreach (LostSubmission lost in _output.Lost)
        {
            _world.Count(lost.RetryFromTerm is null ? "commands whose outcome is unknown" : "lost commands proposed again");
            if (lost.RetryFromTerm is null)
            {
                After(0, () => Requests.Take(lost.Sequence)?.Then?.Invoke(null));
            }
            else if (Requests.Find(lost.Sequence) is { } waiter)
            {
                Requests.SubmitNext(waiter.Submission);
            }
        }

        foreach (RefusedSubmission refused in _output.Refused)
        {
            if (Requests.Find(refused.Sequence) is not { } waiter)
            {
                continue;
            }

            if (refused.Reason == SubmissionRefusal.NotLeading && waiter.Submission.DeadlineNs > LocalNow)
            {
                // Provably not proposed, so it may be tried again while its caller waits.
                Requests.SubmitNext(waiter.Submission);
                continue;
            }

            Requests.Take(refused.Sequence);
            Application.Refuse(waiter, refused);
        }
    }
}
