using Veche.Lab.Settings;

namespace Veche.Lab.Clients;

/// <summary>What a client asks for.</summary>
internal enum RequestKind
{
    /// <summary>Give a key a value.</summary>
    Write,

    /// <summary>Give a key a value if it has the one that is expected.</summary>
    CompareAndSet,

    /// <summary>Tell the value of a key.</summary>
    Read,

    /// <summary>Tell all keys with their values: the last question of a run.</summary>
    ReadAll,
}

/// <summary>A client's question to one process.</summary>
internal sealed class Request
{
    /// <summary>Unique in the run. A repeated attempt has another one.</summary>
    public required long Id { get; init; }

    /// <summary>Who asks.</summary>
    public required int Client { get; init; }

    /// <summary>What for.</summary>
    public required RequestKind Kind { get; init; }

    /// <summary>The key; empty for all.</summary>
    public string Key { get; init; } = string.Empty;

    /// <summary>The value to write.</summary>
    public string Value { get; init; } = string.Empty;

    /// <summary>The value that must be there; null for none.</summary>
    public string? Expected { get; init; }

    /// <summary>The latest that this client has been told of, where a system has sessions: it wants to see that, too.</summary>
    public (long Epoch, long Position) Since { get; init; }

    /// <summary>The settings that this request goes by: those of the run, unless the client says otherwise.</summary>
    public required SettingValues Settings { get; init; }

    /// <summary>True for a write or a compare-and-set.</summary>
    public bool IsWrite => Kind is RequestKind.Write or RequestKind.CompareAndSet;
}

/// <summary>How a question ended.</summary>
internal enum AnswerKind
{
    /// <summary>Done, as asked.</summary>
    Done,

    /// <summary>It did not happen and never will.</summary>
    Refused,

    /// <summary>It may have happened, or may still happen.</summary>
    Unknown,
}

/// <summary>What a client is told.</summary>
/// <param name="Kind">How it ended.</param>
internal sealed record Answer(AnswerKind Kind)
{
    /// <summary>Stands between the values of a key that has several. No single value has a space.</summary>
    public const string SiblingSeparator = " or ";

    /// <summary>Done.</summary>
    public static readonly Answer Done = new(AnswerKind.Done);

    /// <summary>A compare-and-set found another value than it expected.</summary>
    public static readonly Answer Differs = new(AnswerKind.Refused) { Reason = "another value is there", IsFinal = true };

    /// <summary>True for a refusal that another server would repeat.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Where in the log the answer stands, for systems with sessions.</summary>
    public (long Epoch, long Position) At { get; init; }

    /// <summary>The value that was read; null when the key is not there.</summary>
    public string? Value { get; init; }

    /// <summary>All keys, for a question about all.</summary>
    public IReadOnlyDictionary<string, string>? All { get; init; }

    /// <summary>With <see cref="All"/>: the keys as the end of the server's log has them, where it holds more than it may show yet.</summary>
    public IReadOnlyDictionary<string, string>? Uncommitted { get; init; }

    /// <summary>Whom to ask instead; -1 when that is not known.</summary>
    public int AskInstead { get; init; } = -1;

    /// <summary>Why it was refused or is unknown.</summary>
    public string Reason { get; init; } = string.Empty;

    /// <summary>In a few words, as the answer to a question of this kind.</summary>
    public string TextFor(RequestKind asked) => Kind switch
    {
        AnswerKind.Done => asked switch { RequestKind.Read => Value ?? "not there", RequestKind.ReadAll => "all keys", _ => "done" },
        AnswerKind.Refused => $"refused ({Reason})",
        _ => $"unknown ({Reason})",
    };

    /// <summary>What was read.</summary>
    public static Answer Of(string? value) => new(AnswerKind.Done) { Value = value };

    /// <summary>A copy of everything.</summary>
    public static Answer Of(IReadOnlyDictionary<string, string> all) =>
        new(AnswerKind.Done) { All = all.ToDictionary(StringComparer.Ordinal) };

    /// <summary>The system has no such request.</summary>
    public static Answer Missing(string what) => new(AnswerKind.Refused) { Reason = what, IsFinal = true };

    /// <summary>It did not happen.</summary>
    public static Answer Refused(string reason, int askInstead = -1) => new(AnswerKind.Refused) { Reason = reason, AskInstead = askInstead };

    /// <summary>Nobody knows.</summary>
    public static Answer Unknown(string reason) => new(AnswerKind.Unknown) { Reason = reason };
}
