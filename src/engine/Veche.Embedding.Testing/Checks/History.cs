using Veche.Embedding.Testing.Values;

namespace Veche.Embedding.Testing.Checks;

/// <summary>The steps of an execution in words. Most executions pass, so a line is only formatted when it is read.</summary>
internal sealed class History
{
    private readonly List<Func<string>> _lines = [];

    public int Count => _lines.Count;

    public static string NameOf(int member) => $"m{member + 1}";

    /// <summary>Returns the line's number, from 1.</summary>
    public int Add(Func<string> line)
    {
        _lines.Add(line);
        return _lines.Count;
    }

    /// <summary>The line can be given a member's own result later.</summary>
    public Action<Value> AddApply(int member, ReferenceEntry entry, bool continuesBatch, bool isOnAnotherThread)
    {
        Value? actual = null;
        Add(() =>
        {
            string what = entry.Activates is { } version ? $"the activation of version {version}"
                : entry.Command is null ? $"a {(entry.Entry.Kind == Raft.EntryKind.NoOp ? "new leader's empty" : "membership")} entry"
                : $"{entry}";
            string result = (actual ?? entry.ResultValue) is { } value ? $" -> {value}" : string.Empty;
            return $"{NameOf(member)} applies {what}{result}{(continuesBatch ? " (same batch)" : isOnAnotherThread ? " (on another thread)" : string.Empty)}";
        });
        return value => actual = value;
    }

    public IReadOnlyList<string> ToLines() => [.. _lines.Select(static line => line())];
}
