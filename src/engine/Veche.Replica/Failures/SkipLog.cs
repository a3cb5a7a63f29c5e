using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Failures;

/// <summary>
/// The skips in one member's log. A skip is an entry that names an earlier, committed command, which then fails at every member and in every replay, whatever
/// the code. Not thread-safe.
/// </summary>
internal sealed class SkipLog
{
    /// <summary>By the index of a command, the index of its first skip.</summary>
    private readonly Dictionary<long, long> _skips = [];
    private long _committedIndex;
    private long _compactedThrough;

    /// <summary>A snapshot has replaced the log through here, with its skips. A batch from before may still be on its way to the state machine.</summary>
    public long UnknownThrough { get; private set; }

    /// <summary>With the index, a skip is too short for a <see cref="CommandHeader"/>, so no state machine of any version sees a command.</summary>
    private static ReadOnlySpan<byte> Magic => "v.skip."u8;

    public static byte[] EntryFor(long index)
    {
        byte[] data = [.. Magic, .. new byte[sizeof(long)]];
        BinaryPrimitives.WriteInt64LittleEndian(data.AsSpan(Magic.Length), index);
        return data;
    }

    /// <summary>Null for an entry that is no skip.</summary>
    public static long? TargetOf(in Entry entry) =>
        entry.Kind == EntryKind.Command && entry.Data.Length == Magic.Length + sizeof(long) && entry.Data.Span.StartsWith(Magic)
            ? BinaryPrimitives.ReadInt64LittleEndian(entry.Data.Span[Magic.Length..])
            : null;

    public static SkipLog Read(WriteAheadLog log)
    {
        var skips = new SkipLog();
        List<Entry> entries = [];
        for (long next = log.Base.Index + 1; next <= log.Last.Index; next = entries[^1].Index + 1)
        {
            entries.Clear();
            log.Read(next, log.Last.Index, 4 << 20, entries);
            entries.ForEach(skips.Note);
        }

        return skips;
    }

    public bool Has(long index) => _skips.ContainsKey(index);

    public bool IsCommitted(long index) => _skips.TryGetValue(index, out long at) && at <= _committedIndex;

    /// <summary>
    /// Whether a command that this member has applied was skipped; null when its skip may have left the log, or is not known to be committed.
    /// </summary>
    public bool? IsSkipped(long index) => index <= Math.Max(UnknownThrough, _compactedThrough) || Has(index) != IsCommitted(index) ? null : Has(index);

    /// <summary>The log is committed, and durable here, through this index.</summary>
    public void Commit(long index) => _committedIndex = Math.Max(_committedIndex, index);

    /// <summary>An earlier process has skipped this command, so it saw the skip committed.</summary>
    public void WasObeyed(long index) => Commit(_skips.GetValueOrDefault(index));

    public void Write(LogWrite write)
    {
        if (write.Reset is not null)
        {
            _skips.Clear();
            UnknownThrough = write.Reset.Position.Index;
        }

        if (write.KeepThrough is { } kept)
        {
            Remove(at => at > kept);
        }

        foreach (Entry entry in write.Entries)
        {
            Note(entry);
        }
    }

    public void Compact(long throughIndex)
    {
        _compactedThrough = Math.Max(_compactedThrough, throughIndex);
        Remove(at => at <= throughIndex);
    }

    private void Note(Entry entry)
    {
        if (TargetOf(entry) is { } target)
        {
            _skips.TryAdd(target, entry.Index);
        }
    }

    private void Remove(Func<long, bool> isGone)
    {
        foreach ((long target, _) in _skips.Where(skip => isGone(skip.Value)).ToArray())
        {
            _skips.Remove(target);
        }
    }
}
