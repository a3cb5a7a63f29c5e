using Veche.Lab.Clients;

namespace Veche.Lab.Systems;

/// <summary>A write in a server's log.</summary>
/// <param name="Epoch">Term, epoch or timeline of the leader that took it.</param>
/// <param name="Key">The key; empty for a record that changes nothing.</param>
/// <param name="Value">The value.</param>
/// <param name="If">What must be there for it to happen; null for nothing.</param>
internal sealed record LogRecord(long Epoch, string Key, string Value, Expectation? If = null)
{
    /// <summary>A client's write. One that depends on what is there is decided when the record is applied, everywhere alike.</summary>
    public static LogRecord Of(long epoch, Request request) =>
        new(epoch, request.Key, request.Value, request.Kind == RequestKind.CompareAndSet ? new Expectation(request.Expected) : null);

    public static LogRecord Nothing(long epoch) => new(epoch, string.Empty, string.Empty);
}

/// <summary>A value that must be there; null for none.</summary>
internal sealed record Expectation(string? Expected);

/// <summary>A server that keeps a log of writes, in its memory and in its journal. Positions count from 0; the end is the first that is free.</summary>
internal abstract class LogNode : Node
{
    private readonly List<LogRecord> _log = [];
    private readonly SortedSet<int> _refused = [];
    private int _applied;
    private int _appliedAlone;

    /// <summary>The log, as written; what of it is durable only the journal knows.</summary>
    protected IReadOnlyList<LogRecord> Log => _log;

    protected int End => _log.Count;

    /// <summary>Epoch of the last record; 0 without one.</summary>
    protected long LastEpoch => End == 0 ? 0 : _log[^1].Epoch;

    /// <summary>What the log says through <see cref="Applied"/>.</summary>
    protected State State { get; } = new();

    /// <summary>How much of the log is in <see cref="State"/>.</summary>
    protected int Applied => _applied;

    /// <summary>Epoch of the record before a position; 0 at the beginning.</summary>
    protected long EpochBefore(int position) => position == 0 ? 0 : _log[position - 1].Epoch;

    /// <summary>Reads the log back from what the journal has kept.</summary>
    /// <returns>The records that are not of the log, in order.</returns>
    protected List<object> Reload(IEnumerable<object> kept)
    {
        List<object> others = [];
        foreach (object record in kept)
        {
            switch (record)
            {
                case LogRecord written:
                    _log.Add(written);
                    break;
                case CutTo cut:
                    _log.RemoveRange(cut.Length, _log.Count - cut.Length);
                    break;
                default:
                    others.Add(record);
                    break;
            }
        }

        foreach (LogRecord record in _log)
        {
            Holds(record.Key);
        }

        return others;
    }

    /// <summary>Appends a record, in memory.</summary>
    protected void Append(LogRecord record)
    {
        _log.Add(record);
        Write(record);
        Holds(record.Key);
    }

    /// <summary>Removes what stands behind a position.</summary>
    protected void Cut(int length, string why)
    {
        if (length >= End)
        {
            return;
        }

        for (int position = length; position < End; position++)
        {
            Drops(_log[position].Key, why);
        }

        _log.RemoveRange(length, End - length);
        Write(new CutTo(length));
        if (Math.Max(_applied, _appliedAlone) > length)
        {
            State.Clear();
            _refused.Clear();
            (int applied, _applied, _appliedAlone) = (_applied, 0, 0);
            ApplyThrough(Math.Min(applied, length));
        }
    }

    /// <summary>Brings the state up to a position.</summary>
    protected void ApplyThrough(int end)
    {
        for (; _applied < Math.Min(end, End); _applied++)
        {
            if (!State.Apply(_log[_applied]))
            {
                _refused.Add(_applied + 1);
            }
        }
    }

    /// <summary>Shows the write before a position, whether or not those before it are shown.</summary>
    protected void ApplyAlone(int end)
    {
        State.Apply(_log[end - 1]);
        _appliedAlone = Math.Max(_appliedAlone, end);
    }

    /// <summary>Answers a read from the applied state. The final read also learns what the rest of the log holds.</summary>
    protected Answer ReadApplied(Request request)
    {
        if (request.Kind != RequestKind.ReadAll)
        {
            return State.Read(request);
        }

        var all = new State();
        _log.ForEach(record => all.Apply(record));
        return State.Read(request) with { Uncommitted = all.Values };
    }

    /// <summary>The log was reloaded from a part of the journal: the records after that part must not come back at a later start.</summary>
    protected void DisownRest() => Write(new CutTo(End));

    /// <summary>How the write before a position went, once it is applied.</summary>
    protected Answer OutcomeAt(int end) => _refused.Contains(end) ? Clients.Answer.Differs : Clients.Answer.Done;

    /// <summary>Takes over another server's records from a position on; what is the same stays.</summary>
    protected void Adopt(int from, IReadOnlyList<LogRecord> records, string why)
    {
        int same = 0;
        while (same < records.Count && from + same < End && _log[from + same] == records[same])
        {
            same++;
        }

        if (from + same < End && same < records.Count)
        {
            Cut(from + same, why);
        }

        for (; same < records.Count; same++)
        {
            Append(records[same]);
        }
    }

    /// <summary>A record of the journal: the log ends there.</summary>
    private sealed record CutTo(int Length);
}
