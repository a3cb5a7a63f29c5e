using Veche.Embedding.Testing.Values;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>An entry as the reference has applied it.</summary>
/// <param name="Entry">At its index in this history.</param>
/// <param name="Item">Where it comes from.</param>
/// <param name="Command">Null unless it is a command.</param>
internal sealed record ReferenceEntry(Committed Entry, LogItem Item, object? Command)
{
    /// <summary>Counts the distinct commands of the history from 1. A retry has the number of its first attempt.</summary>
    public int Number { get; init; }

    public bool IsRetry { get; init; }

    /// <summary>The version that it activates; null for any other entry.</summary>
    public int? Activates { get; init; }

    /// <summary>The object that Apply returned.</summary>
    public object? Result { get; set; }

    /// <summary>A copy of it from that moment; null when Apply threw.</summary>
    public Value? ResultValue { get; set; }

    /// <summary>How many distinct commands have taken effect through this entry.</summary>
    public int AppliedCount { get; set; }

    public override string ToString() => $"#{Number}{(IsRetry ? " again (a retry)" : $" {ValueCopier.Fields(Command)}")}";
}

/// <summary>
/// The instance that all members are compared with. It applies the committed log one entry at a time, and never saves, loads or restarts.
/// </summary>
internal sealed class Reference(Subject subject, Instances instances, StateComparer comparer) : IDisposable
{
    private readonly Instance _original = instances.Create();
    private readonly StaticStateCheck _statics = new(subject);
    private readonly SerializationCheck _serialization = new(subject);
    private readonly List<ReferenceEntry> _entries = [];
    private readonly List<AppliedCommand> _applied = [];
    private readonly Dictionary<Request, int> _numbers = [];
    private readonly Dictionary<Request, ReferenceEntry> _firstApplied = [];
    private Instance? _upgraded;

    public IReadOnlyList<ReferenceEntry> Entries => _entries;

    /// <summary>The clients' code, which stays the old one.</summary>
    public IStateMachine Machine => _original.Machine;

    private Instance Current => _upgraded ?? _original;

    /// <summary>The command that activates all that a typed state machine has.</summary>
    public static ReadOnlyMemory<byte> ActivationOf(TypedStateMachine machine) => machine.Activation([machine.Own])!.Value.Memory.ToArray();

    /// <summary>Adds the next entry, for <see cref="ApplyLast"/>.</summary>
    public ReferenceEntry Add(LogItem item, object? command)
    {
        var position = new LogPosition(_entries.Count + 1, item.Position.Term);
        if (item.ActivatesUpgrade)
        {
            instances.UpgradedFrom = Math.Min(instances.UpgradedFrom, _entries.Count + 1);
            _upgraded ??= instances.Replay(_entries.Select(static entry => entry.Entry), instances.UpgradedFrom);
            if (_upgraded.Machine is TypedStateMachine next && CodeChanges.Find(next, ((TypedStateMachine)Machine).Types) is { } change)
            {
                throw Violation.Contract("the new code would not start", $"{next.GetType().Name} cannot take over the data: {change}.");
            }

            return AddActivation(position, item, item.Data);
        }

        // A new cluster begins with the newest rules. Here its first leader's empty entry says so.
        if (_entries.Count == 0 && subject.BeginsActivated(Machine))
        {
            return AddActivation(position, item, ActivationOf((TypedStateMachine)Machine));
        }

        bool isRetry = command is not null && !_numbers.TryAdd(item.Request!, _numbers.Count + 1);
        EntryKind kind = item.Kind == EntryKind.Command && command is null ? EntryKind.NoOp : item.Kind;
        var entry = new Committed(position, kind, kind == EntryKind.NoOp ? default : item.Data, command is not null);
        _entries.Add(new ReferenceEntry(entry, item, command) { Number = command is null ? 0 : _numbers[item.Request!], IsRetry = isRetry });
        return _entries[^1];
    }

    public void ApplyLast()
    {
        try
        {
            ReferenceEntry last = _entries[^1];
            if (_entries.Count == 1)
            {
                _serialization.Watch(Machine);
            }

            object? result = _statics.Around(Current.Machine, () => Current.Apply([last.Entry]).ResultOf(0));
            if (last.Command is not null)
            {
                last.Result = Decode(last, result);
                last.ResultValue = comparer.Fields(last.Result);
                _serialization.Check(last, Machine);
                Count(last);
            }

            last.AppliedCount = _applied.Count;
            CheckInvariants(Current, "every member");
        }
        catch (Violation violation)
        {
            violation.IsAtReference = true;
            throw;
        }
    }

