using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Hosting;

/// <summary>Keeps a typed state machine's <see cref="AppliedRecord"/>, and has its code prove itself against that at the start.</summary>
internal sealed class ReplayGuard : IDisposable
{
    /// <summary>Among the types. Another build may read the same types differently.</summary>
    private const string Build = "@build";

    private readonly TypedStateMachine _code;
    private readonly AppliedRecord _record;
    private readonly SortedDictionary<string, string> _types;
    private readonly bool _verifies;
    private bool _hasRecordedTypes;
    private volatile bool _hasFailed;

    /// <summary>Call it before the snapshot is loaded.</summary>
    public ReplayGuard(TypedStateMachine code, OpenedStorage storage, ReplicaHostOptions options)
    {
        _code = code;
        _record = new AppliedRecord(storage.Disk, storage.Incarnation.Value);
        _types = code.Types;
        Type[] involved = [code.GetType(), .. code.StateShape?.Shapes.Select(static shape => shape.Info.Type) ?? []];
        _types[Build] = $"{code.GetType()} {string.Join(' ', involved.Select(static type => type.Module.ModuleVersionId).Distinct())}";
        _hasRecordedTypes = _types.SequenceEqual(_record.ReadTypes());
        _verifies = options.VerifiesReplay;
        code.VerifiesLoad = _verifies && !_hasRecordedTypes;
        if (!_verifies || options.StateIsLost || storage.Disk.Exists(StateAgreement.FileName))
        {
            _record.Forget();
        }
    }

    /// <summary>Applies the log as far as it was applied before. False when the state machine finds its state damaged, which is then to be replaced.</summary>
    /// <exception cref="HostStartException">The code reads or applies something differently.</exception>
    public bool Replay(IStateMachine stateMachine, OpenedStorage storage)
    {
        if (!_verifies)
        {
            return true;
        }

        _code.VerifiesLoad = null;
        try
        {
            return VerifiedReplay.Run(stateMachine, storage.Log, storage.Start.CommittedIndex, _record) is { } change ? throw Refusal(change) : true;
        }
        catch (StateMachineFailedException failed)
        {
            throw Refusal($"entry {failed.At.Index} was applied before, and now throws: {failed.InnerException!.Message.TrimEnd('.')}", failed);
        }
        catch (StateDamagedException damaged)
        {
            return _code.ActiveVersion < _code.OldestCodeVersion ? throw Refusal(damaged.Message) : false;
        }
    }

    /// <summary>Called by the thread that applies, before any caller gets its result.</summary>
    public void Applied(ApplyBatch batch, HostLog log) => Record(log, () =>
    {
        _record.WriteResults(_code, batch);

        // Not earlier: until then the previous build may return.
        if (!_hasRecordedTypes && !_code.AwaitsActivation)
        {
            _record.WriteTypes(_types);
            _hasRecordedTypes = true;
        }
    });

    /// <summary>One call at a time. Null parts are those of a state that is not compared by path.</summary>
    public void Hashed(long index, IReadOnlyDictionary<string, ulong>? parts, HostLog log)
    {
        if (parts is not null)
        {
            Record(log, () => _record.WriteState(index, parts));
        }
    }

    public void Dispose() => _record.Dispose();

    private HostStartException Refusal(string change, Exception? cause = null) => new(
        $"{_code.GetType().Name} cannot take over this member's data: {change}. Nothing was changed, so the previous build starts again. "
        + $"To accept the difference, start once with {nameof(ReplicaHostOptions.VerifiesReplay)} off.",
        cause);

    private void Record(HostLog log, Action write)
    {
        try
        {
            write();
            _hasFailed = false;
        }
        catch (IOException exception)
        {
            if (!_hasFailed)
            {
                log.ResultsNotRecorded(exception.Message);
            }

            _hasFailed = true;
        }
    }
}
