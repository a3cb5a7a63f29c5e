using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Storage;
using Veche.Store.Backups;

namespace Veche.Store.Directories;

/// <summary>Opens the logs of stopped members for a salvage, and changes none of them.</summary>
internal sealed class SalvagedLogs : IDisposable
{
    /// <param name="files">Where they are.</param>
    /// <param name="directories">The members' data directories.</param>
    /// <param name="walDirectories">The logs of those that ran with <c>--wal-dir</c>, in any order.</param>
    public SalvagedLogs(IFileSystem files, IReadOnlyList<string> directories, IReadOnlyList<string> walDirectories)
    {
        foreach (string directory in directories)
        {
            var data = new DataFiles(files, directory);
            StoredIdentity identity = StoredIdentity.Read(data)!;
            string usual = data.UsualLog;
            IReadOnlyList<string> places = files.DirectoryExists(usual) ? [usual] : walDirectories;
            bool isOpen = places.Any(place => TryOpen(files.ReadDisk(place), place, identity, directory));
            bool isDamaged = files.DirectoryExists(usual) && Histories.ContainsKey(directory);
            if (!isOpen && !isDamaged)
            {
                Logs.Unreadable.Add($"{directory} has no log of its own (--wal-dir names one that is elsewhere)");
            }
        }
    }

    public SalvageLogs Logs { get; } = new();

    /// <summary>By data directory. A damaged log may still have its lineage.</summary>
    public Dictionary<string, (Lineage Lineage, MemberLog? Intact)> Histories { get; } = [];

    public void Dispose() => Logs.Intact.ForEach(static one => one.Log.Dispose());

    private static Lineage ReadLineage(IDisk disk)
    {
        try
        {
            return LineageFile.Read(disk);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return Lineage.Empty;
        }
    }

    private bool TryOpen(IDisk disk, string directory, StoredIdentity identity, string dataDirectory)
    {
        var options = new LogOptions
        {
            Identity = identity.OfLog,
            InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Empty),
            MustExist = true,
        };
        try
        {
            bool hasLostEntries = LogRepair.Read(disk).Phase != RepairPhase.None;
            LogRecovery opened = WriteAheadLog.Open(disk, options);
            Configuration configuration =
                opened.Start.Entries.LastOrDefault(static entry => entry.Configuration is not null).Configuration ?? opened.Start.Base.Configuration;
            bool isWitness = configuration.IsWitness(identity.Self) || identity.Members.Any(member => member.Id == identity.Member && member.Witness);
            Logs.Intact.Add(new MemberLog(identity.Self, opened.Log, configuration, isWitness, hasLostEntries));

            // Until a repair has got an entry, the saved lineage is that of the store which it has put aside.
            Lineage saved = ReadLineage(disk);
            Histories[dataDirectory] = (hasLostEntries && opened.Log.Last.Index == 0 ? saved : saved.FitTo(opened.Start), Logs.Intact[^1]);
            return true;
        }
        catch (WrongIdentityException)
        {
            return false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Logs.Unreadable.Add($"{directory}: {((exception as LogDamagedException)?.Finding ?? exception.Message).TrimEnd('.')}");
            Histories[dataDirectory] = (ReadLineage(disk), null);
            return false;
        }
    }
}
