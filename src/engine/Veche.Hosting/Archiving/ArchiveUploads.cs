using System.Security.Cryptography;
using Veche.Archive;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Archiving;

/// <summary>Carries out the steps of an <see cref="ArchivePlan"/>: compares, and writes segments and bases.</summary>
internal sealed class ArchiveUploads(
    ArchiveSetup setup,
    IArchivedMember member,
    ArchivePlan plan,
    ArchiveAdmission admission,
    IArchiveStorage storage,
    ArchiveKey? key,
    AppliedTimes times,
    ArchiveClock clock,
    ArchiveLog log)
{
    private const int SegmentBytes = 4 << 20;

    private readonly ArchiveListing _listing = new(storage, setup.ClusterId);
    private long _gaps;

    /// <summary>Stretches that this member had to begin because entries were lost for the archive.</summary>
    public long Gaps => Interlocked.Read(ref _gaps);

    /// <returns>True when there may be more to do at once.</returns>
    public async Task<bool> DoAsync(ArchiveStep step, LogView view, CancellationToken cancellationToken)
    {
        switch (step)
        {
            case ArchiveStep.Compare compare:
                return await CompareAsync(compare.End, view, cancellationToken).ConfigureAwait(false);
            case ArchiveStep.Append append:
                return await AppendAsync(append, cancellationToken).ConfigureAwait(false);
            case ArchiveStep.AddBase add:
                return await WriteBaseAsync(add.Stretch, cancellationToken).ConfigureAwait(false);
            case ArchiveStep.Begin begin:
                return await BeginAsync(begin, cancellationToken).ConfigureAwait(false);
            default:
                return false;
        }
    }

    private async Task<bool> BeginAsync(ArchiveStep.Begin begin, CancellationToken cancellationToken)
    {
        ArchiveCatalog catalog = await _listing.EndAsync(member.Host.Status.FirstIndex - 1, cancellationToken).ConfigureAwait(false);
        ArchiveSurplus? surplus = catalog.Latest is { } previous
            ? await ArchiveSurplus.FindAsync(previous, member.Host, segment => ReadEntriesAsync(segment, cancellationToken)).ConfigureAwait(false)
            : null;
        string timeline = plan.NewStretch(clock.WallMs);
        if (!await WriteBaseAsync(timeline, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        plan.Begun(timeline);
        if (begin.Lost is { } lost)
        {
            Interlocked.Increment(ref _gaps);
            log.Gap(lost.First, lost.Last);
        }

        if (surplus is not null)
        {
            log.HasMore(
                surplus.Last - surplus.First + 1, surplus.First, surplus.Last, ArchiveReader.Text(surplus.TimeMs), setup.Location, surplus.Timeline);
        }

        return true;
    }

    private async Task<IReadOnlyList<Entry>> ReadEntriesAsync(ArchiveName segment, CancellationToken cancellationToken)
    {
        byte[] bytes = await storage.ReadAsync(segment.ToString(), cancellationToken).ConfigureAwait(false);
        return SegmentFormat.Decode(segment, ObjectFormat.Decode(segment, bytes, key is null ? [] : [key])).Entries;
    }

    /// <summary>
    /// The last entry of the archive must be the log's: a cluster that lost everything and begins anew would otherwise go on in
    /// the archive of its earlier life.
    /// </summary>
    private async Task<bool> CompareAsync(ArchiveName end, LogView view, CancellationToken cancellationToken)
    {
        List<Entry> own = [];
        if (member.Host.ReadLog(end.Last.Index, 1, own) == 0)
        {
            // It goes out of the log just now. Another look finds a later end, unless nobody but this member writes.
            if (view.Leads)
            {
                plan.Compared(end, isSame: false);
            }

            return view.Leads;
        }

        bool isSame = own[0].Position == end.Last;
        if (isSame && end.Kind == ArchiveKind.Segment)
        {
            try
            {
                isSame = (await ReadEntriesAsync(end, cancellationToken).ConfigureAwait(false))[^1].Data.Span.SequenceEqual(own[0].Data.Span);
            }
            catch (InvalidDataException)
            {
                // What followed a damaged segment could not be restored, so a new timeline begins.
                isSame = false;
            }
            catch (ArchiveKeyException)
            {
                // The key was changed. What is written with the new one must not need the old one, so it begins with a whole state.
                isSame = false;
            }
        }

        plan.Compared(end, isSame);
        return true;
    }

    private async Task<bool> AppendAsync(ArchiveStep.Append append, CancellationToken cancellationToken)
    {
        List<Entry> entries = [];
        if (member.Host.ReadForArchive(append.First, SegmentBytes, entries) == 0 || entries[^1].Term > admission.Term)
        {
            return false;
        }

        IReadOnlyList<TimeMark> marks = times.Of(append.First, entries[^1].Index, clock.WallMs);
        ArchiveName name = plan.SegmentName(setup.ClusterId, append.Stretch, append.First, entries[^1].Position, marks[^1].TimeMs);
        byte[] content = ObjectFormat.Encode(name, SegmentFormat.Encode(entries, marks), key, RandomNumberGenerator.GetBytes(ObjectFormat.NonceLength));
        await storage.WriteAsync(name.ToString(), content, cancellationToken).ConfigureAwait(false);
        plan.Add([name]);
        return true;
    }

    private async Task<bool> WriteBaseAsync(string stretch, CancellationToken cancellationToken)
    {
        if (await member.CaptureAsync(cancellationToken).ConfigureAwait(false) is not (IStateImage captured, long revision))
        {
            return false;
        }

        using IStateImage image = captured;
        if (image.Applied.Index == 0 || image.Applied.Term > admission.Term)
        {
            return false;
        }

        var name = new ArchiveName
        {
            ClusterId = setup.ClusterId,
            Stretch = stretch,
            Kind = ArchiveKind.BasePart,
            First = image.Applied.Index,
            Last = image.Applied,
            Revision = revision,
            TimeMs = clock.WallMs,
            Writer = plan.Writer,
        };
        IReadOnlyList<ArchiveName> parts = await Task.Run(
            () =>
            {
                using var upload = new BaseUpload(storage, key, name, cancellationToken);
                image.WriteTo(upload);
                return upload.Complete();
            },
            cancellationToken).ConfigureAwait(false);
        plan.Add(parts);
        log.Base(revision, image.Applied.Index);
        return true;
    }
}
