using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>What the statement that begins a transaction does to the replicated database.</summary>
internal enum Intent
{
    Read,
    Write,
    ReadOrWrite,
}

/// <summary>The database file of one connection: turns SQLite's locks into read barriers, turns and commits. Used by one thread at a time.</summary>
internal sealed partial class DatabaseHandle(DatabaseMember member) : IVfsFile
{
    // Offsets in the database header (sqlite.org/fileformat.html, section 1.3).
    private const int FormatVersionsOffset = 18;
    private const int ChangeCounterOffset = 24;
    private const int SchemaCookieOffset = 40;

    /// <summary>Set while SQLite has a lock.</summary>
    private FileView? _view;

    /// <summary>Admitted, and neither committed nor left.</summary>
    private Ticket? _ticket;

    /// <summary>What SQLite's page cache holds; null when unknown.</summary>
    private FileVersion? _cached;
    private bool _changesSchema;
    private SqliteException? _lastError;

    public DatabaseMember Member => member;

    public DatabaseHandle Database => this;

    public bool AllowsStaleReads { get; init; }

    public bool IsReadOnly { get; init; }

    public long Length
    {
        get => View.Length;
        set => WritableView.Length = value;
    }

    private bool IsWriting => _view is not null && _view == _ticket?.View;

    private FileView View => _view ?? throw Unlocked();

    private FileView WritableView => IsWriting ? _view! : throw Unlocked();

    public void Begin(Intent intent)
    {
        SettleCommit();
        if (intent == Intent.Read && _batch is null)
        {
            if (!AllowsStaleReads && !_hasPassedBarrier)
            {
                member.ReadBarrier();
            }

            _view = member.OpenView();
            return;
        }

        Reserve();
        if (intent == Intent.ReadOrWrite && _batch is null)
        {
            ConfirmView();
        }

        _view = _ticket!.View;
    }

    public void BeginWrite()
    {
        _batch?.IsIncomplete = true;
        if (IsWriting)
        {
            return;
        }

        SettleCommit();
        Reserve();
        if (_ticket!.View!.Version != View.Version)
        {
            Release();
            throw TransactionFailedException.Because(
                "another transaction has committed since this connection's open read began. Finish the read first, or begin a transaction before it");
        }

        using FileView older = View;
        _view = _ticket.View;
    }

    public int Read(long offset, Span<byte> destination)
    {
        if (_view is null && offset == 0)
        {
            // When it opens a file, SQLite looks for the page size without a lock. It corrects its guess at the first read.
            destination.Clear();
            return 0;
        }

        if (offset == ChangeCounterOffset && _cached != View.Version)
        {
            // SQLite keeps its cache while these bytes are unchanged, but a commit that failed has the counter of the one that took its place.
            destination.Fill(0xEE);
            _cached = View.Version;
            return destination.Length;
        }

        return View.Read(offset, destination);
    }

    public void Write(long offset, ReadOnlySpan<byte> source)
    {
        if (offset == 0)
        {
            Span<byte> cookie = stackalloc byte[sizeof(int)];
            View.Read(SchemaCookieOffset, cookie);
            _changesSchema |= !source[SchemaCookieOffset..].StartsWith(cookie);
        }

        WritableView.Write(offset, source);
        if (offset == 0 && source[FormatVersionsOffset..] is [2, ..] or [_, 2, ..])
        {
            // The copy of a database in WAL mode could not be opened.
            View.Write(FormatVersionsOffset, [1, 1]);
            _cached = null;
        }
    }

    public void Commit()
    {
        if (_batch is not null)
        {
            _ticket!.ThrowIfFailed();
            _batch.IsIncomplete = false;
            return;
        }

        // SQLite knows a schema only by its cookie. A connection that had loaded an unconfirmed schema would keep it when another takes its place.
        Publish(isExclusive: WritableView.HasSpilled || _changesSchema);
    }

    public void End(bool keepsReading)
    {
        FileView? view = _view;
        Ticket? rolledBack = IsWriting && _batch is null ? _ticket : null;
        _view = keepsReading ? view : null;
        if (rolledBack is not null)
        {
            _ticket = null;
            member.Writes.Leave(rolledBack);

            // Its caller may act on what it has read. SQLite ignores errors of a rollback, so a failure cannot be reported.
            rolledBack.Ended.Wait();
            view!.DiscardWrites();
        }

        if (!keepsReading && _batch is null)
        {
            view?.Dispose();
        }
    }

    /// <summary>The cause behind a result code, which is all that SQLite passes on; null for an error that is not from here, or says its cause.</summary>
    public SqliteException? CauseOf(Exception thrown) => thrown is SqliteException bare and not (TransactionFailedException or CommitUnknownException)
        && bare.SqliteExtendedErrorCode == _lastError?.SqliteExtendedErrorCode ? _lastError : null;

    /// <summary>Returns the result code for an exception.</summary>
    public int Fail(Exception exception)
    {
        _lastError = exception switch
        {
            SqliteException known => known,
            _ when PageStore.IsNoSpace(exception) => DiskFull(),
            _ => TransactionFailedException.Because(exception.Message),
        };
        _cached = null;
        _batch?.Error ??= _lastError;
        int code = _lastError.SqliteExtendedErrorCode;
        try
        {
            member.Log.CallFailed(code, _lastError.Message);
            return code;
        }
        catch (AggregateException)
        {
            // A logger has thrown, as some do after the application's end. In SQLite's frames that would end the process.
            return code;
        }
    }

    public void Dispose()
    {
        _batch = null;
        End(keepsReading: false);
        Release();
    }

    private static NotSupportedException Unlocked() => new("a replicated database needs SQLite's normal locking. Remove nolock, immutable and locking_mode");

    private static SqliteException DiskFull() => new("The transaction had no effect: this member's disk is full. Free some space.", raw.SQLITE_FULL);

    private void Publish(bool isExclusive)
    {
        Ticket ticket = _ticket!;
        if (ticket.View!.IsChanged && !member.Host.HasRoom)
        {
            throw DiskFull();
        }

        (_ticket, _committing) = (null, ticket);
        WhileInDoubt(() => member.Writes.Commit(ticket, isExclusive));
        _cached = _cached is null ? null : ticket.View.Version;
        if (isExclusive || !_defersCommit || ticket.Ended.IsCompleted)
        {
            SettleCommit();
        }
    }

    /// <summary>No commit will prove that the view is current if the statement only reads it. So this waits until a linearizable read sees the same.</summary>
    private void ConfirmView()
    {
        try
        {
            do
            {
                _ticket!.ThrowIfFailed();
                member.ReadBarrier();
            }
            while (member.Store.State.Version != _ticket.View!.Version);
        }
        catch
        {
            Release();
            throw;
        }
    }
}
