// The build bans moves and deletions outside this type.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>
/// Where a server's state is. Layout 2 has it in <c>member/</c>, which etcd's runbooks copy, move, replace and delete. Layout 1 has it in the directory
/// itself, as earlier releases and kept copies do. Each name is looked up in both, so tools read a directory in the middle of a move too.
/// </summary>
/// <remarks>
/// Empty or tiny files keep an earlier release from starting without the state. During a move it reads the placeholder as a damaged identity. After the
/// move it reads the guards as data of etcd that it cannot take over.
/// </remarks>
internal sealed partial class DataFiles
{
    /// <summary>In etcd's log after a takeover. etcd ignores a file of this name.</summary>
    public const string LogGuardName = "0-veche.wal";

    public const string TakeoverMarkName = "taken-over-by-veche";

    private const string GuardName = "veche-layout-2";

    /// <summary>All but the damaged stores.</summary>
    private static readonly string[] StateNames = [IdentityName, LogName, StoreName, CompactionNotesName, AutopilotName, GenerationName, TakeoverRecordName];

    public string MemberFolder => field ??= In("member");

    /// <summary>Where a new part of the state goes. Like every path here, it does not throw for a directory that this user may not read.</summary>
    public string Home =>
        IsEmbedded || (!files.FileExists(InMember(IdentityName)) && StateNames.Select(In).Append(MarkerRecord).Any(files.Exists)) ? root : MemberFolder;

    public string EtcdSnapshots => InMember("snap");

    public string EtcdDatabase => Path.Combine(EtcdSnapshots, "db");

    public string EtcdLog => InMember("wal");

    /// <summary>A folder beside the database that was taken over, and then its place.</summary>
    public string TakeoverMark => Path.Combine(EtcdSnapshots, TakeoverMarkName);

    /// <summary>Inside the mark of a takeover, it also keeps that in a copy without empty folders.</summary>
    public string Guard => Path.Combine(files.DirectoryExists(TakeoverMark) ? TakeoverMark : EtcdSnapshots, GuardName);

    /// <summary>In layout 1, shows that <see cref="Marker"/> was written.</summary>
    public string MarkerRecord => In("member-is-marked");

    /// <summary>The parts of the state that are in layout 1.</summary>
    public string[] StateOutside => [.. NamesIn(root).Select(In)];

    /// <summary>A part of the state exists in both layouts.</summary>
    public bool HasTwoStates => NamesIn(root).Intersect(NamesIn(MemberFolder)).Any();

    /// <summary><c>member/</c> is a copy from a directory in layout 1.</summary>
    public bool HasOnlyMarker => files.FileExists(Marker) && !files.FileExists(MarkerRecord) && !files.FileExists(EtcdDatabase)
        && !HasStateIn(root) && !(HasPlaceholder && HasStateIn(MemberFolder));

    /// <summary><c>member/</c> was deleted from a directory in layout 1.</summary>
    public bool HasLostMarker => files.FileExists(MarkerRecord) && !files.FileExists(Marker) && !HasStateIn(MemberFolder) && HasOwnMember;

    private string Marker => InMember("veche-data-is-beside-this-folder");

    /// <summary>Makes a folder of etcd's database, so that copying it fails, and so does etcd.</summary>
    private string DatabaseGuard => Path.Combine(EtcdDatabase, "is-no-backup");

    private string LogGuard => Path.Combine(EtcdLog, LogGuardName);

    /// <summary>Beside data that has no other identity, an empty one is damage.</summary>
    private bool HasPlaceholder => files.Read(In(IdentityName)) is []
        && (files.FileExists(InMember(IdentityName)) || (!files.Exists(In(StoreName)) && ListIfExists(In(LogName)).Count == 0));

    /// <summary>Changes to layout 2.</summary>
    public void MoveIntoMember()
    {
        string[] names = NamesToMove();
        if (names.Length > 0)
        {
            files.CreateDirectory(MemberFolder);
            if (names.Contains(IdentityName))
            {
                files.Move(In(IdentityName), InMember(IdentityName));
            }

            WritePlaceholder();
            foreach (string name in names.Except([IdentityName]))
            {
                files.Move(In(name), InMember(name));
            }
        }

        WriteGuards();
        DeleteIfExists(Marker);
        DeleteIfExists(MarkerRecord);
        DeleteIfExists(In(IdentityName + ".tmp"));
        DeletePlaceholder();
    }

