using Veche.Archive;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;

namespace Veche.Simulation.Archives;

/// <summary>What a member does for its archive, with the same rules.</summary>
internal class SimulatedArchiver(Application member, ArchiveStorage archive)
{
    private const long ArchivingNs = 100_000_000;
    private const int PartBytes = 1000;

    private readonly SimulatedWorld _world = member.Host.Cluster.World;
    private ArchivePlan _plan = null!;
    private bool _hasListed;

    protected ulong Writer { get; } = archive.Random.Next();

    protected MemberHost Host => member.Host;

    private RaftCore Core => Host.Core;

    private long AppliedIndex => Host.AppliedIndex;

    /// <summary>It runs until the process ends.</summary>
    public void Begin()
    {
        _plan = new ArchivePlan(archive.Policy, Writer);
        Host.After(archive.Random.Below(ArchivingNs), ArchiveSome);
    }

    /// <summary>Whether it may write now. A world with one history has no second writer.</summary>
    protected virtual bool Admits(LogView view, ArchivePlan plan) => true;

    /// <summary>It is about to write or delete an object.</summary>
    protected virtual void Changes() { }

    private IStateImage Capture(out long revision)
    {
        revision = Host.StateMachine.Applied.Index;
        return member is ServerApplication server ? server.Store.Capture(out revision) : Host.StateMachine.Capture();
    }

    private void ArchiveSome()
    {
        try
        {
            ArchiveName? end = _plan.Catalog.Latest?.End;
            bool all = end is null || !_hasListed || archive.Random.Chance(0.05);
            List<ArchiveName> names = archive.List(all ? null : end!.ToString());
            if (all)
            {
                _plan.Reload(EndOf(names));
                _hasListed = true;
            }
            else
            {
                _plan.Add(names);
            }

            bool isAdmitted = Admits(ViewForArchive(), _plan);

            // A crash may come between any two of them.
            for (int i = archive.Random.Between(1, 4); i > 0 && isAdmitted && ArchiveNext(); i--)
            {
                _world.Count("archive steps");
            }

            if (all && isAdmitted && Core.Role == Role.Leader)
            {
                foreach (ArchiveName name in ArchiveRetention.Outdated(ArchiveCatalog.Of(names), archive.NowMs, archive.Policy))
                {
                    Changes();
                    archive.Delete(name);
                    _world.Count("archive objects removed");
                    _hasListed = false;
                }
            }
        }
        catch (LogDamagedException exception)
        {
            // Reading for an archive finds what any reading finds.
            Host.Fail(exception.Message);
            return;
        }
        catch (IOException exception)
        {
            _world.Note(Host.Number, $"cannot archive: {exception.Message}");
        }

        long taken = Math.Max(_plan.ArchivedThrough - 1, AppliedIndex - archive.MaxKeptEntries);
        if (taken > 0)
        {
            Host.Step(new ReplicaInput.LogTaken(taken));
        }

        if (Host.IsRunning)
        {
            Host.After(ArchivingNs, ArchiveSome);
        }
    }

    /// <summary>The part of a full listing that a real member asks for.</summary>
    private static ArchiveCatalog EndOf(List<ArchiveName> names)
    {
        var catalog = ArchiveCatalog.Of(names.Where(static name => name.Kind != ArchiveKind.Segment));
        ArchiveStretch? latest = catalog.Latest;
        foreach (long after in latest?.ListingsToFindEnd() ?? [])
        {
            catalog.Add(names.Where(name => name.Stretch == latest!.Id && name.First > after));
        }

        return catalog;
    }

    private LogView ViewForArchive()
    {
        List<Entry> last = [];
        bool leads = Core.Role == Role.Leader && Host.Log.Read(AppliedIndex, AppliedIndex, 1, last) > 0 && last[0].Term == Core.Term;
        return new LogView(leads, Host.Log.Base.Index + 1, AppliedIndex, Core.LastPosition.Index, _world.NowNs / 1_000_000, archive.NowMs);
    }

    private bool ArchiveNext()
    {
        LogView view = ViewForArchive();
        switch (_plan.Next(view))
        {
            case ArchiveStep.Compare compare:
                List<Entry> own = [];
                bool isHeld = Host.Log.Read(compare.End.Last.Index, compare.End.Last.Index, 1, own) > 0;
                if (isHeld || view.Leads)
                {
                    _plan.Compared(compare.End, isHeld && EndsWith(compare.End, own[0]));
                }

                return isHeld || view.Leads;

            case ArchiveStep.Append append:
                List<Entry> entries = [];
                Host.Log.Read(append.First, AppliedIndex, archive.Random.Between(1, 20_000), entries);
                if (Host.Opened.Failures is { } failures)
                {
                    SkippedEntries.Mark(entries, failures.Skips);
                }

                if (entries.Count == 0)
                {
                    return false;
                }

                ArchiveName segment = _plan.SegmentName(Host.ClusterId, append.Stretch, append.First, entries[^1].Position, archive.NowMs);
                Changes();
                archive.Write(segment, SegmentFormat.Encode(entries, [new TimeMark(entries[^1].Index, archive.NowMs)]));
                _plan.Add([segment]);
                return true;

            case ArchiveStep.AddBase add:
                return ArchiveState(add.Stretch);

            case ArchiveStep.Begin begin:
                string stretch = _plan.NewStretch(archive.NowMs);
                if (!ArchiveState(stretch))
                {
                    return false;
                }

                _plan.Begun(stretch);
                _world.Count(begin.Lost is null ? "archives begun" : "archive gaps");
                return true;

            default:
                return false;
        }
    }

    private bool EndsWith(ArchiveName end, Entry own) => own.Position == end.Last
        && (end.Kind != ArchiveKind.Segment || SegmentFormat.Decode(end, archive.Read(end)).Entries[^1].Data.Span.SequenceEqual(own.Data.Span));

    private bool ArchiveState(string stretch)
    {
        if (!member.HasTrustedState || AppliedIndex == 0)
        {
            return false;
        }

        using IStateImage image = Capture(out long revision);
        var content = new MemoryStream();
        image.WriteTo(content);
        byte[] bytes = content.ToArray();
        int last = bytes.Length / PartBytes;
        for (int part = 0; part <= last; part++)
        {
            var name = new ArchiveName
            {
                ClusterId = Host.ClusterId,
                Stretch = stretch,
                Kind = part == last ? ArchiveKind.BaseEnd : ArchiveKind.BasePart,
                First = image.Applied.Index,
                Last = image.Applied,
                Revision = revision,
                TimeMs = archive.NowMs,
                Writer = Writer,
                Part = part,
            };
            Changes();
            archive.Write(name, bytes.AsSpan(part * PartBytes, Math.Min(PartBytes, bytes.Length - (part * PartBytes))));
            _plan.Add([name]);
        }

        archive.Began();
        _world.Count("archive states written");
        return true;
    }
}
