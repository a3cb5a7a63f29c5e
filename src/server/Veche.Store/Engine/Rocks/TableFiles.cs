using System.Runtime.InteropServices;
using Veche.Replica;
using Veche.Store.Mvcc;

namespace Veche.Store.Engine.Rocks;

/// <summary>Writes to files what was gathered in memory, and makes them part of the database. Not for several threads at once.</summary>
internal sealed unsafe class TableFiles(RocksDatabase database, string directory, RocksHealth health) : IDisposable
{
    /// <summary>Less history than this goes into one file with everything else: many small files would be no better than merging them.</summary>
    private const long LeastHistoryBytes = 256 << 10;

    /// <summary>Windows' ERROR_SHARING_VIOLATION.</summary>
    private const int SharingViolation = unchecked((int)0x80070020);

    private readonly RocksOptions _options = new();
    private readonly nint _fileOptions = CreateFileOptions();
    private readonly nint _adoptOptions = CreateAdoptOptions();

    /// <summary>
    /// Writes all of them, or none. History is only ever added to at its end. In a file of its own it comes to lie where RocksDB keeps its oldest data, and need
    /// never be merged with what changes all the time.
    /// </summary>
    /// <exception cref="IOException">They could not be written.</exception>
    public void Write(SortedWrites[] runs)
    {
        database.WaitWhileStalled(health);
        Array.ForEach(runs, static run => run.Verify());
        var writes = new WritesCursor(runs);
        writes.Seek([0]);
        bool isApart = HistoryBytes(runs) >= LeastHistoryBytes;
        bool isHistoryRead = database.Warmer.TakeIsHistoryRead();
        List<string> files = [];
        try
        {
            while (writes.IsValid)
            {
                string path = Path.Combine(directory, $"gathered-{files.Count}");

                // RocksDB takes a file over by a hard link, and removes this name last. After a crash between the two, writing here would overwrite live data.
                Unlink(path);
                files.Add(path);
                bool isNeededSoon = isHistoryRead || !isApart || !IsNewHistory(writes);
                WriteFile(path, writes, isApart);
                if (isNeededSoon)
                {
                    PageCacheWarmer.Warm(path);
                }
            }

            Adopt(files);
            if (OperatingSystem.IsWindows())
            {
                files.ForEach(Discard);
            }
        }
        catch (StateFullException)
        {
            // They hold the last free bytes of the volume, which the log and a restart need.
            files.ForEach(Discard);
            throw;
        }
    }

    public void Dispose()
    {
        RocksNative.DestroyFileOptions(_fileOptions);
        RocksNative.DestroyAdoptOptions(_adoptOptions);
        _options.Dispose();
    }

    private static void Discard(string path)
    {
        try
        {
            Unlink(path);
        }
        catch (IOException exception) when (exception.HResult == SharingViolation)
        {
            // A virus scanner or backup has it open, which must not change the flush's outcome. It is removed before its name is used again.
        }
    }

    private static nint CreateFileOptions()
    {
        nint options = RocksNative.CreateFileOptions();
        RocksNative.SetFileBytesPerSync(options, RocksSizes.BytesPerSync);
        RocksNative.SetFileBufferBytes(options, (nuint)RocksSizes.BytesPerSync);
        return options;
    }

    private static nint CreateAdoptOptions()
    {
        nint options = RocksNative.CreateAdoptOptions();

        // Windows gets copies. A deleted hard link may stay there while the table is open, and the next flush must not write through it.
        RocksNative.SetMoveFiles(options, OperatingSystem.IsWindows() ? (byte)0 : (byte)1);
        return options;
    }

    private static long HistoryBytes(SortedWrites[] runs) =>
        runs.Sum(static run => run.BytesBetween([KeyLayout.History], [KeyLayout.History + 1]));

    /// <summary>New history, and not what is taken away of the old.</summary>
    private static bool IsNewHistory(WritesCursor writes) => writes.Key[0] == KeyLayout.History && !writes.IsDeleted;

    /// <summary>Writes what follows into a file, up to where new history begins or ends when that is to stand apart.</summary>
    private void WriteFile(string path, WritesCursor writes, bool isApart)
    {
        nint writer = RocksNative.CreateTableWriter(_fileOptions, _options.Handle);
        try
        {
            byte* error = null;
            RocksNative.OpenTable(writer, path, &error);
            health.ThrowIfAny("writing the store", error);
            bool isHistory = IsNewHistory(writes);
            long bytes = 0;
            do
            {
                bytes += WriteOne(writer, writes);
                writes.Next();
            }
            while (writes.IsValid
                && bytes < RocksSizes.MaxFlushedFileBytes
                && (!isApart || (isHistory ? writes.Key[0] == KeyLayout.History : !IsNewHistory(writes))));
            RocksNative.FinishTable(writer, &error);
            health.ThrowIfAny("writing the store", error);
        }
        finally
        {
            RocksNative.DestroyTableWriter(writer);
        }
    }

    /// <returns>The bytes of its key and value.</returns>
    private int WriteOne(nint writer, WritesCursor writes)
    {
        byte* error = null;
        ReadOnlySpan<byte> key = writes.Key;
        ReadOnlySpan<byte> value = writes.Value;
        fixed (byte* keyStart = key, valueStart = value)
        {
            if (writes.IsDeleted)
            {
                RocksNative.DeleteInTable(writer, keyStart, (nuint)key.Length, &error);
            }
            else
            {
                RocksNative.PutInTable(writer, keyStart, (nuint)key.Length, valueStart, (nuint)value.Length, &error);
            }
        }

        health.ThrowIfAny("writing the store", error);
        return key.Length + value.Length;
    }

    private void Adopt(List<string> files)
    {
        byte** paths = stackalloc byte*[files.Count];
        for (int i = 0; i < files.Count; i++)
        {
            paths[i] = (byte*)Marshal.StringToCoTaskMemUTF8(files[i]);
        }

        byte* error = null;
        var rollback = new IngestionRollback(directory, files);
        database.ManifestUncertain = rollback.NoteTables;
        RocksNative.AdoptTables(database.Handle, paths, (nuint)files.Count, _adoptOptions, &error);
        database.ManifestUncertain = null;
        for (int i = 0; i < files.Count; i++)
        {
            Marshal.FreeCoTaskMem((nint)paths[i]);
        }

        if (RocksError.Take(error) is { } message)
        {
            rollback.RestoreTables();
            throw health.ErrorOf("writing the store", message);
        }
    }

    /// <summary>Removes the name of a file, if it is there.</summary>
    /// <exception cref="IOException">It cannot be removed.</exception>
    private static void Unlink(string path)
    {
        try
        {
#pragma warning disable RS0030 // The engine's own file.
            File.Delete(path);
#pragma warning restore RS0030
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }
}