    /// <summary>For a state that cannot move. Marks <c>member/</c>, so that a copy of it does not pass for a backup.</summary>
    public void KeepLayout1()
    {
        WriteGuards();
        if (!HasStateIn(MemberFolder) && !files.FileExists(EtcdDatabase))
        {
            // In the other order, a crash in between would look like a deleted or a copied member/.
            Array.ForEach(HasOwnMember ? [Marker, MarkerRecord] : new[] { MarkerRecord, Marker }, path => WriteIfMissing(path, []));
        }
    }

    /// <summary>The caller has found that it holds nothing.</summary>
    public void DeleteBlankEtcdDatabase() => DeleteDurably(files, EtcdDatabase);

    public void WriteGuards()
    {
        if (Home == MemberFolder && HasOwnMember)
        {
            WriteIfMissing(Guard, []);
            if (files.DirectoryExists(TakeoverMark) && !files.FileExists(EtcdDatabase))
            {
                byte[] note = [.. "Veche has taken this member over. etcd's files lack all later writes. Back up with `veche snapshot save`.\n"u8];
                WriteIfMissing(LogGuard, note);
                WriteIfMissing(DatabaseGuard, note);
            }
        }
    }

    /// <summary>
    /// Moves the files that were taken over out of the way of backup scripts and of etcd, since they lack all later writes. Each stays on its volume. The
    /// database goes last: while it is there, the next start goes on with this.
    /// </summary>
    public void PutEtcdFilesAside(IEnumerable<string> logFiles)
    {
        foreach (string path in logFiles.Append(EtcdDatabase))
        {
            string folder = Path.Combine(Path.GetDirectoryName(path)!, TakeoverMarkName), aside = Path.Combine(folder, NameOf(path) + ".before-takeover");
            files.CreateDirectory(folder);
            DeleteIfExists(aside);
            files.Move(path, aside);
        }
    }

    private string InMember(string name) => Path.Combine(MemberFolder, name);

    private string Find(string name) => IsEmbedded ? In(name)
        : files.Exists(InMember(name)) ? InMember(name)
        : files.Exists(In(name)) ? In(name)
        : Path.Combine(Home, name);

    private bool HasStateIn(string folder) => NamesIn(folder).Any();

    private IEnumerable<string> NamesIn(string folder) => StateNames
        .Where(name => files.Exists(Path.Combine(folder, name)) && !(folder == root && IsStandIn(name)))
        .Concat(DamagedStoresIn(folder).Select(NameOf));

    private IEnumerable<string> DamagedStoresIn(string folder) => ListIfExists(folder, DamagedStoreName).Where(files.DirectoryExists);

    /// <summary>The placeholder, or the empty <c>log</c> that restores of earlier releases put beside it.</summary>
    private bool IsStandIn(string name) => name switch
    {
        IdentityName => HasPlaceholder,
        LogName => files.DirectoryExists(In(name)) && files.List(In(name)).Count == 0 && (HasPlaceholder || files.Exists(InMember(name))),
        _ => false,
    };

    private string[] NamesToMove()
    {
        string[] names = [.. NamesIn(root)];
        if (names.Length > 0 && HasLog)
        {
            // Throws while a member runs here.
            files.UseDisk(Log, static _ => true);
        }

        return names;
    }

    private void WritePlaceholder()
    {
        if (files.FileExists(InMember(IdentityName)))
        {
            WriteIfMissing(In(IdentityName), []);
        }
    }

    /// <summary>The placeholder stays while a move is unfinished.</summary>
    private void DeletePlaceholder()
    {
        if (IsStandIn(LogName))
        {
            DeleteIfEmpty(In(LogName));
        }

        bool isMoving = files.FileExists(InMember(IdentityName)) && (HasStateIn(root) || files.FileExists(Marker));
        if (HasPlaceholder && !isMoving)
        {
            WriteGuards();
            DeleteDurably(files, In(IdentityName));
        }
    }

    private void WriteIfMissing(string path, byte[] content)
    {
        if (!files.FileExists(path))
        {
            files.CreateDirectory(Path.GetDirectoryName(path)!);
            files.Write(path, content);
        }
    }

    /// <summary>With what an interrupted write of it has left.</summary>
    private void DeleteIfExists(string path)
    {
        foreach (string found in new[] { path + ".tmp", path }.Where(files.FileExists))
        {
            DeleteDurably(files, found);
        }
    }

    private void DeleteIfEmpty(string folder)
    {
        if (files.DirectoryExists(folder) && files.List(folder).Count == 0)
        {
            DeleteDurably(files, folder);
        }
    }
}
