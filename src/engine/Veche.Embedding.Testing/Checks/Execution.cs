using Veche.Embedding.Testing.Values;
using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>
/// The members' state machines, and the checks on each call into them. A simulated cluster drives one and leaves a <see cref="Script"/>; the shrinker
/// drives others from parts of that script.
/// </summary>
internal sealed class Execution : IDisposable
{
    /// <summary>What a violation's title calls the user's generator.</summary>
    public const string Generator = "the generator";

    public const string LoadedByOldCode = "(its snapshot, loaded by the old code)";

    private readonly Subject _subject;
    private readonly bool _regenerates;
    private readonly List<LogItem> _log = [];
    private readonly List<Step> _steps = [];
    private readonly SortedDictionary<int, Instance> _members = [];
    private readonly Dictionary<long, Snapshot> _snapshots = [];
    private readonly Dictionary<Request, object?> _regenerated = [];
    private readonly List<Instance> _helpers = [];

    public Execution(Subject subject, bool regenerates = false)
    {
        _subject = subject;
        _regenerates = regenerates;
        Instances = new Instances(subject);
        Comparer = new StateComparer(subject, Instances);
        Reference = new Reference(subject, Instances, Comparer);
    }

    public Instances Instances { get; }

    public StateComparer Comparer { get; }

    public Reference Reference { get; }

    public History History { get; } = new();

    public IReadOnlyList<LogItem> Log => _log;

    public Script Script => new([.. _log], [.. _steps]) { Regenerates = _regenerates, BeginsActivated = _subject.BeginsActivated(Reference.Machine) };

    /// <summary>The positions of the snapshots that were loaded.</summary>
    public SortedSet<int> LoadedPositions { get; } = [];

    /// <summary>The paths of the fields that were different after a reload.</summary>
    public IEnumerable<string> UnsavedFields => Losses.Select(static loss => loss.Field).Distinct();

    /// <summary>Each of those with the positions of its reloads.</summary>
    public HashSet<(string Field, int Position)> Losses { get; } = [];

    public static bool Passes(Subject subject, Script script)
    {
        using var execution = new Execution(subject, script.Regenerates);
        return execution.Run(script) is null;
    }

    /// <summary>Executes a script to its first violation, and returns that; null when it passes.</summary>
    public Violation? Run(Script script)
    {
        _log.AddRange(script.Log);
        HashSet<long> writtenLater = [.. script.Steps.Where(static step => step.Kind == StepKind.Write).Select(static step => step.Argument)];
        try
        {
            foreach (Step step in script.Steps)
            {
                Do(step);
                if (step.Kind == StepKind.Capture && !writtenLater.Contains(step.Argument))
                {
                    _snapshots[step.Argument].Write();
                }
            }

            CheckAllStates();
            return null;
        }
        catch (Violation violation)
        {
            return violation;
        }
    }

    public void Commit(LogItem item) => _log.Add(item);

    public IStateMachine MachineOf(int member) => InstanceOf(member).Machine;

    /// <summary>The command that activates the new code; null unless both versions are typed.</summary>
    public ReadOnlyMemory<byte>? ActivationOfUpgrade()
    {
        using Instance upgraded = Instances.Create(position: int.MaxValue);
        return (Reference.Machine, upgraded.Machine) is (TypedStateMachine, TypedStateMachine typed) ? Reference.ActivationOf(typed) : default(ReadOnlyMemory<byte>?);
    }

    /// <summary>Has the generator make a request's command, with a member's state to look at.</summary>
    public object? Generate(int member, Request request) => Violation.Guard(Generator, () =>
    {
        bool hasRead = false;
        try
        {
            return _subject.Generate!(request, Read);
        }
        catch when (!hasRead)
        {
            // So that the script fails too, and is shrunk to nothing.
            _steps.Add(new Step(StepKind.Read, member, Request: request));
            throw;
        }

        IStateMachine Read()
        {
            if (!hasRead)
            {
                hasRead = request.ReadsState = true;
                _steps.Add(new Step(StepKind.Read, member, Request: request));
                History.Add(() => DescribeRead(member, request));
            }

            if (InstanceOf(member) is not { IsUpgraded: true } upgraded)
            {
                return MachineOf(member);
            }

            // The generator knows the old class only.
            _helpers.Add(Reference.At(Math.Min(upgraded.Position, Instances.UpgradedFrom - 1)));
            return _helpers[^1].Machine;
        }
    });

