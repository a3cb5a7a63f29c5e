// It puts back files that RocksDB has deleted.
#pragma warning disable RS0030

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// When the sync of the MANIFEST fails, RocksDB deletes the tables that it was ingesting, although the record that names them may have reached the disk. The
/// next start would miss them, and take the store for damaged. This gives them their names again, so that the store opens with the record and without it.
/// RocksDB deletes them by itself once it knows that no MANIFEST names them.
/// </summary>
/// <param name="directory">The database's directory.</param>
/// <param name="files">The files that are being ingested, in order. RocksDB links them to table names with ascending numbers.</param>
internal sealed class IngestionRollback(string directory, List<string> files)
{
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly List<(string Path, long Bytes)> _tables = [];
    private Exception? _failure;

    /// <summary>Notes the tables that exist between the failure and RocksDB's deletion. Does nothing on another thread than the one that ingests.</summary>
    public void NoteTables()
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            return;
        }

        try
        {
            // A compaction may delete one of its inputs meanwhile.
            _tables.AddRange(new DirectoryInfo(directory).GetFiles("*.sst")
                .Where(static table => table.Exists)
                .OrderByDescending(static table => table.Name.Length)
                .ThenByDescending(static table => table.Name, StringComparer.Ordinal)
                .Select(static table => (table.FullName, table.Length)));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The caller is native code.
            _failure = exception;
        }
    }

    /// <summary>After a failed ingestion, renames each file to the table name that it had.</summary>
    /// <exception cref="IOException">The directory cannot be read or changed.</exception>
    public void RestoreTables()
    {
        if (_failure is not null)
        {
            throw new IOException($"writing the store failed, and its directory cannot be read: {_failure.Message}", _failure);
        }

        // From the newest table down: the inputs of a compaction, which may be gone too, are older than these.
        foreach (string file in Enumerable.Reverse(files))
        {
            if (_tables.Find(table => !File.Exists(table.Path) && table.Bytes == new FileInfo(file).Length).Path is { } name)
            {
                File.Move(file, name);
            }
        }
    }
}
