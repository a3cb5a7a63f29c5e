using System.Buffers.Binary;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>What the statement that begins a transaction does to the replicated database.</summary>
internal enum Intent
{
    Read,
    Write,

    /// <summary>It writes, and more statements may follow before the commit.</summary>
    Transaction,
    ReadOrWrite,
}

/// <summary>The database file of one connection: turns SQLite's locks into read barriers, turns and commits. Used by one thread at a time.</summary>
internal sealed partial class DatabaseHandle(DatabaseMember member) : IVfsFile
{
    // Offsets in the database header (sqlite.org/fileformat.html, section 1.3).
    private const int FormatVersionsOffset = 18;
    private const int ChangeCounterOffset = 24;
    private const int FreePagesOffset = 36;
    private const int SchemaCookieOffset = 40;

    /// <summary>Set while SQLite has a lock.</summary>
    private FileView? _view;

    /// <summary>Admitted, and neither committed nor left.</summary>
    private Ticket? _ticket;

    /// <summary>What SQLite's page cache holds; null when unknown.</summary>
    private FileVersion? _cached;
    private bool _changesSchema;

    /// <summary>Of the transaction's changes of the header so far.</summary>
    private long _freedPages;

    /// <summary>The caller has not been told whether what it reads under its ticket is current.</summary>
    private bool _owesConfirmation;

    public DatabaseMember Member => member;

    public DatabaseHandle Database => this;

    public bool AllowsStaleReads { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary><c>PRAGMA secure_delete</c> is on.</summary>
    public bool SecuresDeletes { get; set; }

    /// <summary>SQLite has begun to write.</summary>
    public bool HasWriteLock { get; private set; }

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
        NativeCall.Current.ForgetRollback();
        if (CheckedProvider.ReinstallIfReplaced())
        {
            // This call came through the other provider, which would lose the errors that SQLite ignores.
            throw TransactionFailedException.Because("another library had replaced the provider of SQLitePCLRaw. It is restored, so try again");
        }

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

        Reserve(isInteractive: intent == Intent.Transaction);
        if (intent == Intent.ReadOrWrite && _batch is null)
        {
            ConfirmView();
        }

        _view = _ticket!.View;
    }

    public void BeginWrite()
    {
        if (IsWriting)
        {
            HasWriteLock = true;
            return;
        }

        SettleCommit();
        Reserve(isInteractive: true);
        if (_ticket!.View!.Version != View.Version)
        {
            Release();
            throw TransactionFailedException.Because(
                "another transaction has committed since this connection began to read. End the read or its deferred transaction, and begin one that is not deferred");
        }

        using FileView older = View;
        (_view, HasWriteLock) = (_ticket.View, true);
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
            Span<byte> before = stackalloc byte[SchemaCookieOffset + sizeof(int)];
            View.Read(0, before);
            _changesSchema |= !source[SchemaCookieOffset..].StartsWith(before[SchemaCookieOffset..]);
            _freedPages += BinaryPrimitives.ReadInt32BigEndian(source[FreePagesOffset..]) - BinaryPrimitives.ReadInt32BigEndian(before[FreePagesOffset..]);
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
            return;
        }

        // SQLite knows a schema only by its cookie. A connection that had loaded an unconfirmed schema would keep it when another takes its place.
        Publish(isExclusive: WritableView.HasSpilled || _changesSchema || _ticket!.OnlyInTerm is not null);
    }

    public void End(bool keepsReading)
    {
        FileView? view = _view;
        Ticket? rolledBack = IsWriting && _batch is null ? _ticket : null;
        if (HasWriteLock)
        {
            NativeCall.Current.NoteEndOfWrite(this);
        }

        (_view, HasWriteLock) = (keepsReading ? view : null, false);
        if (rolledBack is not null)
        {
            RollBack(rolledBack);
        }

        if (!keepsReading && _batch is null)
        {
            view?.Dispose();
        }
    }

    public void Dispose()
    {
        _batch = null;
        End(keepsReading: false);
        Release();
        Withdraw();
        Unregister();
    }

    private static NotSupportedException Unlocked() => new("a replicated database needs SQLite's normal locking. Remove nolock, immutable and locking_mode");

    private static SqliteException DiskFull() => new("The transaction had no effect: this member's disk is full. Free some space, or delete rows in small transactions.", raw.SQLITE_FULL);

    /// <summary>The caller may act on what it has read, so it is told when that cannot be confirmed.</summary>
    private void RollBack(Ticket ticket)
    {
        _ticket = null;
        WhileInDoubt(() =>
        {
            (_owesConfirmation ? member.Writes.RollBack : (Action<Ticket>)member.Writes.Leave)(ticket);
            ticket.Ended.Wait();
        });
        ticket.View!.DiscardWrites();
        if (_owesConfirmation && ticket.Ended.Result is { } failure)
        {
            _cached = null;
            WriteFailure outdated = failure with { Reason = $"what it has read may be outdated: {failure.Reason}" };
            NativeCall.Current.NoteRollback(TransactionFailedException.Because(outdated), this);
        }
    }

    /// <summary>A transaction passes on a nearly full disk if it takes no further page, and the copies of the pages that it changes fit the reserve.</summary>
    private bool MayUseReserve(FileView view) => member.Host.HasReserve && (view.Growth < 0 || (view.Growth == 0 && _freedPages >= 0))
        && (long)view.WrittenPages.Count() * Page.Bytes <= member.Host.Options.MinFreeDiskBytes / 4;

    private void Publish(bool isExclusive)
    {
        Ticket ticket = _ticket!;
        if (ticket.View!.IsChanged && !member.Host.HasRoom)
        {
            ticket.Effects = MayUseReserve(ticket.View) ? StepEffects.UsesReserve : throw DiskFull();
        }

        // On a plain file, VACUUM erases too. It changes the schema.
        ticket.Effects |= ticket.View.IsChanged && (SecuresDeletes || _changesSchema) ? StepEffects.Erase : StepEffects.None;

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
            _owesConfirmation = false;
        }
        catch
        {
            Release();
            throw;
        }
    }
}
