using Veche.Api;
using Veche.Archive;
using Veche.Cli.Keys;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Store;

namespace Veche.Cli.Past;

/// <summary>Reads the changes of a span of revisions from a backup, the oldest first. Each comes with the time by which it was made, if known.</summary>
internal sealed class BackupChanges(KeyRange keys, long from, long through, Action<Event, long?> take, TextWriter notes, CancellationToken cancellationToken)
{
    private const int PageEvents = 1024;
    private const int PageBytes = 4 << 20;

    private long _next = from;

    /// <summary>Reads those of a store that were not read yet.</summary>
    public void Read(KeyValueStore store, long? byMs)
    {
        if (store.Standby.Role == Api.Replication.ClusterRole.Copying)
        {
            return;
        }

        if (_next <= store.CompactRevision)
        {
            notes.WriteLine($"The backup lacks the changes of revisions {_next} to {store.CompactRevision}.");
            _next = store.CompactRevision + 1;
        }

        while (_next <= Math.Min(through, store.CurrentRevision))
        {
            cancellationToken.ThrowIfCancellationRequested();
            List<Event> page = [];
            _next = store.ReadEvents(keys.Key, keys.End, _next, through, PageEvents, PageBytes, page) + 1;
            page.ForEach(change => take(new Event(change) { PrevKv = store.Previous(change.Kv.Key, change.Kv.ModRevision) }, byMs));
        }
    }

    /// <summary>An archive has the compactions too, so its entries are replayed and read one at a time.</summary>
    public void Replay(ArchiveReader archive, string? timelineId, KeyValueStore store)
    {
        ArchiveStretch[] all = [.. archive.Catalog.Stretches.Where(static one => one.First is not null)];
        ArchiveStretch timeline = all.LastOrDefault(one => (timelineId ?? one.Id) == one.Id)
            ?? throw new InvalidDataException($"{archive.Location} has no such timeline. `veche backup verify` lists what it has");
        var target = new ArchiveTarget { Timeline = timelineId };
        archive.RequireChoice(target, timeline.Id);
        foreach (string warning in RestoreMessages.Warnings(archive, target, new ArchivePoint(timeline.Id, 0, 0), []))
        {
            notes.WriteLine($"warning: {warning}");
        }

        // After a hole, the next base continues.
        for (ArchiveName? begin = timeline.Bases.LastOrDefault(one => one.Revision < _next) ?? timeline.First;
            begin is not null && _next <= through;
            begin = timeline.Bases.FirstOrDefault(one => one.Last.Index > store.AppliedIndex))
        {
            ArchiveReplay.Load(store, timeline, begin, archive.Read);
            Read(store, begin.TimeMs);
            var replay = new ArchiveReplay(store, default, begin.TimeMs);
            foreach (ArchiveName segment in timeline.ChainAfter(begin.Last.Index).TakeWhile(_ => _next <= through))
            {
                cancellationToken.ThrowIfCancellationRequested();
                (IReadOnlyList<Entry> entries, IReadOnlyList<TimeMark> marks) = SegmentFormat.Decode(segment, archive.Read(segment));
                foreach (Entry entry in entries)
                {
                    replay.Apply([entry], []);
                    Read(store, marks.Where(mark => mark.Index >= entry.Index).Select(static mark => mark.TimeMs).FirstOrDefault(segment.TimeMs));
                }
            }
        }

        if (_next <= through && timeline.Objects.Any(one => one.Kind == ArchiveKind.Segment && one.Last.Index > store.AppliedIndex))
        {
            notes.WriteLine($"warning: the archive has a hole after revision {store.CurrentRevision}, so later changes are missing");
        }
    }
}
