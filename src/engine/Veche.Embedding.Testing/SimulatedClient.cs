using Veche.Embedding.Testing.Checks;
using Veche.Replica;

namespace Veche.Embedding.Testing;

/// <summary>A client that is about to propose a command. A generator that uses nothing else makes the same commands for the same seed.</summary>
/// <typeparam name="TStateMachine">The state machine under test.</typeparam>
public sealed class SimulatedClient<TStateMachine>
    where TStateMachine : class, IStateMachine
{
    private static readonly string[] Texts =
    [
        "ann", "Ann", "ANN", "ann ", "item", "ITEM", string.Empty, " ", "a,b;c|d", "a=b:c", "a\tb", "line\nbreak", "line\r\nbreak", "\"quoted\\", "nul\0",
        "null", "-1", "1.5", "Zo\u00EB", "\u6771\u4EAC", "\U0001F600", new string('x', 300),
    ];

    private readonly Request _request;
    private readonly Func<IStateMachine> _read;

    internal SimulatedClient(Request request, Func<IStateMachine> read)
    {
        _request = request;
        _read = read;
        Random = new Random(request.RandomSeed);
    }

    /// <summary>The client's number, from 0. A client has one command in flight at a time.</summary>
    public int Id => _request.Client;

    /// <summary>Counts the cluster's commands from 1, so it makes a unique id.</summary>
    public int CommandNumber => _request.Number;

    /// <summary>A random number generator, seeded for this command.</summary>
    public Random Random { get; }

    /// <summary>
    /// The client's clock, for commands that carry a time. It starts in January 2030 and runs at a speed that depends on the seed, so that a cluster lasts
    /// from seconds to weeks. Clients' clocks differ a little. They count ticks of 100 ns. In some clusters they are so coarse that commands have equal
    /// times, and in some they have an offset from UTC, as <see cref="DateTimeOffset.Now"/> has.
    /// </summary>
    public DateTimeOffset Now => _request.Now;

    /// <summary>The state of the member that this client talks to, as <c>ReadLocal</c> shows it: it may be stale. Do not change or keep it.</summary>
    public TStateMachine State => (TStateMachine)_read();

    /// <summary>
    /// Returns an edge-case string: empty, 300 characters long, with separators, quotes, line breaks or non-ASCII characters, or differing from another only in
    /// case. There are about twenty, so they also serve as keys. Never null.
    /// </summary>
    public string Text() => Pick(Texts);

    /// <summary>One of the choices, at random.</summary>
    /// <exception cref="ArgumentException">There are no choices.</exception>
    public T Pick<T>(params IReadOnlyList<T> choices) =>
        choices.Count > 0 ? choices[Random.Next(choices.Count)] : throw new ArgumentException("There is nothing to pick from.", nameof(choices));
}