    public void Do(Step step)
    {
        if (step.Kind == StepKind.Read)
        {
            _regenerated[step.Request!] = Generate(step.Member, step.Request!);
            return;
        }

        _steps.Add(step);
        Instance instance = InstanceOf(step.Member);
        string name = History.NameOf(step.Member);
        switch (step.Kind)
        {
            case StepKind.Apply:
                Apply(step, instance, name);
                break;
            case StepKind.Query when IsQueried:
                History.Add(() => $"{name} is queried");
                Comparer.Read(instance);
                break;
            case StepKind.Capture:
                int line = History.Add(() => $"{name} takes a snapshot");
                _snapshots[step.Argument] = new Snapshot(instance, line);
                break;
            case StepKind.Write when _snapshots.GetValueOrDefault(step.Argument) is { IsPinned: true } pinned:
                History.Add(() => $"the snapshot of step {pinned.Line} is written");
                pinned.Write();
                break;
            case StepKind.Restore when _snapshots.GetValueOrDefault(step.Argument) is { Bytes: { } bytes } snapshot
                && snapshot.Position.Index > instance.Position && (instance.IsUpgraded || !IsUpgradeActive(snapshot.Position.Index)):
                History.Add(() => $"{name} loads the snapshot of step {snapshot.Line}");
                instance.Restore(bytes, snapshot.Position);
                NoteLoaded(instance);
                if (IsQueried)
                {
                    CheckState(instance, name);
                }

                break;
            case StepKind.Reload when instance.Position > 0 && instance.IsUpgraded == IsUpgradeActive(instance.Position):
                History.Add(() => $"{name} takes a snapshot, restarts and loads the snapshot");
                Reload(step.Member, instance, name);
                break;
            case StepKind.Restart:
                History.Add(() => $"{name} is killed and restarts");
                Restart(step.Member, instance, name, upgrades: false);
                break;
            case StepKind.Upgrade:
                History.Add(() => $"{name} restarts on the new code");
                Restart(step.Member, instance, name, upgrades: true);
                break;
            case StepKind.Flush:
                History.Add(() => $"{name} flushes");
                instance.Flush();
                break;
            case StepKind.Tidy when instance.Machine.NeedsTidying:
                History.Add(() => $"{name} calls Tidy");
                instance.Tidy();
                break;
        }
    }

    public void CheckAllStates()
    {
        foreach ((int member, Instance instance) in _members.Where(static member => member.Value.Position > 0))
        {
            CheckState(instance, History.NameOf(member));
        }

        // A typed result is a copy by construction.
        foreach (ReferenceEntry entry in _subject.IsTyped ? [] : Reference.Entries)
        {
            Reference.CheckResultIsUnchanged(entry);
        }
    }

    public void Dispose()
    {
        foreach (IDisposable owned in _snapshots.Values.Concat<IDisposable>(_members.Values).Concat(_helpers).Append(Reference))
        {
            owned.Dispose();
        }
    }

    private bool IsQueried => _subject.Hazards.HasFlag(Hazards.Queries);

    private bool IsUpgradeActive(long position) => position >= Instances.UpgradedFrom;

    private Instance InstanceOf(int member) =>
        _members.TryGetValue(member, out Instance? instance) ? instance : _members[member] = Instances.Create(Cultures.Of(member), clock: member + 1);

    private void Apply(Step step, Instance instance, string name)
    {
        List<(ReferenceEntry Entry, Action<Value> ShowResult)> applied = [];
        for (int i = instance.Position; i < _log.Count && _log[i].Position.Index <= step.Argument && (instance.IsUpgraded || !_log[i].ActivatesUpgrade); i++)
        {
            bool isNew = i == Reference.Entries.Count;
            ReferenceEntry entry = isNew ? AddToReference(_log[i]) : Reference.Entries[i];
            applied.Add((entry, History.AddApply(step.Member, entry, continuesBatch: applied.Count > 0, step.IsOnAnotherThread)));
            if (isNew)
            {
                Reference.ApplyLast();
            }
        }

        if (applied.Count == 0)
        {
            return;
        }

        ApplyBatch Apply() => instance.Apply(applied.Select(one => one.Entry.Entry with { WantsResult = step.WantsResults && one.Entry.Command is not null }));
        ApplyBatch batch = step.IsOnAnotherThread
            ? Task.Factory.StartNew(Apply, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).GetAwaiter().GetResult()
            : Apply();
        for (int i = 0; i < batch.Count; i++)
        {
            if (batch.Entries[i].WantsResult)
            {
                Value result = Comparer.Fields(Reference.Decode(applied[i].Entry, batch.ResultOf(i)));
                applied[i].ShowResult(result);
                CheckResult(result, applied[i].Entry, name);
            }
        }

        Reference.CheckInvariants(instance, name);
    }

