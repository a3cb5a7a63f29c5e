namespace Veche.Replica;

/// <summary>Finds a change of a result's type by which a retry would read a kept result as other values. A property may come or go.</summary>
internal static class ResultChanges
{
    /// <summary>Among the types, it comes before a command's name.</summary>
    private const string Prefix = "$result:";

    public static IEnumerable<(string Path, string Value)> TypesOf(CommandHandler handler) => handler.ResultShape is not { } shape ? [] : shape.Types
        .Where(static type => type.Value != JsonShape.Computed)
        .Select(type => (Prefix + handler.Name + Unwrapped(shape, type.Key), type.Value))
        .Append((Prefix + handler.Name, shape.TypeName));

    /// <summary>A result may become nullable.</summary>
    public static IEnumerable<JsonMeaning> MeaningsOf(CommandHandler handler) => (handler.ResultShape?.Meanings ?? []).Select(meaning => new JsonMeaning(
        Prefix + handler.Name + meaning.Subject, Prefix + handler.Name + meaning.Path, meaning.Value.Replace("a nullable ", "a ", StringComparison.Ordinal)));

    /// <summary>The first such change, and what to do; null when there is none.</summary>
    public static string? Find(IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> now, Func<string, bool> isAllowed)
    {
        foreach (string path in before.Keys.Where(path => path.StartsWith(Prefix, StringComparison.Ordinal) && !isAllowed(path)).Order(StringComparer.Ordinal))
        {
            if (now.TryGetValue(path, out string? type) && type != before[path])
            {
                return Refusal(path, $"was {before[path]} and is {type} now");
            }

            if (type is null && now.ContainsKey(ParentOf(path))
                && now.Keys.FirstOrDefault(other => !before.ContainsKey(other) && ParentOf(other) == ParentOf(path)) is { } successor)
            {
                return Refusal(path, $"is gone and {successor} is new");
            }
        }

        return null;
    }

    /// <summary>The shape of a nullable value has that value as its element.</summary>
    private static string Unwrapped(JsonShape root, string path) =>
        Nullable.GetUnderlyingType(root.Info.Type) is not null && path.StartsWith("[]", StringComparison.Ordinal) ? path[2..] : path;

    private static string ParentOf(string path) => path[..Math.Max(0, path.AsSpan().LastIndexOfAny(".=:"))].TrimEnd('[', ']');

    private static string Refusal(string path, string change) =>
        $"{path} {change}, so a retry would misread its first result. Keep stored names and the numbers of enum values, or add a command for the new result. "
        + $"Only if kept results keep their meaning, raise CodeVersion and declare AllowChange(version, \"{path}\")";
}
