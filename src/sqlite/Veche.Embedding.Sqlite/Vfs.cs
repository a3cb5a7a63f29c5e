using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;
using static Veche.Embedding.Sqlite.Native;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// SQLite's default VFS in this process. It opens a registered path as the replicated database, and passes all other files to the operating system's VFS.
/// A connection that names <see cref="Name"/> or <see cref="StaleName"/> must have a registered path.
/// </summary>
internal static unsafe partial class Vfs
{
    public const string Name = "veche";
    public const string StaleName = "veche-stale";

    private const string DefaultName = "veche-default";

    private static readonly Lock Registering = new();
    private static VfsTable* _system;
    private static long _lastOpened;

    /// <summary>The path of a connection to a replicated database begins like this. Those of other files are absolute.</summary>
    [GeneratedRegex("^veche/[0-9]+/")]
    private static partial Regex OwnPrefix { get; }

    public static void Register()
    {
        using Lock.Scope locked = Registering.EnterScope();
        if (_system is not null)
        {
            return;
        }

        CheckedProvider.Install();
        _system = FindVfs(null);
        foreach (string name in new[] { Name, StaleName, DefaultName })
        {
            var vfs = (VfsTable*)NativeMemory.Alloc((nuint)sizeof(VfsTable));
            *vfs = *_system with
            {
                Version = 2,
                FileBytes = Math.Max(_system->FileBytes, sizeof(OpenFile)),
                Name = Marshal.StringToCoTaskMemUTF8(name),
                Open = &Open,
                Delete = &Delete,
                Access = &Access,
                FullPath = &FullPath,
                Sleep = &Sleep,
            };
            SqliteException.ThrowExceptionForRC(RegisterVfs(vfs, isDefault: name == DefaultName ? 1 : 0), db: null);
        }
    }

    public static string WithoutPrefix(string path) => OwnPrefix.Replace(path, string.Empty);

    /// <summary>A data source for the local file at a path, even if that path is registered.</summary>
    public static string LocalFileAt(string path) => $"file:{Uri.EscapeDataString(Path.GetFullPath(path))}?vfs={Marshal.PtrToStringUTF8(_system->Name)}";

    /// <summary>The absolute path without symbolic links, as SQLite makes it; null when it cannot.</summary>
    public static string? Resolve(string path)
    {
        byte* resolved = stackalloc byte[_system->MaxPathBytes + 1];
        fixed (byte* name = Encoding.UTF8.GetBytes($"{path}\0"))
        {
            return (_system->FullPath(_system, name, _system->MaxPathBytes + 1, resolved) & 0xFF) == SQLITE_OK ? TextOf(resolved) : null;
        }
    }

    /// <summary>
    /// Each connection to a replicated database gets a path of its own. With <c>Cache=Shared</c>, connections would otherwise share one lock, and a read
    /// could join an older one without a read barrier.
    /// </summary>
    [UnmanagedCallersOnly]
    private static int FullPath(VfsTable* vfs, byte* name, int capacity, byte* path)
    {
        string asked = TextOf(name);
        bool namesVfs = Marshal.PtrToStringUTF8(vfs->Name) != DefaultName;
        if (DatabaseRegistration.PathOf(WithoutPrefix(asked), namesVfs || IsOwn(name)) is { } registered)
        {
            string unique = $"{Name}/{Interlocked.Increment(ref _lastOpened)}/{registered}\0";
            return Encoding.UTF8.TryGetBytes(unique, new Span<byte>(path, capacity), out _) ? SQLITE_OK : SQLITE_CANTOPEN;
        }

        if (asked.Contains($"vfs={Name}", StringComparison.Ordinal))
        {
            return Refuse($"This driver takes '{asked}' for the name of a local file. Give it the plain path that AddReplicatedSqlite has.");
        }

        return NativeCall.Current.IsOpening && namesVfs
            ? Refuse($"No replicated database is called '{asked}'. Use the path that AddReplicatedSqlite has as the Data Source.")
            : _system->FullPath(_system, name, capacity, path);
    }

    [UnmanagedCallersOnly]
    private static int Open(VfsTable* vfs, byte* name, OpenFile* file, int flags, int* openedFlags)
    {
        if (!IsOwn(name))
        {
            int result = _system->Open(_system, name, file, flags, openedFlags);
            if (result == SQLITE_OK && name is not null && (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) != 0)
            {
                LocalFiles.Guard(file);
            }

            return result;
        }

        *file = default;
        try
        {
            CheckedProvider.ReinstallIfReplaced();
            VfsFiles.Attach(file, flags switch
            {
                _ when (flags & SQLITE_OPEN_MAIN_JOURNAL) != 0 => new Journal(VfsFiles.DatabaseOf(DatabaseOfJournal(name))),

                // A transaction that has locked an attached file too makes one, although it cannot write to that file.
                _ when (flags & SQLITE_OPEN_MASTER_JOURNAL) != 0 && NativeCall.Current.Database is { } database => new Journal(database),
                _ => new DatabaseHandle(DatabaseRegistration.Open(WithoutPrefix(TextOf(name))))
                {
                    AllowsStaleReads = Marshal.PtrToStringUTF8(vfs->Name) == StaleName,
                    IsReadOnly = (flags & SQLITE_OPEN_READONLY) != 0,
                },
            });
        }
        catch (Exception exception)
        {
            NativeCall.Current.Note(exception);
            return SQLITE_CANTOPEN;
        }

        if (openedFlags is not null)
        {
            *openedFlags = flags;
        }

        return SQLITE_OK;
    }

    /// <summary>The journal of a replicated database ends when it is closed.</summary>
    [UnmanagedCallersOnly]
    private static int Delete(VfsTable* vfs, byte* name, int syncsDirectory) => IsOwn(name) ? SQLITE_OK : _system->Delete(_system, name, syncsDirectory);

    /// <summary>SQLite asks for journals that a crash has left. A replicated database has none: a commit is atomic.</summary>
    [UnmanagedCallersOnly]
    private static int Access(VfsTable* vfs, byte* name, int flags, int* exists)
    {
        *exists = 0;
        return IsOwn(name) ? SQLITE_OK : _system->Access(_system, name, flags, exists);
    }

    /// <summary>The busy handler's pause is spent in the queue for the turn, by the next attempt.</summary>
    [UnmanagedCallersOnly]
    private static int Sleep(VfsTable* vfs, int microseconds)
    {
        if (NativeCall.Current is not { BusyPause: not null } call)
        {
            return _system->Sleep(_system, microseconds);
        }

        call.BusyPause = TimeSpan.FromMicroseconds(microseconds);
        return microseconds;
    }

    private static int Refuse(string message)
    {
        NativeCall.Current.Note(new SqliteException(message, SQLITE_CANTOPEN));
        return SQLITE_CANTOPEN;
    }

    private static bool IsOwn(byte* path) => MemoryMarshal.CreateReadOnlySpanFromNullTerminated(path).StartsWith("veche/"u8);

    private static string TextOf(byte* path) => Marshal.PtrToStringUTF8((nint)path)!;
}
