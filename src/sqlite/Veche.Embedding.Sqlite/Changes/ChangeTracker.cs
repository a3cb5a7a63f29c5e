using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Veche.Pages;

namespace Veche.Embedding.Sqlite.Changes;

/// <summary>
/// Compares each version of the database that it sees with the one before, on a thread of its own, and tells the watches. The thread that applies only wakes
/// it,
/// so commits never wait. Nothing runs before the first watch. Thread-safe.
/// </summary>
internal sealed class ChangeTracker(DatabaseMember member) : IDisposable
{
    private const int MaxWatches = 1024;

    /// <summary>It looks this often without commits too, so that its pinned version keeps no erased page.</summary>
    private const int IdleMs = 1000;

    /// <summary>On a test server the database is a local file, whose commits no member sees.</summary>
    private const int UnderTestMs = 100;

    private readonly ConcurrentDictionary<string, TableWatch> _watches = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lock _adding = new();
    private readonly AutoResetEvent _wake = new(initialState: false);
    private readonly TableDiff _diff = new(member);
    private volatile Thread? _thread;
    private bool _isReplaced;
    private string? _trouble;

    /// <summary>Every commit that this member applies from now on reaches the watch.</summary>
    public TableWatch Watch(IEnumerable<string> tables)
    {
        ArgumentNullException.ThrowIfNull(tables);
        string[] names = [.. tables.Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.OrdinalIgnoreCase)];
        string key = names.Length > 0 && !Array.Exists(names, string.IsNullOrEmpty)
            ? string.Join('\0', names)
            : throw new ArgumentException("Name at least one table, as the schema has it.", nameof(tables));
        return _watches.TryGetValue(key, out TableWatch? known) ? known : Add(key, names);
    }

    /// <summary>Called by the thread that applies.</summary>
    public void Applied()
    {
        if (_thread is not null)
        {
            _wake.Set();
        }
    }

    /// <summary>A snapshot has taken the state's place.</summary>
    public void Replaced()
    {
        Volatile.Write(ref _isReplaced, _thread is not null);
        Applied();
    }

    /// <summary>Called after the host has stopped.</summary>
    public void Dispose()
    {
        _wake.Set();
        _thread?.Join();
    }

    private TableWatch Add(string key, string[] names)
    {
        using Lock.Scope locked = _adding.EnterScope();
        if (_watches.Count >= MaxWatches && !_watches.ContainsKey(key))
        {
            throw new InvalidOperationException($"{MaxWatches} different sets of tables are watched already. Watch fewer, larger sets.");
        }

        if (_thread is null)
        {
            PinnedState first = member.Store.Pin();
            _thread = new Thread(() => Run(first)) { Name = "veche-changes", IsBackground = true };
            _thread.UnsafeStart();
        }

        // A commit before the watch is listed needs no notice: the caller has yet to read.
        TableWatch watch = _watches.GetOrAdd(key, new TableWatch([.. names], member.Store.State.Version, member.Log));
        _wake.Set();
        return watch;
    }

    private void Run(PinnedState seen)
    {
        for (; member.End is null; _wake.WaitOne(member.IsUnderTest ? UnderTestMs : IdleMs))
        {
            // While the state is being repaired, a listener could not read it.
            if (member.Obstacle is null)
            {
                using PinnedState before = seen;
                bool isReplaced = Interlocked.Exchange(ref _isReplaced, false) || member.IsUnderTest;
                seen = member.Store.Pin();
                Notify(before.State, seen.State, isReplaced);
            }
        }

        // What is cached would stay for ever.
        seen.Dispose();
        _watches.Values.ToList().ForEach(static watch => watch.Notify(changed: null));
    }

    private void Notify(PageState before, PageState after, bool isReplaced)
    {
        ICollection<TableWatch> watches = _watches.Values;
        HashSet<string>? changed = isReplaced ? null : TryCompare(before, after, watches.SelectMany(static watch => watch.Tables));
        if (changed is null)
        {
            _diff.Forget();
        }

        foreach (TableWatch watch in watches.Where(watch => isReplaced || (after.Version != before.Version && after.Version != watch.Since)))
        {
            watch.Notify(changed);
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "Whatever is wrong with the file, the listeners are told that anything may have changed.")]
    private HashSet<string>? TryCompare(PageState before, PageState after, IEnumerable<string> tables)
    {
        try
        {
            return _diff.Between(before, after, tables);
        }
        catch (Exception exception)
        {
            if (_trouble != exception.Message && member.End is null)
            {
                member.Log.ChangesNotTold(_trouble = exception.Message);
            }

            return null;
        }
    }
}
