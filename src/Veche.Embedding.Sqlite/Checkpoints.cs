using Microsoft.Data.Sqlite;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// The table <c>veche_checkpoint</c>. Its first row is a whole checkpoint, and each later one a part of the <see cref="ResultJournal"/>. It begins anew when
/// the parts outweigh the first row, so a commit costs in proportion to its commands. A row has a checksum, unless an earlier version wrote it.
/// Not thread-safe.
/// </summary>
internal sealed class Checkpoints(LentConnection database, DurableStateMachine code)
{
    public const string CreateTable = "CREATE TABLE IF NOT EXISTS veche_checkpoint (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL)";
    public const string InsertRow = "INSERT INTO veche_checkpoint (bytes) VALUES ($1)";

    private const int MinJournalBytes = 1 << 20;

    private LogPosition? _written;
    private Capabilities? _active;
    private long _journalBytesLeft;

    /// <summary>The active version's schema is committed, so that the next build is compared with it.</summary>
    public bool HasSchema => _written is not null && _active == code.Active;

    /// <summary>Brings the state machine to the last commit. False when the database is new.</summary>
    public bool TryResume(Action<byte[]> resume)
    {
        database.Run(CreateTable);
        AddChecksums();
        if (database.Query("SELECT bytes, checksum FROM veche_checkpoint ORDER BY id", Read) is not [var whole, .. var parts])
        {
            return false;
        }

        resume(whole);
        parts.ForEach(code.ResumePart);
        _written = code.Applied;
        _active = code.Active;
        _journalBytesLeft = Math.Max(whole.Length, MinJournalBytes) - parts.Sum(static part => (long)part.Length);
        return true;
    }

    /// <summary>Another member's database has replaced this one.</summary>
    public void Reset()
    {
        _written = null;
        AddChecksums();
    }

    /// <summary>Writes into the open transaction. False when nothing was applied since the last call.</summary>
    public bool TryWrite()
    {
        if (_written == code.Applied)
        {
            return false;
        }

        byte[] row = code.Journal!.TakePart(code.Applied);
        _journalBytesLeft -= row.Length;
        if (_written is null || _active != code.Active || _journalBytesLeft < 0)
        {
            database.Run("DELETE FROM veche_checkpoint");
            row = code.Checkpoint();
            _journalBytesLeft = Math.Max(row.Length, MinJournalBytes);
        }

        database.Run("INSERT INTO veche_checkpoint (bytes, checksum) VALUES ($1, $2)", row, ChecksumOf(row));
        _written = code.Applied;
        _active = code.Active;
        return true;
    }

    private static long ChecksumOf(byte[] bytes) => (long)StateDigest.InOrder(bytes);

    private static byte[] Read(SqliteDataReader row) => row[0] is byte[] bytes && (row.IsDBNull(1) || row.GetInt64(1) == ChecksumOf(bytes))
        ? bytes
        : throw new SqliteException("the results that are kept for retries fail their checksum", SQLitePCL.raw.SQLITE_CORRUPT);

    /// <summary>Earlier versions ignore the column, so they can still open and receive the database.</summary>
    private void AddChecksums()
    {
        if (database.Run("SELECT 1 FROM pragma_table_info('veche_checkpoint') WHERE name = 'checksum'") is null)
        {
            database.Run("ALTER TABLE veche_checkpoint ADD checksum INTEGER");
        }
    }
}
