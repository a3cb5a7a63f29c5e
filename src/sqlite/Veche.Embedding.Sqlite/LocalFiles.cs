using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using static SQLitePCL.raw;
using static Veche.Embedding.Sqlite.Native;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Keeps a transaction that writes to a replicated database from also writing to an attached file. The two could not commit as one, and the file's part would
/// stay when the rest fails. Only a write tells: <c>BEGIN IMMEDIATE</c> also locks the files that it then only reads.
/// </summary>
internal static unsafe class LocalFiles
{
    /// <summary>For each method table of the operating system's VFS, a copy with <see cref="Write"/>.</summary>
    private static readonly ConcurrentDictionary<nint, nint> Tables = [];

    /// <param name="file">A database or its WAL, which the operating system's VFS has opened.</param>
    public static void Guard(OpenFile* file) => file->Methods = (FileTable*)Tables.GetOrAdd((nint)file->Methods, static system =>
    {
        // Versions 2 and 3 of sqlite3_io_methods add four and two functions.
        int bytes = sizeof(FileTable) + (sizeof(nint) * ((FileTable*)system)->Version switch { 1 => 0, 2 => 4, _ => 6 });

        // The system's table is kept just before the copy.
        nint* block = (nint*)NativeMemory.Alloc((nuint)(sizeof(nint) + bytes));
        block[0] = system;
        var copy = (FileTable*)(block + 1);
        NativeMemory.Copy((void*)system, copy, (nuint)bytes);
        copy->Version = Math.Min(copy->Version, 3);
        copy->Write = &Write;
        return (nint)copy;
    });

    [UnmanagedCallersOnly]
    private static int Write(OpenFile* file, byte* source, int length, long offset)
    {
        if (NativeCall.Current.Database is not { HasWriteLock: true } database)
        {
            return ((FileTable**)file->Methods)[-1]->Write(file, source, length, offset);
        }

        database.Fail(new NotSupportedException(
            "it has the write turn of the replicated database, and writes to an attached file. Change that file in a deferred transaction of its own"));
        return SQLITE_IOERR_WRITE;
    }
}
