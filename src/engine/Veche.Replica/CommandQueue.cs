using Veche.Raft;

namespace Veche.Replica;

/// <summary>A command that waits, and whose it is.</summary>
internal readonly record struct WaitingCommand(MemberId Origin, Submission Submission);

/// <summary>Commands that wait at a member for a leader or for the log, in the order they came, and how many of them may.</summary>
internal sealed class CommandQueue(int maxCommands, long maxBytes)
{
    private readonly Queue<WaitingCommand> _commands = new();

    public int Count => _commands.Count;

    public long Bytes { get; private set; }

    /// <summary>How many have <see cref="Submission.OnlyInTerm"/>.</summary>
    public int BoundToTerms { get; private set; }

    /// <summary>No more commands of other members are taken.</summary>
    public bool IsFull => Bytes > maxBytes || _commands.Count >= maxCommands;

    /// <summary>Whether one more command of this member has room. Alone it always has.</summary>
    public bool HasRoomFor(in Submission submission) =>
        _commands.Count < maxCommands && (Bytes + submission.Data.Length <= maxBytes || _commands.Count == 0);

    public void Add(MemberId origin, in Submission submission)
    {
        _commands.Enqueue(new WaitingCommand(origin, submission));
        Bytes += submission.Data.Length;
        BoundToTerms += submission.OnlyInTerm is null ? 0 : 1;
    }

    public WaitingCommand Take()
    {
        WaitingCommand command = _commands.Dequeue();
        Bytes -= command.Submission.Data.Length;
        BoundToTerms -= command.Submission.OnlyInTerm is null ? 0 : 1;
        return command;
    }

    /// <summary>Removes these commands of one member, and takes those that it finds out of the set.</summary>
    public void Remove(MemberId origin, HashSet<long> sequences)
    {
        // Callers mostly give up in the order they came. Then the rest of a long queue is not touched.
        while (TryPeek(out WaitingCommand first) && IsRemoved(first))
        {
            Take();
        }

        for (int left = sequences.Count > 0 ? Count : 0; left > 0; left--)
        {
            if (Take() is var waiting && !IsRemoved(waiting))
            {
                Add(waiting.Origin, waiting.Submission);
            }
        }

        bool IsRemoved(in WaitingCommand command) => command.Origin == origin && sequences.Remove(command.Submission.Sequence);
    }

    public bool TryPeek(out WaitingCommand first) => _commands.TryPeek(out first);

    public Queue<WaitingCommand>.Enumerator GetEnumerator() => _commands.GetEnumerator();
}
