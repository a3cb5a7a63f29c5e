using Veche.Archive;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Archives;

namespace Veche.Simulation.Members;

/// <summary>What a server does for its archive, with the same rules.</summary>
internal sealed partial class Member
{
    private const long ArchivingNs = 100_000_000;
    private const int PartBytes = 1000;

    private ArchivePlan? _archive;
    private ulong _archiveWriter;
    private bool _archiveListed;

    /// <summary>It takes part in writing an archive.</summary>
    public override bool Archives => _world.Archive is not null && !IsWitness;

    private void BeginArchiving()
    {
        if (Archives && IsRunning)
        {
            _archiveWriter = _world.Archive!.Random.Next();
            _archive = new ArchivePlan(_world.Archive.Policy, _archiveWriter);
            _archiveListed = false;
            Host.After(_world.Archive.Random.Below(ArchivingNs), ArchiveSome);
        }
    }

    private void ArchiveSome()
    {
        WorldArchive archive = _world.Archive!;
        try
        {
            ArchiveName? end = _archive!.Catalog.Latest?.End;
            bool all = end is null || !_archiveListed || archive.Random.Chance(0.05);
            List<ArchiveName> names = archive.List(all ? null : end!.ToString());
            if (all)
            {
                _archive.Reload(names);
                _archiveListed = true;
            }
            else
            {
                _archive.Catalog.Add(names);
            }

            // A crash may come between any two of them.
            for (int i = archive.Random.Between(1, 4); i > 0 && ArchiveNext(archive); i--)
            {
                _world.Count("archive steps");
            }

            if (all && Core.Role == Role.Leader)
            {
                foreach (ArchiveName name in ArchiveRetention.Outdated(_archive.Catalog, archive.NowMs, archive.Policy))
                {
                    archive.Delete(name);
                    _world.Count("archive objects removed");
                    _archiveListed = false;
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
            _world.Note(Number, $"cannot archive: {exception.Message}");
        }

        long taken = Math.Max(_archive!.ArchivedThrough - 1, AppliedIndex - archive.MaxKeptEntries);
        if (taken > 0)
        {
            Step(new ReplicaInput.LogTaken(taken));
        }

        if (IsRunning)
        {
            Host.After(ArchivingNs, ArchiveSome);
        }
    }

    private LogView ViewForArchive()
    {
        List<Entry> last = [];
        bool leads = Core.Role == Role.Leader && Host.Log.Read(AppliedIndex, AppliedIndex, 1, last) > 0 && last[0].Term == Core.Term;
        return new LogView(leads, Host.Log.Base.Index + 1, AppliedIndex, Core.LastPosition.Index, _world.NowNs / 1_000_000, _world.Archive!.NowMs);
    }

    private bool ArchiveNext(WorldArchive archive)
    {
        LogView view = ViewForArchive();
        switch (_archive!.Next(view))
        {
            case ArchiveStep.Compare compare:
                List<Entry> own = [];
                bool isHeld = Host.Log.Read(compare.End.Last.Index, compare.End.Last.Index, 1, own) > 0;
                if (isHeld || view.Leads)
                {
                    _archive.Compared(compare.End, isHeld && own[0].Position == compare.End.Last);
                }

                return isHeld || view.Leads;

            case ArchiveStep.Append append:
                List<Entry> entries = [];
                if (Host.Log.Read(append.First, AppliedIndex, archive.Random.Between(1, 20_000), entries) == 0)
                {
                    return false;
                }

                ArchiveName segment = _archive.SegmentName(StoreScenario.FirstClusterId, append.Stretch, append.First, entries[^1].Position, archive.NowMs);
                archive.Write(segment, SegmentFormat.Encode(entries, [new TimeMark(entries[^1].Index, archive.NowMs)]));
                _archive.Catalog.Add([segment]);
                return true;

            case ArchiveStep.AddBase add:
                return ArchiveState(archive, add.Stretch);

            case ArchiveStep.Begin begin:
                string stretch = _archive.NewStretch(archive.NowMs);
                if (!ArchiveState(archive, stretch))
                {
                    return false;
                }

                _archive.Begun(stretch);
                _world.Count(begin.Lost is null ? "archives begun" : "archive gaps");
                return true;

            default:
                return false;
        }
    }

    private bool ArchiveState(WorldArchive archive, string stretch)
    {
        if (IsStateWrong || IsQuarantined || AppliedIndex == 0)
        {
            return false;
        }

        using IStateImage image = _store!.Capture(out long revision);
        var content = new MemoryStream();
        image.WriteTo(content);
        byte[] bytes = content.ToArray();
        int last = bytes.Length / PartBytes;
        for (int part = 0; part <= last; part++)
        {
            var name = new ArchiveName
            {
                ClusterId = StoreScenario.FirstClusterId,
                Stretch = stretch,
                Kind = part == last ? ArchiveKind.BaseEnd : ArchiveKind.BasePart,
                First = image.Applied.Index,
                Last = image.Applied,
                Revision = revision,
                TimeMs = archive.NowMs,
                Writer = _archiveWriter,
                Part = part,
            };
            archive.Write(name, bytes.AsSpan(part * PartBytes, Math.Min(PartBytes, bytes.Length - (part * PartBytes))));
            _archive!.Catalog.Add([name]);
        }

        archive.Began();
        _world.Count("archive states written");
        return true;
    }
}