    private ReferenceEntry AddToReference(LogItem item)
    {
        if (!_regenerates || item.Request is not { ReadsState: true } request)
        {
            return Reference.Add(item, item.Request?.Command);
        }

        return _regenerated.GetValueOrDefault(request) is { } command
            ? Reference.Add(item with { Data = _subject.Encode(Reference.Machine, command, request, item.Attempt) }, command)
            : Reference.Add(item, command: null);
    }

    private void CheckResult(Value result, ReferenceEntry entry, string name)
    {
        if (Difference.Between(result, entry.ResultValue!).FirstOrDefault() is not { } difference)
        {
            return;
        }

        Reference.CheckResultIsUnchanged(entry);
        throw Violation.Divergence(difference.Path.Length == 0
            ? $"At {name}, #{entry.Number} returned {result}, expected {entry.ResultValue}."
            : $"At {name}, in the result of #{entry.Number}, {difference}.");
    }

    private void CheckState(Instance instance, string name)
    {
        if (instance.IsUpgraded && !IsUpgradeActive(instance.Position))
        {
            // Queries and invariants know the old class only, and an old member must be able to load this snapshot anyway.
            using Instance old = Instances.RoundTrip(instance);
            CheckState(old, $"{name} {LoadedByOldCode}");
            if (_subject.IsTyped)
            {
                Comparer.RequireEqualHashes(instance, old, name);
            }

            return;
        }

        using Instance expected = Reference.At(instance.Position);
        if (Comparer.Compare(instance, expected) is { } difference)
        {
            throw Violation.Divergence($"At {name}, {difference}.");
        }

        Reference.CheckInvariants(instance, name);
        Comparer.RequireEqualHashes(instance, expected, name);
    }

    /// <summary>It runs after every entry, so it compares with the instance that has saved, and replays the log only when they differ.</summary>
    private void Reload(int member, Instance saved, string name)
    {
        Instance loaded = _members[member] = Instances.RoundTrip(saved);
        using (saved)
        {
            DropImagesOf(saved);
            NoteLoaded(loaded);
            IReadOnlyList<Difference> lost = Comparer.CompareFields(loaded, saved);
            Losses.UnionWith(lost.Select(difference => (difference.Field, loaded.Position)));
            if (lost.FirstOrDefault(static difference => difference.IsOfComparer) is { } comparer)
            {
                // No generator need think of keys that differ only in case.
                throw new Violation(SimulationFailure.Divergence, "a snapshot loses a comparer", $"At {name}, {comparer}.")
                {
                    Cause = "Load creates the collection with another comparer, as a deserializer does. Copy the content into one with the right comparer.",
                };
            }

            if (lost.Count > 0 && IsQueried && Comparer.CompareVisible(loaded, saved) is not null)
            {
                CheckState(loaded, name);
            }

            if (lost.FirstOrDefault(static difference => difference.IsRounded) is { } rounded)
            {
                throw new Violation(SimulationFailure.Divergence, "a snapshot loses precision", $"At {name}, {rounded}.")
                {
                    Cause = "Save rounds the value: a time has ticks of 100 ns, and a double more digits than a float. Save all of it, or round it in Apply.",
                };
            }

            Reference.CheckInvariants(loaded, name);
        }
    }

    private void NoteLoaded(Instance loaded)
    {
        LoadedPositions.Add(loaded.Position);
        if (_subject.Repaired.Count > 0)
        {
            Instance intact = Reference.At(loaded.Position);
            _helpers.Add(intact);
            foreach (DataMember field in _subject.Repaired)
            {
                field.Set!(loaded.Machine, field.Get(intact.Machine));
            }
        }
    }

    private void DropImagesOf(Instance stopped)
    {
        foreach (Snapshot snapshot in _snapshots.Values.Where(snapshot => snapshot.Source == stopped))
        {
            snapshot.Dispose();
        }
    }

    private void Restart(int member, Instance killed, string name, bool upgrades)
    {
        DropImagesOf(killed);
        (long flushed, int position) = (killed.Flushed, killed.Position);
        Instance restarted = _members[member] = Instances.Restart(killed, upgrades);
        if (restarted.Position < flushed || restarted.Position > position)
        {
            throw Violation.Contract(
                "a durable state did not survive a restart",
                $"{name} had flushed {flushed} of {position} entries, and restarts with {restarted.Position}. Keep the state and Applied in member.Directory.");
        }

        if (restarted.Position > 0)
        {
            CheckState(restarted, name);
        }
    }

    private string DescribeRead(int member, Request request)
    {
        int? number = Reference.Entries.FirstOrDefault(entry => entry.Item.Request == request && entry.Command is not null)?.Number;
        return $"a client reads {History.NameOf(member)}{(number is null ? string.Empty : $" and decides on #{number}")}";
    }
}
