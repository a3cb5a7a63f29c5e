using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>The parts of SQLite's C interface that SQLitePCLRaw does not offer, from the library that Microsoft.Data.Sqlite bundles.</summary>
internal static unsafe partial class Native
{
    private const string Library = "e_sqlite3";

    /// <summary>What the running statements of a connection do to its replicated database.</summary>
    public static Intent IntentOf(nint connection)
    {
        Intent intent = Intent.Read;
        for (nint statement = NextStatement(connection, 0); statement != 0; statement = NextStatement(connection, statement))
        {
            if (IsBusy(statement) == 0 || IsReadOnly(statement) != 0)
            {
                continue;
            }

            // A blob's statement has no text. VACUUM INTO runs statements of its own, which write only to the copy.
            ReadOnlySpan<byte> sql = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(SqlOf(statement)).TrimStart(" \t\r\n"u8);
            if (BeginsWith(sql, "VACUUM"u8) && Encoding.UTF8.GetString(sql).Contains("INTO", StringComparison.OrdinalIgnoreCase))
            {
                return Intent.Read;
            }

            bool hasOtherDatabases = IsDatabaseReadOnly(connection, "temp") >= 0 || DatabaseName(connection, 2) is not null;
            intent = BeginsWith(sql, "BEGIN"u8) ? Intent.Transaction
                : hasOtherDatabases ? Intent.ReadOrWrite
                : sql.IsEmpty || IsAutocommit(connection) == 0 ? Intent.Transaction : Intent.Write;
        }

        return intent;
    }

    /// <summary>Rolls back the connection's transaction, if there are both.</summary>
    public static void EndTransaction(nint connection)
    {
        if (connection != 0 && IsAutocommit(connection) == 0)
        {
            SqliteException.ThrowExceptionForRC(Execute(connection, "ROLLBACK", 0, 0, 0), db: null);
        }
    }

    private static bool BeginsWith(ReadOnlySpan<byte> sql, ReadOnlySpan<byte> word) => sql.Length >= word.Length && Ascii.EqualsIgnoreCase(sql[..word.Length], word);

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

    [LibraryImport(Library, EntryPoint = "sqlite3_exec", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(nint connection, string sql, nint callback, nint argument, nint error);

    [LibraryImport(Library, EntryPoint = "sqlite3_next_stmt")]
    private static partial nint NextStatement(nint connection, nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_stmt_busy")]
    private static partial int IsBusy(nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_stmt_readonly")]
    private static partial int IsReadOnly(nint statement);

    [LibraryImport(Library, EntryPoint = "sqlite3_get_autocommit")]
    private static partial int IsAutocommit(nint connection);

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
        public nint OpenLibrary, LibraryError, FindSymbol, CloseLibrary, Randomness;
        public delegate* unmanaged<VfsTable*, int, int> Sleep;
        public nint CurrentTime, LastError, CurrentTimeInt64;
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
    }
}
