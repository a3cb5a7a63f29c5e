using Veche.Embedding.Testing.Values;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;

namespace Veche.Embedding.Testing.Checks;

/// <summary>The state machine under test, and all that the test has said about it.</summary>
internal sealed record Subject(string Name, Func<SimulatedMember, IStateMachine> Create)
{
    /// <summary>Makes a client's next command. The second argument gives the state to a generator that asks for it.</summary>
    public Func<Request, Func<IStateMachine>, object?>? Generate { get; init; }

    /// <summary>Null for typed commands, which their state machine encodes.</summary>
    public Func<object, byte[]>? Encoder { get; init; }

    public IReadOnlyList<(string Name, Func<IStateMachine, IReadOnlyList<AppliedCommand>, bool> Holds)> Invariants { get; init; } = [];

    public IReadOnlyList<(string Name, Func<IStateMachine, object?> Read)> Queries { get; init; } = [];

    public IReadOnlyList<string> Ignored { get; init; } = [];

    /// <summary>Creates the next version, to which each cluster is upgraded; null without a deployment.</summary>
    public Func<SimulatedMember, IStateMachine>? CreateUpgraded { get; init; }

    /// <summary>Exceptions of handlers that fail a caller, and not the test.</summary>
    public IReadOnlyList<Type> Expected { get; init; } = [];

    public StateComparison Comparison { get; init; }

    public bool RetriesBlindly { get; init; }

    public int CommandsPerCluster { get; init; } = 60;

    /// <summary>An experiment of the diagnosis takes one away.</summary>
    public Hazards Hazards { get; init; } = Hazards.ShortReads | Hazards.Cultures | Hazards.Queries;

    /// <summary>For an experiment: fields that get the reference's value after each snapshot that is loaded.</summary>
    public IReadOnlyList<DataMember> Repaired { get; init; } = [];

    public bool IsTyped => Encoder is null;

    /// <summary>Otherwise an activation changes nothing, and would only lengthen the histories.</summary>
    public bool BeginsActivated(IStateMachine machine) =>
        machine is TypedStateMachine typed && (typed.CodeVersion > 1 || typed.NeedsContext || CreateUpgraded is not null);

    /// <summary>Ignoring <c>Hits</c> also ignores the field <c>_hits</c> behind it.</summary>
    public bool IsIgnored(string member) =>
        Ignored.Count > 0 && Ignored.Any(name => name.AsSpan().TrimStart('_').Equals(member.AsSpan().TrimStart('_'), StringComparison.OrdinalIgnoreCase));

    public ReadOnlyMemory<byte> Encode(IStateMachine machine, object command, Request request, int attempt) => Violation.Guard("encoding a command", () =>
    {
        if (Encoder is { } encode)
        {
            return encode(command);
        }

        // Sessions grow with the requests, as version 7 UUIDs do. A blind retry does not remember its request id.
        Guid session = RequestId.SessionAt(Request.Epoch.ToUnixTimeMilliseconds() + request.Number, RetriesBlindly ? (ulong)attempt : 0);
        return ((TypedStateMachine)machine).EncodeAt((ICommand)command, new RequestId(session), request.Now.ToUnixTimeMilliseconds()).Memory.ToArray();
    });

    /// <summary>What a caller gets for the result in a batch.</summary>
    public object? Decode(IStateMachine machine, object command, object? result) => !IsTyped ? result : result switch
    {
        CommandOutcome { Status: CommandStatus.Applied } outcome => ((TypedStateMachine)machine).Decode((ICommand)command, outcome),
        CommandOutcome { Status: CommandStatus.Duplicate } outcome => new Duplicate(((TypedStateMachine)machine).Decode((ICommand)command, outcome)),
        CommandOutcome outcome => new NotApplied(outcome.Status),
        SkippedCommand => new NotApplied(CommandStatus.Failed),
        _ => result,
    };
}

/// <summary>What real members do to a state machine, and a unit test does not.</summary>
[Flags]
internal enum Hazards
{
    ShortReads = 1,

    Cultures = 2,

    /// <summary>Members are read between commands, and not only at the end.</summary>
    Queries = 4,
}

/// <summary>The result of a typed command that its state machine has recognised as a retry.</summary>
internal sealed record Duplicate(object? FirstResult);

/// <summary>The result of a typed command that the session table has refused.</summary>
internal sealed record NotApplied(CommandStatus Status);

/// <summary>One command as its client means it, however often it is proposed.</summary>
internal sealed class Request(int number, int client, int randomSeed, DateTimeOffset now)
{
    /// <summary>The clients' time when a cluster starts.</summary>
    public static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public int Number => number;

    public int Client => client;

    public int RandomSeed => randomSeed;

    public DateTimeOffset Now => now;

    /// <summary>What the generator made in the cluster.</summary>
    public object? Command { get; set; }

    /// <summary>The generator looked at the state, so in another history it may make another command.</summary>
    public bool ReadsState { get; set; }
}

/// <summary>A committed entry.</summary>
/// <param name="Position">Where it was in the cluster's log. In a shrunk history it is applied at a lower index.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Data">What the state machine sees.</param>
/// <param name="Request">Null unless it is a command.</param>
/// <param name="Attempt">0 for a request's first proposal.</param>
internal sealed record LogItem(LogPosition Position, EntryKind Kind, ReadOnlyMemory<byte> Data, Request? Request = null, int Attempt = 0)
{
    /// <summary>It activates the new code of a deployment, which only upgraded members can apply. No client has proposed it.</summary>
    public bool ActivatesUpgrade => Kind == EntryKind.Command && Request is null;
}
