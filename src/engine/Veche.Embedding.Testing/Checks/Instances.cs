using System.Globalization;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>Creates instances of the state machine, each with a directory and a clock of its own.</summary>
internal sealed class Instances(Subject subject)
{
    private IStateMachine? _last;
    private int _created;

    /// <summary>From this position on, a state belongs to the new code of a deployment.</summary>
    public int UpgradedFrom { get; set; } = int.MaxValue;

    /// <summary>Positions whose instances are of each version that has been active.</summary>
    public int[] Versions => UpgradedFrom == int.MaxValue ? [0] : [0, UpgradedFrom];

    /// <param name="culture">Null for that of the test.</param>
    /// <param name="clock">Chooses its clock, which is then the same in every execution of a script; null for the next one.</param>
    /// <param name="position">Where it is to stand, which chooses its version.</param>
    public Instance Create(CultureInfo? culture = null, int? clock = null, long position = 0)
    {
        Instance instance = Open(
            new SimulatedMember(clock ?? _created++), subject.Hazards.HasFlag(Hazards.Cultures) ? culture : null, isRestart: false, position >= UpgradedFrom);
        if (instance.Position != 0)
        {
            instance.Dispose();
            throw new InvalidOperationException(
                $"A new {subject.Name} has already applied entries. The factory must return an empty state machine; one on disk belongs in member.Directory.");
        }

        return instance;
    }

    /// <summary>A new instance that has applied these entries in one batch, of the version that is active at a position.</summary>
    public Instance Replay(IEnumerable<Committed> entries, int position = 0) => Prepare(instance => instance.Apply(entries), position);

    /// <summary>A new instance that has loaded this snapshot.</summary>
    public Instance Load(byte[] snapshot, LogPosition position, CultureInfo? culture = null) =>
        Prepare(instance => instance.Restore(snapshot, position), position.Index, culture);

    /// <summary>A new instance that has loaded a snapshot of this one.</summary>
    /// <param name="original">Until the new code of a deployment is active, the old code loads its snapshot.</param>
    /// <param name="position">Chooses the version instead.</param>
    public Instance RoundTrip(Instance original, int? position = null) =>
        Prepare(instance => instance.Restore(original.Save(), original.Machine.Applied), position ?? original.Position, Cultures.After(original.Culture));

    /// <summary>A new instance on the files as <c>kill -9</c> leaves them: they are copied before the old one can flush in Dispose.</summary>
    public Instance Restart(Instance killed, bool upgrades)
    {
        var member = new SimulatedMember(_created++);
        try
        {
            member.CopyDirectoryOf(killed.Member);
        }
        catch (IOException)
        {
            // A file is open without sharing, and can only be copied once it is closed.
            killed.Close();
            member.CopyDirectoryOf(killed.Member);
        }

        killed.Dispose();
        return Open(member, Cultures.After(killed.Culture), isRestart: true, upgrades || killed.IsUpgraded);
    }

    private Instance Prepare(Action<Instance> prepare, long position, CultureInfo? culture = null)
    {
        Instance instance = Create(culture, position: position);
        try
        {
            prepare(instance);
            return instance;
        }
        catch
        {
            instance.Dispose();
            throw;
        }
    }

    private Instance Open(SimulatedMember member, CultureInfo? culture, bool isRestart, bool isUpgraded)
    {
        Func<SimulatedMember, IStateMachine> create = isUpgraded ? subject.CreateUpgraded! : subject.Create;
        try
        {
            // A factory that cannot even make an empty state machine throws its own exception: there is no history to show.
            IStateMachine? machine = Cultures.Call(
                culture, () => isRestart ? Violation.Guard("starting after a crash", () => create(member)) : create(member));
            if (machine is null || ReferenceEquals(machine, _last))
            {
                throw new InvalidOperationException($"The factory must return a new {subject.Name} on every call: each replica needs its own.");
            }

            (machine as TypedStateMachine)?.VerifiesLoad = isUpgraded;
            _last = machine;
            return new Instance(machine, member, culture, subject.Hazards.HasFlag(Hazards.ShortReads)) { IsUpgraded = isUpgraded, Expected = subject.Expected };
        }
        catch
        {
            member.DeleteDirectory();
            throw;
        }
    }
}
