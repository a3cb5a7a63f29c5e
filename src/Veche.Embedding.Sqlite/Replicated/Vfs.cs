using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;
using static Veche.Embedding.Sqlite.Native;

namespace Veche.Embedding.Sqlite;

/// <summary>The SQLite VFS that opens replicated databases and their journals by name. Temporary files go to the operating system's VFS.</summary>
internal static unsafe class Vfs
{
    public const string Name = "veche";
    public const string StaleName = "veche-stale";

    private static readonly Lock Registering = new();
    private static VfsTable* _system;
    private static long _lastOpened;

    public static void Register()
    {
        using Lock.Scope locked = Registering.EnterScope();
        if (_system is not null)
        {
            return;
        }

        _system = FindVfs(null);
        foreach (string name in new[] { Name, StaleName })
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
            };
            SqliteException.ThrowExceptionForRC(RegisterVfs(vfs, isDefault: 0), db: null);
        }
    }

    /// <summary>
    /// Each connection gets a path of its own. With <c>Cache=Shared</c>, connections would otherwise share one lock, and a read could join an older one
    /// without a read barrier.
    /// </summary>
    [UnmanagedCallersOnly]
    private static int FullPath(VfsTable* vfs, byte* name, int capacity, byte* path)
    {
        string unique = $"{Name}/{Interlocked.Increment(ref _lastOpened)}/{NameIn(name)}\0";
        return Encoding.UTF8.TryGetBytes(unique, new Span<byte>(path, capacity), out _) ? SQLITE_OK : SQLITE_CANTOPEN;
    }

    [UnmanagedCallersOnly]
    private static int Open(VfsTable* vfs, byte* name, OpenFile* file, int flags, int* openedFlags)
    {
        if (name is null)
        {
            return _system->Open(_system, name, file, flags, openedFlags);
        }

        *file = default;
        if ((flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_MAIN_JOURNAL)) == 0)
        {
            return SQLITE_CANTOPEN;
        }

        try
        {
            VfsFiles.Attach(file, (flags & SQLITE_OPEN_MAIN_JOURNAL) != 0
                ? new Journal(VfsFiles.DatabaseOf(DatabaseOfJournal(name)))
                : new DatabaseHandle(DatabaseRegistration.Find(NameIn(name)).Member)
                {
                    AllowsStaleReads = Marshal.PtrToStringUTF8(vfs->Name) == StaleName,
                    IsReadOnly = (flags & SQLITE_OPEN_READONLY) != 0,
                });
        }
        catch (Exception)
        {
            // The name is unknown, or the registration has logged why its member does not start.
            return SQLITE_CANTOPEN;
        }

        if (openedFlags is not null)
        {
            *openedFlags = flags;
        }

        return SQLITE_OK;
    }

    /// <summary>A journal ends when it is closed.</summary>
    [UnmanagedCallersOnly]
    private static int Delete(VfsTable* vfs, byte* name, int syncsDirectory) => SQLITE_OK;

    /// <summary>SQLite asks for journals that a crash has left. There are none: a commit is atomic.</summary>
    [UnmanagedCallersOnly]
    private static int Access(VfsTable* vfs, byte* name, int flags, int* exists)
    {
        *exists = 0;
        return SQLITE_OK;
    }

    private static string NameIn(byte* path) => Path.GetFileName(Marshal.PtrToStringUTF8((nint)path)!);
}
