using System.Runtime.InteropServices;

namespace Veche.Embedding.Sqlite;

/// <summary>The parts of SQLite's C interface that SQLitePCLRaw does not offer, from the library that Microsoft.Data.Sqlite bundles.</summary>
internal static unsafe partial class Native
{
    private const string Library = "e_sqlite3";

    /// <summary>The running statement that writes to any database of the connection; 0 for none.</summary>
    public static nint WritingStatementOf(nint connection)
    {
        nint statement = NextStatement(connection, 0);
        while (statement != 0 && (IsBusy(statement) == 0 || IsReadOnly(statement) != 0))
        {
            statement = NextStatement(connection, statement);
        }

        return statement;
    }

    /// <summary>False when the statement may write only to a temporary or an attached database.</summary>
    public static bool SurelyWritesMain(nint connection, nint statement) =>
        MemoryMarshal.CreateReadOnlySpanFromNullTerminated(SqlOf(statement)).StartsWith("BEGIN "u8)
        || (IsDatabaseReadOnly(connection, "temp") < 0 && DatabaseName(connection, 2) is null);

    [LibraryImport(Library, EntryPoint = "sqlite3_vfs_find")]
    public static partial VfsTable* FindVfs(byte* name);

    [LibraryImport(Library, EntryPoint = "sqlite3_vfs_register")]
    public static partial int RegisterVfs(VfsTable* vfs, int isDefault);

    [LibraryImport(Library, EntryPoint = "sqlite3_database_file_object")]
    public static partial OpenFile* DatabaseOfJournal(byte* journalName);

    [LibraryImport(Library, EntryPoint = "sqlite3_file_control")]
    public static partial int FileControl(SafeHandle connection, byte* schema, int operation, void* argument);

    [LibraryImport(Library, EntryPoint = "sqlite3_malloc")]
    public static partial byte* Allocate(int bytes);

    [LibraryImport(Library, EntryPoint = "sqlite3_next_stmt")]
    private static partial nint NextStatement(nint connection, nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_stmt_busy")]
    private static partial int IsBusy(nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_stmt_readonly")]
    private static partial int IsReadOnly(nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_sql")]
    private static partial byte* SqlOf(nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_db_readonly", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int IsDatabaseReadOnly(nint connection, string schema);

    [LibraryImport(Library, EntryPoint = "sqlite3_db_name")]
    private static partial byte* DatabaseName(nint connection, int number);

    /// <summary><c>sqlite3_vfs</c>, version 2.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct VfsTable
    {
        public int Version, FileBytes, MaxPathBytes;
        public nint Next, Name, Data;
        public delegate* unmanaged<VfsTable*, byte*, OpenFile*, int, int*, int> Open;
        public delegate* unmanaged<VfsTable*, byte*, int, int> Delete;
        public delegate* unmanaged<VfsTable*, byte*, int, int*, int> Access;
        public delegate* unmanaged<VfsTable*, byte*, int, byte*, int> FullPath;
        public nint OpenLibrary, LibraryError, FindSymbol, CloseLibrary, Randomness, Sleep, CurrentTime, LastError, CurrentTimeInt64;
    }

    /// <summary><c>sqlite3_io_methods</c>, version 1. Without shared memory, SQLite does not enter WAL mode.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct FileTable
    {
        public int Version;
        public delegate* unmanaged<OpenFile*, int> Close;
        public delegate* unmanaged<OpenFile*, byte*, int, long, int> Read, Write;
        public delegate* unmanaged<OpenFile*, long, int> Truncate;
        public delegate* unmanaged<OpenFile*, int, int> Sync;
        public delegate* unmanaged<OpenFile*, long*, int> Size;
        public delegate* unmanaged<OpenFile*, int, int> Lock, Unlock;
        public delegate* unmanaged<OpenFile*, int*, int> IsReserved;
        public delegate* unmanaged<OpenFile*, int, nint*, int> Control;
        public delegate* unmanaged<OpenFile*, int> SectorBytes, Characteristics;
    }

    /// <summary><c>sqlite3_file</c>, and what this VFS keeps behind it.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct OpenFile
    {
        public FileTable* Methods;
        public nint Handle;
        public nint* Connection;
    }
}
