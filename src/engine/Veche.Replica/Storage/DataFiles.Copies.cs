using Veche.Raft;

// The build bans moves and deletions outside this type.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>The data of ids that a process has given up. With <c>--wal-dir</c>, a copy has a part on each volume.</summary>
internal sealed partial class DataFiles
{
    private const string CopyPrefix = "removed-";

    /// <summary>A copy has this suffix while it is being made.</summary>
    private const string PartSuffix = ".part";

    /// <summary>A copy has this suffix from the proof until it is gone, since what is left of it would prove nothing.</summary>
    private const string DeletedSuffix = ".deleted";

    /// <summary>The parts of all copies. Changes and locks nothing, so the member may be running.</summary>
    public IEnumerable<string> Copies => Volumes.SelectMany(parent => files.Directories(parent, CopyPrefix)).Where(IsCopy);

    private IEnumerable<string> Volumes => new[] { root, walDirectory }.OfType<string>().Where(files.DirectoryExists);

    /// <summary>Makes a copy of a stopped member's data by moving it, and returns its parts. It never replaces an earlier copy.</summary>
    public string[] PutAside(MemberId member)
    {
        // Without the identity that it stands for, the placeholder of an unfinished move would be read as a damaged one.
        if (!IsEmbedded && HasPlaceholder)
        {
            DeleteDurably(files, In(IdentityName));
        }

        string name = $"{CopyPrefix}{member}";
        foreach (string parent in Volumes)
        {
            string part = Path.Combine(parent, name + PartSuffix);
            IEnumerable<string> logFiles = files.List(parent).Where(path => files.FileExists(path) && IsLogFile(NameOf(path)));
            foreach (string path in (parent == root ? MemberPaths : []).Where(files.Exists).Concat(logFiles))
            {
                files.CreateDirectory(part);
                files.Move(path, Path.Combine(part, NameOf(path)));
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
            files.Move(part, Path.Combine(Path.GetDirectoryName(part)!, free));
        }

        return PartsOf(free);
    }

    /// <summary>Null unless the copy has exactly one log.</summary>
    public string? LogOfCopy(string copy) =>
        PartsOf(NameOf(copy)).SelectMany(static part => new[] { Path.Combine(part, LogName), part }).Where(HasSegments).ToList() is [var log] ? log : null;

    /// <summary>The caller has proof that the cluster has all of it.</summary>
    public void DeleteCopy(string copy)
    {
        foreach (string part in PartsOf(NameOf(copy)))
        {
            files.Move(part, part + DeletedSuffix);
            DeleteDurably(files, part + DeletedSuffix);
        }
    }

    /// <summary>Completes each <see cref="DeleteCopy"/> that was interrupted.</summary>
    public void FinishDeletions()
    {
        foreach (string path in Volumes.SelectMany(parent => files.Directories(parent, CopyPrefix)))
        {
            if (path.EndsWith(DeletedSuffix, StringComparison.Ordinal) && IsCopy(path[..^DeletedSuffix.Length]))
            {
                DeleteDurably(files, path);
            }
        }
    }

    private static bool IsCopy(string path) => NameOf(path)[CopyPrefix.Length..] is [_, ..] id && id.All(static c => char.IsAsciiHexDigit(c) || c == '-');

    private string[] PartsOf(string name) => [.. Volumes.Select(parent => Path.Combine(parent, name)).Where(files.DirectoryExists).Distinct()];
}