    public object? Decode(ReferenceEntry entry, object? result) => Violation.Guard("decoding a result", () => subject.Decode(Machine, entry.Command!, result));

    /// <summary>A new instance in the state after so many entries.</summary>
    public Instance At(int position) => instances.Replay(_entries.Take(position).Select(static entry => entry.Entry), position);

    public void CheckInvariants(Instance instance, string who)
    {
        if (subject.Invariants.Count == 0 || instance.IsUpgraded)
        {
            return;
        }

        List<AppliedCommand> history = _applied[..(instance.Position == 0 ? 0 : _entries[instance.Position - 1].AppliedCount)];
        foreach ((string name, Func<IStateMachine, IReadOnlyList<AppliedCommand>, bool> holds) in subject.Invariants)
        {
            Exception? thrown = null;
            try
            {
                if (holds(instance.Machine, history))
                {
                    continue;
                }
            }
            catch (Exception exception)
            {
                // An assertion of the test framework.
                thrown = exception;
            }

            string verdict = thrown is null ? "It is false" : $"It threw {thrown.GetType().Name} ({thrown.Message})";
            throw new Violation(
                SimulationFailure.BrokenInvariant,
                $"the invariant \"{name}\" is broken",
                $"{verdict} at {who}. The state is {comparer.Fields(instance.Machine)}.",
                thrown);
        }
    }

    /// <summary>A caller reads its result on its own thread, while Apply goes on.</summary>
    public void CheckResultIsUnchanged(ReferenceEntry entry)
    {
        if (entry.ResultValue is { } returned && comparer.Fields(entry.Result) is var now && Difference.Between(now, returned).Any())
        {
            throw Violation.Contract(
                "a result changes after Apply has returned it",
                $"#{entry.Number} returned {returned}, which is {now} by now. Later commands change that object: return a copy.");
        }
    }

    public void Dispose()
    {
        _original.Dispose();
        _upgraded?.Dispose();
    }

    private ReferenceEntry AddActivation(LogPosition position, LogItem item, ReadOnlyMemory<byte> data)
    {
        var entry = new Committed(position, EntryKind.Command, data, WantsResult: false);
        _entries.Add(new ReferenceEntry(entry, item, Command: null) { Activates = ((TypedStateMachine)Current.Machine).CodeVersion });
        return _entries[^1];
    }

    private void Count(ReferenceEntry entry)
    {
        if (entry.Result is NotApplied)
        {
            return;
        }

        if (_firstApplied.TryAdd(entry.Item.Request!, entry))
        {
            _applied.Add(new AppliedCommand(entry.Command!, entry.Result));
        }
        else if (subject.RetriesBlindly)
        {
            CheckIdempotent(entry);
        }
        else
        {
            CheckExactlyOnce(entry, _firstApplied[entry.Item.Request!]);
        }
    }

    private void CheckExactlyOnce(ReferenceEntry entry, ReferenceEntry first)
    {
        if (entry.Result is not Duplicate duplicate || Difference.Between(comparer.Fields(duplicate.FirstResult), first.ResultValue!).Any())
        {
            throw new Violation(
                SimulationFailure.UnsafeRetry,
                "a command was not applied exactly once",
                $"{first} returned {first.ResultValue}, and then {entry.ResultValue}.");
        }
    }

    /// <summary>Other commands may have come between a command and its retry, so the test is whether one more retry, right away, changes anything.</summary>
    private void CheckIdempotent(ReferenceEntry retry)
    {
        var next = new LogPosition(retry.Entry.Position.Index + 1, retry.Entry.Position.Term);
        ReadOnlyMemory<byte> data = subject.Encode(Machine, retry.Command!, retry.Item.Request!, attempt: int.MaxValue);
        using Instance twice = At(_entries.Count), once = At(_entries.Count);
        twice.Apply([new Committed(next, EntryKind.Command, data, WantsResult: true)]);
        once.Apply([new Committed(next, EntryKind.NoOp, default, WantsResult: false)]);
        if (comparer.Compare(twice, once) is { } difference)
        {
            throw new Violation(
                SimulationFailure.UnsafeRetry,
                "a retried command is not idempotent",
                $"Every retry of #{retry.Number} changes the state again. After one more, {difference}.");
        }
    }
}
