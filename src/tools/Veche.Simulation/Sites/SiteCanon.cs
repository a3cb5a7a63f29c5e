using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Store;
using Veche.Store.Watching;

namespace Veche.Simulation.Sites;

/// <summary>A revision as the primary made it. Forced promotions make these a tree.</summary>
/// <param name="parent">The revision before it; null for the first.</param>
/// <param name="number">Its number.</param>
/// <param name="keys">All keys after it.</param>
/// <param name="events">What it did.</param>
internal sealed class MadeRevision(MadeRevision? parent, long number, IReadOnlyList<KeyValue> keys, IReadOnlyList<Event> events)
{
    public MadeRevision? Parent => parent;

    public long Number => number;

    public IReadOnlyList<KeyValue> Keys => keys;

    public IReadOnlyList<Event> Events => events;

    /// <summary>A member has put it into a rollback file, or said there that it was compacted.</summary>
    public bool IsRolledBack { get; set; }

    /// <summary>This one and those before it, the newest first.</summary>
    public IEnumerable<MadeRevision> Lineage()
    {
        for (MadeRevision? revision = this; revision is not null; revision = revision.Parent)
        {
            yield return revision;
        }
    }

    /// <summary>The last revision of its lineage that is not after a number.</summary>
    public MadeRevision At(long revision) => Lineage().First(made => made.Number <= revision);
}

/// <summary>A cluster's committed log, applied one entry at a time to a store that never crashes, so that every state in between can be judged.</summary>
internal sealed class SiteCanon : IEventSink
{
    private readonly ApplyBatch _batch = new();

    public SiteCanon()
    {
        Store.EventSink = this;
    }

    /// <summary>The entries at which a new copy replaces writes that the source lacks, each with the oldest revision of those.</summary>
    public Dictionary<long, long> DropsOnlyCopyAt { get; } = [];

    public KeyValueStore Store { get; } = KeyValueStore.Open(new StoreOptions());

    public StandbyState State => Store.Standby;

    /// <summary>The revision that it has, or had before the copy under way.</summary>
    public MadeRevision Tip { get; set; } = null!;

    /// <summary>The role and the revision after each entry, by index.</summary>
    public List<(StandbyState State, MadeRevision Tip)> Past { get; } = [];

    /// <summary>What watchers were told of the last entry.</summary>
    public List<(long Revision, IReadOnlyList<Event> Events)> Published { get; } = [];

    /// <summary>Applies the next entry. Returns its command and the answer; nulls for another kind of entry.</summary>
    public (Command? Command, object? Result) Apply(in Entry entry)
    {
        Published.Clear();
        _batch.Clear();
        bool isCommand = entry.Kind == EntryKind.Command;
        CommandHeader.TryRead(isCommand ? entry.Data : default, out MemberId origin, out _, out ReadOnlyMemory<byte> data);
        ApplyBatches.Add(_batch, entry, origin, static _ => true);
        Store.Apply(_batch);
        return isCommand ? (Command.Parser.ParseFrom(data.Span), _batch.ResultOf(0)) : (null, null);
    }

    /// <inheritdoc/>
    public void Publish(long revision, IReadOnlyList<StoredEvent> events) =>
        Published.Add((revision, [.. events.Select(static told => told.ToEvent(withPrevious: true))]));

    /// <inheritdoc/>
    public void Reset() => Published.Clear();
}
