using Veche.Raft;
using Veche.Replica.Integrity;
using Veche.Replica.Recovery;

namespace Veche.Replica.Start;

/// <summary>Keeps a typed state machine's <see cref="AppliedRecord"/>, and has its code prove itself against that at the start.</summary>
internal sealed class ReplayGuard : IDisposable
{
    /// <summary>Among the types: the code has a <c>Save</c> of its own that is compared. A record without it may be of a <c>Save</c> that never was.</summary>
    private const string ComparesSave = "@save";

    /// <summary>Other members and backups read the record while it is written.</summary>
    private readonly Lock _lock = new();
    private readonly TypedStateMachine _code;
    private readonly AppliedRecord _record;
    private readonly SortedDictionary<string, string> _types;
    private readonly bool _verifies;
    private bool _hasRecordedTypes;
    private volatile bool _hasFailed;
    private volatile bool _isNewcomer;

    /// <summary>Call it before the snapshot is loaded.</summary>
    public ReplayGuard(TypedStateMachine code, OpenedMember storage, MemberSettings options)
    {
        _code = code;
        _record = new AppliedRecord(storage.Disk, storage.Incarnation.Value);
        _types = code.Types;
        Type[] involved = [code.GetType(), .. code.StateShape?.Shapes.Select(static shape => shape.Info.Type) ?? []];
        code.Build = $"{code.GetType()} {string.Join(' ', involved.Select(static type => type.Module.ModuleVersionId).Distinct())}";
        _types[CodeChanges.Build] = code.Build;
        if (code is { StateShape: null, IsDurable: false } && options.StateComparison != StateComparison.ResultsOnly)
        {
            _types[ComparesSave] = string.Empty;
        }

        Dictionary<string, string> recorded = _record.ReadTypes();
        _hasRecordedTypes = _types.SequenceEqual(recorded);
        _verifies = options.VerifiesReplay;
        code.VerifiesLoad = _verifies && !_hasRecordedTypes;
        if (_verifies && !options.StateIsLost && !_hasRecordedTypes && _types.ContainsKey(ComparesSave) && recorded.ContainsKey(ComparesSave))
        {
            code.SaveProof = new SaveProof(code, storage.Snapshots.OpenScratch, options.AwaitNextSecond);
        }

        _isNewcomer = _verifies && options.Join && recorded.Count == 0;
        if (!_verifies || options.StateIsLost || storage.Disk.Exists(StartCheck.StateDiffersFile))
        {
            _record.Forget();
        }
    }

    public TypedStateMachine Code => _code;

    /// <summary>Told why, when the disk stops taking the record.</summary>
    public Action<string>? NotRecorded { get; set; }

    /// <summary>The member has joined, and its code has yet to prove itself against another member's record.</summary>
    public bool IsNewcomer => _isNewcomer;

    public ulong? ResultAt(LogPosition position)
    {
        using Lock.Scope locked = _lock.EnterScope();
        return _record.ReadResult(position);
    }

    /// <summary>Those of the code that the stored values were written by; empty when they are not known.</summary>
    public Dictionary<string, string> ActiveTypes()
    {
        using Lock.Scope locked = _lock.EnterScope();
        return _record.ReadTypes();
    }

    /// <summary>Ends a new member's trial.</summary>
    public void Admit(Dictionary<string, string> activeTypes)
    {
        using Lock.Scope locked = _lock.EnterScope();
        _record.WriteTypes(activeTypes);
        _isNewcomer = false;
    }

    /// <summary>Applies the log as far as it was applied before. False when the state machine finds its state damaged, which is then to be replaced.</summary>
    /// <exception cref="StartRefusedException">The code reads or applies something differently.</exception>
    public bool Replay(IStateMachine stateMachine, OpenedMember storage)
    {
        if (!_verifies)
        {
            return true;
        }

        _code.VerifiesLoad = _isNewcomer ? true : null;
        try
        {
            string? change = VerifiedReplay.Run(stateMachine, storage.Log, storage.Start.CommittedIndex, _record, storage.Failures);
            return change is null ? true : throw Refusal(change);
        }
        catch (StateMachineFailedException failed)
        {
            // A command that cannot be read any more is better explained by its types. A store that has failed cannot be asked.
            string? change = _code.IsBroken ? null : CodeChanges.Find(_code, _record.ReadTypes());
            throw Refusal(change ?? $"entry {failed.At.Index} was applied before, and now throws: {failed.InnerException!.Message.TrimEnd('.')}", failed);
        }
        catch (StateDamagedException damaged)
        {
            return _code.ActiveVersion < _code.OldestCodeVersion ? throw Refusal(damaged.Message) : false;
        }
        finally
        {
            _code.SaveProof = null;
        }
    }

    /// <summary>Called by the thread that applies, before any caller gets its result.</summary>
    public void Applied(ApplyBatch batch) => Record(() =>
    {
        _record.WriteResults(_code, batch);

        // Not earlier: until then the previous build may return.
        if (!_hasRecordedTypes && !_isNewcomer && !_code.AwaitsActivation)
        {
            _record.WriteTypes(_types);
            _hasRecordedTypes = true;
        }
    });

    /// <summary>One call at a time. Null parts are those of a state that is not compared.</summary>
    public void Hashed(long index, IReadOnlyDictionary<string, ulong>? parts)
    {
        if (parts is not null)
        {
            Record(() => _record.WriteState(index, parts));
        }
    }

    public void Dispose() => _record.Dispose();

    /// <summary>An entry that throws would throw without the checks too, so turning them off is no advice then.</summary>
    private StartRefusedException Refusal(string change, Exception? cause = null) => new(
        $"{_code.GetType().Name} cannot take over this member's data: {change}. Nothing was changed, so the previous build starts again."
        + (cause is null ? $" To accept the difference, and lose what it changes, start once with {nameof(MemberSettings.VerifiesReplay)} off." : string.Empty),
        cause);

    private void Record(Action write)
    {
        try
        {
            using Lock.Scope locked = _lock.EnterScope();
            write();
            _hasFailed = false;
        }
        catch (IOException exception)
        {
            if (!_hasFailed)
            {
                NotRecorded?.Invoke(exception.Message);
            }

            _hasFailed = true;
        }
    }
}
