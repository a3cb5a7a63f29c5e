using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;

namespace Veche.Hosting;

/// <summary>Autopilot's state on the disk, and the data of ids that the process has given up.</summary>
/// <remarks>The file: an <see cref="AutopilotState"/>, then its CRC-32C.</remarks>
/// <param name="directory">The member's; null for one in memory.</param>
/// <param name="dataNames">What in it belongs to a member, beside the files of a log.</param>
/// <param name="logDirectory">Where the log is when it is in neither of those.</param>
internal sealed class AutopilotFiles(string? directory, IReadOnlyCollection<string> dataNames, string? logDirectory = null) : IAutopilotDirectory
{
    public const string FileName = "autopilot";

    private const string LeaveName = "autopilot-leave";
    private const string AsidePrefix = "removed-";

    /// <summary>A copy has this suffix while it is being made.</summary>
    private const string PartSuffix = ".part";

    /// <summary>A copy has this suffix from the proof until it is gone, since what is left of it would prove nothing.</summary>
    private const string DeletedSuffix = ".deleted";

    /// <summary>A log's directory may hold other people's files, which must not be deleted with a member's.</summary>
    private static readonly string[] LogPrefixes =
    [
        "wal-", "snap-", "damaged-", "forced-", "force-cleared-", "repair", "restor", "peers", "commit-hint", "term-and-vote", "incarnation", "state-differs",
        "applied-", LineageFile.Name,
    ];

    public Action<MemberId, string>? WasPutAside { get; set; }

    public bool IsAskedToLeave
    {
        get => directory is not null && File.Exists(Path.Combine(directory, LeaveName));
        set
        {
            if (value)
            {
                AtomicFile.Write(Path.Combine(directory!, LeaveName), []);
            }
            else
            {
                File.Delete(Path.Combine(directory!, LeaveName));
            }
        }
    }

    private IEnumerable<string> Directories => new[] { directory, logDirectory }.OfType<string>().Where(Directory.Exists);

    /// <exception cref="IOException">It cannot be read, or is damaged.</exception>
    public AutopilotState? Load()
    {
        if (directory is null || Path.Combine(directory, FileName) is var path && !File.Exists(path))
        {
            return null;
        }

        byte[] bytes = File.ReadAllBytes(path);
        if (bytes.Length < sizeof(uint) || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^4..)) != Checksum.Crc32C(bytes.AsSpan(..^4)))
        {
            throw new IOException(
                $"{path} is damaged. If the other members have a leader, move the data directory away and start again: they replace this process. "
                + "Otherwise it may hold the last copy: start it without autopilot.");
        }

        using var reader = new BinaryReader(new MemoryStream(bytes));
        return AutopilotState.Read(reader);
    }

    public void Save(AutopilotState state)
    {
        if (directory is not null)
        {
            using var bytes = new MemoryStream();
            using var writer = new BinaryWriter(bytes);
            state.Write(writer);
            writer.Write(Checksum.Crc32C(bytes.ToArray()));
            DurablePath.CreateDirectory(directory);
            AtomicFile.Write(Path.Combine(directory, FileName), bytes.ToArray());
        }
    }

    public void PutAside(MemberId member)
    {
        string name = $"{AsidePrefix}{member}";
        foreach (string parent in Directories)
        {
            string part = Path.Combine(parent, name + PartSuffix);
            foreach (string path in Directory.GetFileSystemEntries(parent).Where(IsData))
            {
                DurablePath.CreateDirectory(part);
                DurablePath.Move(path, Path.Combine(part, Path.GetFileName(path)));
            }
        }

        // An id leaves a second time when its files were put back.
        string free = name;
        for (int number = 2; PartsOf(free).Length > 0; number++)
        {
            free = $"{name}-{number}";
        }

        foreach (string part in PartsOf(name + PartSuffix))
        {
            string path = Path.Combine(Path.GetDirectoryName(part)!, free);
            DurablePath.Move(part, path);
            WasPutAside?.Invoke(member, path);
        }
    }

    public IReadOnlyList<DataCopy> ReadCopies()
    {
        string[] paths = [.. Directories.SelectMany(static parent => Directory.GetDirectories(parent, AsidePrefix + "*"))];
        foreach (string path in paths.Where(static path => path.EndsWith(DeletedSuffix, StringComparison.Ordinal) && IsCopy(path[..^DeletedSuffix.Length])))
        {
            DurablePath.Delete(path);
        }

        return [.. Directories.SelectMany(CopiesIn).GroupBy(static path => Path.GetFileName(path))
            .Select(parts => new DataCopy(parts.First(), ReadLog(parts), parts.Any(FillsVolume)))];
    }

    /// <summary>Changes and locks nothing, so the member may be running.</summary>
    public static IEnumerable<string> CopiesIn(string directory) =>
        Directory.GetDirectories(directory, AsidePrefix + "*").Where(IsCopy).Order(StringComparer.Ordinal);

    public bool Exists(DataCopy copy) => Directory.Exists(copy.Path);

    public void Delete(DataCopy copy)
    {
        foreach (string part in PartsOf(Path.GetFileName(copy.Path)))
        {
            DurablePath.Move(part, part + DeletedSuffix);
            DurablePath.Delete(part + DeletedSuffix);
        }
    }

    private static bool IsCopy(string path) => Path.GetFileName(path)[AsidePrefix.Length..] is [_, ..] id && id.All(static c => char.IsAsciiHexDigit(c) || c == '-');

    /// <summary>A member that joins needs space for a snapshot, and for the state that it makes of it.</summary>
    private static bool FillsVolume(string path) =>
        Volume.FreeBytes(path) < 3 * new DirectoryInfo(path).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);

    private StoppedLog? ReadLog(IEnumerable<string> parts)
    {
        string[] logs = [.. parts
            .SelectMany(part => dataNames.Select(name => Path.Combine(part, name)).Append(part))
            .Where(static path => Directory.Exists(path) && Directory.EnumerateFiles(path, "wal-*").Any())];
        if (logs is not [var log])
        {
            return null;
        }

        try
        {
            using var disk = new RealDisk(log);
            return StoppedLog.Read(disk);
        }
        catch (IOException)
        {
            // Damaged or in use: it is kept, and reported as such a copy.
            return null;
        }
    }

    private string[] PartsOf(string name) => [.. Directories.Select(parent => Path.Combine(parent, name)).Where(Directory.Exists).Distinct()];

    private bool IsData(string path) => Path.GetFileName(path) is var name
        && (dataNames.Contains(name) || (File.Exists(path) && LogPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))));
}
