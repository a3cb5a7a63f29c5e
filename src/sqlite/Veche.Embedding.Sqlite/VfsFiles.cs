using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;
using static Veche.Embedding.Sqlite.Native;

namespace Veche.Embedding.Sqlite;

/// <summary>SQLite's calls on an open file of the <see cref="Vfs"/>. No exception may reach native code, so each becomes a result code.</summary>
internal static unsafe class VfsFiles
{
    private const int NoLock = 0;
    private const int SharedLock = 1;
    private const int PowersafeOverwrite = 0x1000;

    private static readonly FileTable* Methods = CreateMethods();

    /// <summary><c>SQLITE_FCNTL_*</c>.</summary>
    private enum Operation
    {
        FilePointer = 7,
        Pragma = 14,
        CommitPhaseTwo = 22,
        Connection = 30,
    }

    public static void Attach(OpenFile* file, IVfsFile target) =>
        *file = new OpenFile { Methods = Methods, Handle = GCHandle.ToIntPtr(GCHandle.Alloc(target)) };

    public static DatabaseHandle DatabaseOf(OpenFile* file) => TargetOf(file).Database;

    /// <summary>Null unless the connection is open on a replicated database.</summary>
    public static DatabaseHandle? DatabaseOf(SqliteConnection? connection)
    {
        OpenFile* file;
        return connection?.Handle is { } handle && FileControl(handle, null, (int)Operation.FilePointer, &file) == SQLITE_OK && file->Methods == Methods
            ? DatabaseOf(file)
            : null;
    }

    private static FileTable* CreateMethods()
    {
        var methods = (FileTable*)NativeMemory.Alloc((nuint)sizeof(FileTable));
        *methods = new FileTable
        {
            Version = 1,
            Close = &Close,
            Read = &Read,
            Write = &Write,
            Truncate = &Truncate,
            Sync = &Sync,
            Size = &Size,
            Lock = &Lock,
            Unlock = &Unlock,
            IsReserved = &IsReserved,
            Control = &Control,
            SectorBytes = &SectorBytes,
            Characteristics = &Characteristics,
        };
        return methods;
    }

    private static IVfsFile TargetOf(OpenFile* file) => (IVfsFile)GCHandle.FromIntPtr(file->Handle).Target!;

    private static int Guard<T>(OpenFile* file, T argument, Action<IVfsFile, T> call, bool isIgnoredBySqlite = false)
    {
        try
        {
            call(TargetOf(file), argument);
            return SQLITE_OK;
        }
        catch (Exception exception)
        {
            return DatabaseOf(file).Fail(exception, isIgnoredBySqlite);
        }
    }

    [UnmanagedCallersOnly]
    private static int Close(OpenFile* file)
    {
        int result = Guard(file, 0, static (target, _) => target.Dispose());
        GCHandle.FromIntPtr(file->Handle).Free();
        return result;
    }

    [UnmanagedCallersOnly]
    private static int Read(OpenFile* file, byte* destination, int length, long offset)
    {
        try
        {
            return TargetOf(file).Read(offset, new Span<byte>(destination, length)) == length ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
        }
        catch (Exception exception)
        {
            return DatabaseOf(file).Fail(exception);
        }
    }

    [UnmanagedCallersOnly]
    private static int Write(OpenFile* file, byte* source, int length, long offset) => Guard(
        file, (offset, Source: (nint)source, length), static (target, it) => target.Write(it.offset, new ReadOnlySpan<byte>((void*)it.Source, it.length)));

    [UnmanagedCallersOnly]
    private static int Truncate(OpenFile* file, long length) => Guard(file, length, static (target, length) => target.Length = length);

    [UnmanagedCallersOnly]
    private static int Size(OpenFile* file, long* length) => Guard(file, (nint)length, static (target, length) => *(long*)length = target.Length);

    /// <summary>The log makes a commit durable, whatever <c>PRAGMA synchronous</c> says.</summary>
    [UnmanagedCallersOnly]
    private static int Sync(OpenFile* file, int flags) => SQLITE_OK;

    /// <summary>SQLite takes a shared lock first, also for a write. The version is chosen then, so the running statement has to tell which it is.</summary>
    [UnmanagedCallersOnly]
    private static int Lock(OpenFile* file, int level)
    {
        DatabaseHandle database = DatabaseOf(file);
        int result = level > SharedLock
            ? Guard(file, 0, static (target, _) => target.Database.BeginWrite())
            : Guard(file, database.IsReadOnly ? Intent.Read : IntentOf(database.Connection), static (target, intent) => target.Database.Begin(intent));

        // After an I/O error SQLite would end the caller's transaction, and its next statement would commit alone.
        return result is SQLITE_OK or SQLITE_BUSY ? result : SQLITE_PROTOCOL;
    }

    [UnmanagedCallersOnly]
    private static int Unlock(OpenFile* file, int level) => Guard(file, level, static (target, level) => target.Database.End(keepsReading: level > NoLock));

    [UnmanagedCallersOnly]
    private static int IsReserved(OpenFile* file, int* result)
    {
        *result = 0;
        return SQLITE_OK;
    }

    [UnmanagedCallersOnly]
    private static int Control(OpenFile* file, int operation, nint* argument)
    {
        switch ((Operation)operation)
        {
            case Operation.Connection:
                DatabaseOf(file).Register(*argument);
                return SQLITE_OK;

            // The one call that comes for every commit and for no rollback. With an attached file, SQLite may ignore its result.
            case Operation.CommitPhaseTwo:
                return Guard(file, 0, static (target, _) => target.Database.Commit(), isIgnoredBySqlite: true);

            case Operation.Pragma when Is(argument[1], "locking_mode") && Is(argument[2], "exclusive"):
                argument[0] = Copy("other members write to a replicated database, so keep locking_mode = NORMAL\0"u8);
                return SQLITE_ERROR;

            case Operation.Pragma when Is(argument[1], "secure_delete") && argument[2] != 0:
                DatabaseOf(file).SecuresDeletes = !(Is(argument[2], "0") || Is(argument[2], "off") || Is(argument[2], "no") || Is(argument[2], "false"));
                return SQLITE_NOTFOUND;

            default:
                return SQLITE_NOTFOUND;
        }
    }

    [UnmanagedCallersOnly]
    private static int SectorBytes(OpenFile* file) => 512;

    [UnmanagedCallersOnly]
    private static int Characteristics(OpenFile* file) => PowersafeOverwrite;

    private static bool Is(nint text, string expected) => expected.Equals(Marshal.PtrToStringUTF8(text), StringComparison.OrdinalIgnoreCase);

    /// <summary>SQLite frees the copy.</summary>
    private static nint Copy(ReadOnlySpan<byte> text)
    {
        byte* copy = Allocate(text.Length);
        text.TryCopyTo(new Span<byte>(copy, copy is null ? 0 : text.Length));
        return (nint)copy;
    }
}
