using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Integrity;
using Veche.Store.Leases;
using Veche.Store.Watching;

namespace Veche.Store;

/// <summary>Who is told what happens to the state. All of them are set before the first command is applied, or miss what came before.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>Told about every change of a key. Set before the store is used.</summary>
    public IEventSink? EventSink { get; set; }

    /// <summary>Told about every lease. Set before the store is used; gets all there are at once.</summary>
    public ILeaseObserver? LeaseObserver
    {
        get;
        set
        {
            field = value;
            value?.Reset(ExpiringLeases(), _meta.Applied.Term);
        }
    }

    /// <summary>
    /// Told, on the thread that applies, that the state has moved on: <see cref="CurrentRevision"/> and <see cref="AppliedIndex"/> say how
    /// far. Set before the store is used.
    /// </summary>
    public Action? Advanced { get; set; }

    /// <summary>
    /// Told when so much waits to be flushed that <see cref="Flush"/> should be called soon, from another thread. When nobody does, applying has to wait for it in
    /// the end. Called on the thread that applies. Default: none.
    /// </summary>
    public Action? FlushIsDue { get; set; }

    /// <summary>
    /// Told of each command that was applied: its index, the revision after it, and why it was refused, if it was. On the thread that applies.
    /// </summary>
    public Action<long, long, StoreError?>? EntryApplied { get; set; }

    internal TermRevisions TermRevisions { get; } = new();

    /// <summary>Measures how long commands take to be applied. Set before the store is used. Default: nothing is measured.</summary>
    public IApplyTimer? ApplyTimer { get; set; }

    /// <summary>Told, on the thread that applies, whenever something about the members has changed. Set before the store is used.</summary>
    public Action? MembersChanged { get; set; }

    /// <summary>Told, on the thread that applies, that <see cref="Standby"/> has changed. Set before the store is used.</summary>
    public Action? StandbyChanged { get; set; }

    /// <summary>
    /// Told, on the thread that applies, that the revisions after this one are about to be dropped, and that the new primary lacks them. They can still be read
    /// during the call. When it throws, nothing is dropped. After a crash it may be told again. Set before the store is used.
    /// </summary>
    public Action<long>? RollingBack { get; set; }

    /// <summary>Told about tokens. Set before the store is used.</summary>
    public IAuthObserver? AuthObserver { get; set; }

    /// <summary>Told, on the thread that applies, up to which revision compacted history has been removed. Set before the store is used.</summary>
    public Action<long>? Reclaimed { get; set; }

    /// <summary>
    /// Gets the state at a check, on the thread that applies, and disposes it. Set before the store is used; default null: nothing is hashed.
    /// </summary>
    public Action<StateCheck>? StateChecked { get; set; }

    /// <summary>
    /// Told what comes by in the log about a check, on the thread that applies: the check itself with its index, a report, or a quarantine that has begun or
    /// ended. Set before the store is used.
    /// </summary>
    public Action<StateHash, long>? StateHashed { get; set; }

    /// <summary>Told, on the thread that applies, that another state has taken the place of this one. Set before the store is used.</summary>
    public Action? StateReplaced { get; set; }

    /// <summary>Told, from any thread, why the files of a replaced state could not be removed. The next start tries again. Default: none.</summary>
    public Action<string>? RemovalFailed { get; set; }

    /// <summary>Told, from any thread and perhaps more than once, when what is kept turns out to be damaged. Set before the store is used.</summary>
    public Action<string>? Damaged { get; set; }
}
