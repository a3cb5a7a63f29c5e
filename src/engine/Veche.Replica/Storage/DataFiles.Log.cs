using System.Text;
using Veche.Log;

// The build bans moves and deletions outside this type.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>A server's log in its <c>--wal-dir</c>.</summary>
internal sealed partial class DataFiles
{
    /// <summary>A full disk must not stop a start, so what can wait for a later one needs this much space.</summary>
    private const long SpareBytes = 1 << 20;

    /// <summary>Names the directory of a log that is not in the data directory.</summary>
    private string LogLocation => InMember("log-location");

    /// <summary>Names the data directory that last ran with the log in <see cref="WalDirectory"/>.</summary>
    private string DataLocation => Path.Combine(walDirectory!, LogFiles.DataLocation);

    /// <summary>Whether a restore may put a log into <see cref="WalDirectory"/>.</summary>
    public bool HasFreeWalDirectory => walDirectory is not null && LogFilesIn(walDirectory).All(static path => NameOf(path) == LogFiles.DataLocation);

    /// <summary>Refuses a start that would begin an empty log, or write to the log of another data directory.</summary>
    /// <exception cref="IOException">The log is elsewhere, or is not this directory's.</exception>
    public void RequireLog()
    {
        if (files.FileExists(Identity) && files.ReadText(LogLocation) is { } recorded && recorded != walDirectory
            && (walDirectory is null || !HasSegments(walDirectory)))
        {
            throw new IOException($"the log of {root} is in {recorded}. Nothing was changed. Start with --wal-dir {recorded}, or with the directory that "
                + $"has those files now. If you have moved them to {UsualLog}, delete {LogLocation}");
        }

        if (Log == walDirectory && HasSegments(walDirectory) && files.ReadText(DataLocation) is { } owner && owner != FullPath(root)
            && (!files.FileExists(Identity) || IsWalDirectory(files.ReadText(new DataFiles(files, owner, walDirectory).LogLocation))))
        {
            throw new IOException($"the log in {walDirectory} belongs to the data directory {owner}, not to {root}. Nothing was changed. Check --data-dir. "
                + $"A copy of a member needs a copy of its log. If the member has moved, and will never run on {owner} again, delete {DataLocation}");
        }
    }

    public void RecordLogLocation()
    {
        if (Log == UsualLog)
        {
            DeleteIfExists(LogLocation);
        }
        else if (files.FreeBytes(root) > SpareBytes)
        {
            if (files.ReadText(LogLocation) != walDirectory)
            {
                WriteLogLocation();
            }

            files.CreateDirectory(walDirectory!);
            if (files.ReadText(DataLocation) != FullPath(root) && files.FreeBytes(walDirectory!) > SpareBytes)
            {
                files.Write(DataLocation, file => file.Write(Encoding.UTF8.GetBytes(FullPath(root))));
            }
        }
    }

    /// <summary>
    /// Moves a log from the data directory to <see cref="WalDirectory"/>, unless that has another log or lacks space. It has happened once the complete
    /// copy is renamed. The location is recorded before that, so the member never runs on the original again.
    /// </summary>
    public void MoveLogToWalDirectory()
    {
        if (walDirectory is null)
        {
            return;
        }

        string original = UsualLog, arrived = Path.Combine(walDirectory, "moved-log");
        bool isCopied = files.DirectoryExists(arrived) && files.FileExists(LogLocation);
        if (!isCopied && !(HasSegments(original) && HasFreeWalDirectory))
        {
            return;
        }

        if (!isCopied)
        {
            string copy = arrived + ScratchSuffix;
            DeleteScratch(files, copy);
            files.CreateDirectory(walDirectory);
            if (files.FreeBytes(root) <= SpareBytes || files.FreeBytes(walDirectory) <= files.UsedBytes(original) + SpareBytes)
            {
                return;
            }

            WithScratch(files, copy, () => files.UseDisk(original, _ =>
            {
                CopyLog(original, copy);
                DeleteDurably(files, arrived);
                WriteLogLocation();
                files.Move(copy, arrived);
                return true;
            }));
        }

        Array.ForEach(LogFilesIn(original), path => DeleteDurably(files, path));
        Array.ForEach(LogFilesIn(arrived), path => files.Move(path, Path.Combine(walDirectory, NameOf(path))));
        DeleteDurably(files, arrived);
        DeleteIfExists(Path.Combine(original, RealDisk.LockName));
        DeleteIfEmpty(original);
    }

    private static string FullPath(string directory) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));

    private bool IsWalDirectory(string? recorded) => recorded is { Length: > 0 } && FullPath(recorded) == FullPath(walDirectory!);

    private void CopyLog(string from, string to)
    {
        // This copy is current, and must not pass for an older one.
        foreach (string path in LogFilesIn(from).Where(static path => NameOf(path) != LogFiles.Birth))
        {
            files.CopyFile(path, Path.Combine(to, NameOf(path)));
        }

        files.UseDisk(to, static disk =>
        {
            foreach (string name in disk.List())
            {
                using IDiskFile file = disk.Open(name);
                file.Sync();
            }

            disk.SyncDirectory();
        });
    }

    private void WriteLogLocation()
    {
        files.CreateDirectory(MemberFolder);
        files.Write(LogLocation, Encoding.UTF8.GetBytes(walDirectory!));
    }

    private string[] LogFilesIn(string directory) => [.. ListIfExists(directory).Where(path => files.FileExists(path) && IsLogFile(NameOf(path)))];
}
