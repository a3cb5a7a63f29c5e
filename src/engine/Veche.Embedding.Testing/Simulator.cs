using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Values;
using Veche.Replica;

namespace Veche.Embedding.Testing;

/// <summary>Runs a state machine in simulated clusters that crash, partition, take snapshots and change members. See docs/testing-state-machines.md.</summary>
public static class Simulator
{
    /// <summary>Begins a simulation test.</summary>
    /// <param name="create">Returns a new, empty state machine on every call.</param>
    public static Simulator<TStateMachine> For<TStateMachine>(Func<TStateMachine> create)
        where TStateMachine : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(create);
        return For(_ => create());
    }

    /// <summary>Begins a simulation test of a state machine that needs a directory or a clock.</summary>
    /// <param name="create">Returns a new state machine on every call. One that is disposable is disposed by the simulator.</param>
    public static Simulator<TStateMachine> For<TStateMachine>(Func<SimulatedMember, TStateMachine> create)
        where TStateMachine : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(create);
        return new Simulator<TStateMachine>(
            new Subject(TypeLayout.Of(typeof(TStateMachine)).Name, create), Path.Combine(AppContext.BaseDirectory, "veche-reports"));
    }
}

/// <summary>
/// A simulation test. It is immutable: each method returns a new one. Clusters run one after the other, in virtual time.
/// </summary>
/// <typeparam name="TStateMachine">The state machine under test.</typeparam>
public sealed class Simulator<TStateMachine>
    where TStateMachine : class, IStateMachine
{
    private const int MaxCommandsPerCluster = 1000;

    private readonly Subject _subject;
    private readonly string _reportDirectory;

    internal Simulator(Subject subject, string reportDirectory)
    {
        _subject = subject;
        _reportDirectory = reportDirectory;
    }

    /// <summary>
    /// Sets a generator of typed commands. Clients retry an unknown outcome with the same request id, at any member, as <c>ProposeAsync</c> does.
    /// </summary>
    /// <param name="generate">Returns a client's next command, or null to skip a turn.</param>
    /// <exception cref="InvalidOperationException">The state machine is not a <see cref="TypedStateMachine"/>.</exception>
    public Simulator<TStateMachine> Commands(Func<SimulatedClient<TStateMachine>, ICommand?> generate) =>
        typeof(TStateMachine).IsAssignableTo(typeof(TypedStateMachine))
            ? WithCommands(generate, encode: null)
            : throw new InvalidOperationException($"{_subject.Name} is no {nameof(TypedStateMachine)}. Pass a function that encodes its commands as well.");

    /// <summary>Sets a generator of raw byte commands. Clients retry an unknown outcome only with <see cref="RetryBlindly"/>.</summary>
    /// <param name="generate">Returns a client's next command, or null to skip a turn.</param>
    public Simulator<TStateMachine> Commands(Func<SimulatedClient<TStateMachine>, byte[]?> generate) => Commands(generate, static bytes => bytes);

    /// <summary>Sets a generator of commands that are proposed as raw bytes, and shown as objects in histories.</summary>
    /// <param name="generate">Returns a client's next command, or null to skip a turn.</param>
    /// <param name="encode">Returns the bytes that Apply gets.</param>
    public Simulator<TStateMachine> Commands<TCommand>(Func<SimulatedClient<TStateMachine>, TCommand?> generate, Func<TCommand, byte[]> encode)
    {
        ArgumentNullException.ThrowIfNull(encode);
        return WithCommands(generate, command => encode((TCommand)command));
    }

    /// <summary>Adds a condition that must hold after every command, at every member, and after every snapshot that is loaded.</summary>
    /// <param name="name">Shown when it is broken.</param>
    /// <param name="holds">Returns false, or throws, when it is broken.</param>
    public Simulator<TStateMachine> Invariant(string name, Func<TStateMachine, bool> holds)
    {
        ArgumentNullException.ThrowIfNull(holds);
        return Invariant(name, (machine, _) => holds(machine));
    }

    /// <summary>Adds a condition that relates the state to the commands that have taken effect in it.</summary>
    /// <param name="name">Shown when it is broken.</param>
    /// <param name="holds">Gets the commands in log order, each once. Returns false, or throws, when it is broken.</param>
    public Simulator<TStateMachine> Invariant(string name, Func<TStateMachine, IReadOnlyList<AppliedCommand>, bool> holds)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(holds);
        return With(_subject with { Invariants = [.. _subject.Invariants, (name, (machine, history) => holds((TStateMachine)machine, history))] });
    }

    /// <summary>Adds a read that must return the same at every member. Public properties are compared anyway; use it for what only methods show.</summary>
    /// <param name="name">Shown when members disagree.</param>
    /// <param name="read">Its results are compared field by field. The order of lists counts, that of sets and dictionaries does not.</param>
    public Simulator<TStateMachine> Query(string name, Func<TStateMachine, object?> read)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(read);
        return With(_subject with { Queries = [.. _subject.Queries, (name, machine => read((TStateMachine)machine))] });
    }

    /// <summary>Excludes fields and properties that are local to a member, such as metrics, from all comparisons. Static ones too.</summary>
    /// <param name="members">Their names, at any depth. Case and leading underscores do not count.</param>
    public Simulator<TStateMachine> Ignore(params IReadOnlyList<string> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        return With(_subject with { Ignored = [.. _subject.Ignored, .. members] });
    }

    /// <summary>
    /// After an unknown outcome, clients propose the command again as if it were new: the same bytes, or a typed command under another request id.
    /// The simulation then fails unless commands are idempotent.
    /// </summary>
    public Simulator<TStateMachine> RetryBlindly() => With(_subject with { RetriesBlindly = true });

    /// <summary>
    /// Allows handlers to throw this exception type for bad input. With <see cref="TypedStateMachine.IsolatesFailures"/> and a state that can be rolled back,
    /// the command must then fail at every member, and is left out of an invariant's history. Any other exception fails the simulation.
    /// </summary>
    public Simulator<TStateMachine> AllowFailure<TException>()
        where TException : Exception => With(_subject with { Expected = [.. _subject.Expected, typeof(TException)] });

    /// <summary>The application's <see cref="ReplicaSettings.StateComparison"/>, by which states must also be equal. Default <see cref="StateComparison.AnyOrder"/>.</summary>
    public Simulator<TStateMachine> CompareStates(StateComparison comparison) => With(_subject with { Comparison = comparison });

    /// <summary>
    /// Adds a rolling deployment: after a third of the commands, the members restart on the new code one at a time. The new code must apply the old code's
    /// commands as the old code does, and each must load the other's snapshots. Once all have it, what it adds is activated, and the commands go on.
    /// </summary>
    /// <param name="create">Returns a new, empty state machine of the next version on every call. It may be of another class.</param>
    public Simulator<TStateMachine> UpgradeTo(Func<IStateMachine> create)
    {
        ArgumentNullException.ThrowIfNull(create);
        return UpgradeTo(_ => create());
    }

    /// <summary>Adds a rolling deployment of a state machine that needs a directory or a clock.</summary>
    /// <param name="create">Returns a state machine of the next version on every call. Its directory has the files that the old version left.</param>
    public Simulator<TStateMachine> UpgradeTo(Func<SimulatedMember, IStateMachine> create)
    {
        ArgumentNullException.ThrowIfNull(create);
        return With(_subject with { CreateUpgraded = create });
    }

    /// <summary>Sets how often the generator is called in each cluster.</summary>
    /// <param name="count">From 1 to 1,000. Default 60.</param>
    public Simulator<TStateMachine> CommandsPerCluster(int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxCommandsPerCluster);
        return With(_subject with { CommandsPerCluster = count });
    }

    /// <summary>Sets where HTML reports are written.</summary>
    /// <param name="directory">Created when needed. Default <c>veche-reports</c> beside the test assembly.</param>
    public Simulator<TStateMachine> ReportTo(string directory)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        return new Simulator<TStateMachine>(_subject, Path.GetFullPath(directory));
    }

    /// <summary>Simulates one cluster for each seed, and stops at the first that fails.</summary>
    /// <param name="seeds">The number of seeds; at least 1.</param>
    /// <param name="firstSeed">The first of the consecutive seeds, at least 0.</param>
    /// <param name="cancellationToken">Stops it between clusters, and while it shrinks a history.</param>
    /// <exception cref="SimulationFailedException">The simulation found a bug, or tested nothing.</exception>
    /// <exception cref="InvalidOperationException">There is no generator, or the factory does not return new, empty state machines.</exception>
    public SimulationSummary Run(int seeds = 200, int firstSeed = 1, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(seeds, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(firstSeed);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(seeds - 1, int.MaxValue - firstSeed, nameof(seeds));
        return new SimulationRun(_subject, _reportDirectory, cancellationToken).Run(Enumerable.Range(firstSeed, seeds), alwaysReports: false);
    }

    /// <summary>Simulates the one cluster of a seed again, and writes its report even when it passes.</summary>
    /// <param name="seed">From the message of a failure.</param>
    /// <exception cref="SimulationFailedException">The simulation found a bug, or tested nothing.</exception>
    public SimulationSummary Replay(int seed)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(seed);
        return new SimulationRun(_subject, _reportDirectory, CancellationToken.None).Run([seed], alwaysReports: true);
    }

    private Simulator<TStateMachine> WithCommands<TCommand>(Func<SimulatedClient<TStateMachine>, TCommand?> generate, Func<object, byte[]>? encode)
    {
        ArgumentNullException.ThrowIfNull(generate);
        return _subject.Generate is null
            ? With(_subject with { Generate = (request, read) => generate(new SimulatedClient<TStateMachine>(request, read)), Encoder = encode })
            : throw new InvalidOperationException("The simulation has a generator already. Choose between kinds of commands inside one generator.");
    }

    private Simulator<TStateMachine> With(Subject subject) => new(subject, _reportDirectory);
}
