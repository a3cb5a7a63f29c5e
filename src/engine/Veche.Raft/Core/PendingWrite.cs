namespace Veche.Raft;

/// <summary>What a step does to the log, the term and the vote, until it is written as one. Empty between steps.</summary>
internal sealed class PendingWrite
{
    /// <summary>What this member, leading, has appended in this step.</summary>
    private readonly List<Entry> _appended = [];

    /// <summary>What it has taken over from a leader in this step. Never in the same step as <see cref="_appended"/>.</summary>
    private IReadOnlyList<Entry> _taken = [];
    private SnapshotPoint? _reset;
    private long? _keepThrough;

    /// <summary>Term or vote have changed.</summary>
    public bool HasHardState { get; set; }

    public bool IsEmpty => !HasHardState && _reset is null && _keepThrough is null && _appended.Count == 0 && _taken.Count == 0;

    public void Append(Entry entry) => _appended.Add(entry);

    public void TakeOver(IReadOnlyList<Entry> entries) => _taken = entries;

    public void KeepThrough(long index) => _keepThrough = index;

    /// <summary>The log begins anew after a snapshot. Nothing else of this step is left in it.</summary>
    public void Reset(SnapshotPoint point)
    {
        Clear();
        _reset = point;
    }

    /// <summary>Makes all of it one write, and begins anew.</summary>
    /// <param name="writeId">The write's number.</param>
    /// <param name="hardState">Term and vote as they are now.</param>
    public LogWrite Take(long writeId, HardState hardState)
    {
        var write = new LogWrite
        {
            WriteId = writeId,
            Reset = _reset,
            HardState = HasHardState ? hardState : null,
            KeepThrough = _keepThrough,
            Entries = _appended.Count > 0 ? _appended.ToArray() : _taken,
        };
        HasHardState = false;
        Clear();
        return write;
    }

    private void Clear()
    {
        _reset = null;
        _keepThrough = null;
        _appended.Clear();
        _taken = [];
    }
}
