using System.Globalization;

namespace Veche.Replica;

/// <summary>Finds the changes of code that would lose or reinterpret what is stored or proposed, before any value shows it.</summary>
internal static class CodeChanges
{
    /// <summary>Among the types: the version of the code that they are of.</summary>
    public const string Version = "@version";

    /// <summary>Among the types, it begins the subject of a <see cref="JsonMeaning"/>.</summary>
    public const string MeaningOf = "@meaning ";

    /// <summary>Among the types. Another build may read the same types differently.</summary>
    public const string Build = "@build";

    /// <summary>The first such change, and what to do; null when there is none.</summary>
    /// <param name="code">Has applied all that its member had.</param>
    /// <param name="before">The <see cref="TypedStateMachine.Types"/> of the code that is active; empty when they are not known.</param>
    public static string? Find(TypedStateMachine code, IReadOnlyDictionary<string, string> before)
    {
        if (code.Active is not { } active)
        {
            return null;
        }

        // A member may stop between an activation and its note of the new types. What that version has declared still holds then.
        int since = Math.Min(code.ActiveVersion, before.TryGetValue(Version, out string? noted) ? int.Parse(noted, CultureInfo.InvariantCulture) : int.MaxValue);
        SortedDictionary<string, string> types = code.Types;
        foreach (string path in active.Names.Where(path => !code.IsChangeAllowed(path, since)))
        {
            if (!code.Own.Names.Contains(path) && code.IsWithinCommand(path))
            {
                return $"it lacks {path}, which the log may hold and members with the previous build still propose. {Advice(path)}";
            }

            string? was = before.GetValueOrDefault(path);
            if (was == JsonShape.Computed)
            {
                continue;
            }

            if (!types.TryGetValue(path, out string? type) && code.StateShape is not null && path.StartsWith(Capabilities.State, StringComparison.Ordinal))
            {
                return $"it lacks {path}, so the stored values would be lost. {Advice(path)}";
            }

            if (was is not null && type is not null && was != type)
            {
                return $"{path} was {was} and is {type} now, so its values would be misread. {Advice(path)}";
            }
        }

        foreach ((string subject, string path, string now) in code.Meanings.Where(meaning => !code.IsChangeAllowed(meaning.Path, since)))
        {
            // A migration fills a new path of the state, which may take over the name that another had in the code.
            bool isFilled = subject != path && !before.ContainsKey(path) && !code.IsWithinCommand(path) && code.MigratesAfter(since);
            if (before.GetValueOrDefault(MeaningOf + subject, now) is var was && was != now && !isFilled)
            {
                return $"{subject} was {was} and is {now} now, so its values would be misread. {Advice(path)}";
            }
        }

        foreach ((string prefix, JsonShape root) in code.Shapes.Where(each => each.Prefix != Capabilities.State || !code.MigratesAfter(code.ActiveVersion)))
        {
            foreach (JsonShape shape in root.Shapes.Where(shape => Exists(prefix + shape.Path)))
            {
                JsonShape.Property[] added = [.. shape.Properties.Values.Where(each => !Exists(prefix + each.Path))];
                if (Array.Find(added, each => JsonLosses.LosesInitializer(each.Info, shape.Info)) is { } overwritten)
                {
                    return $"{prefix}{overwritten.Path} is new, and generated JSON code ignores the initial value of an 'init' property. "
                        + "Make it a parameter of the constructor with a default, or use 'set'";
                }

                if ((prefix != Capabilities.State || code.HasActivePaths)
                    && Array.Find(added, each => !code.IsChangeAllowed(prefix + each.Path, since) && JsonLosses.IsLeftNull(each.Info, shape.Info)) is { } unset)
                {
                    return $"{prefix}{unset.Path} is new, and would be null in what is stored. Make it nullable, give it an initial value with 'set', "
                        + "or fill it with MigrateTo";
                }
            }
        }

        return FindEarlyValue(code, since)
            ?? (code is { RollsBack: true, HasActivePaths: true } ? FindMutableCollection(code, Exists) : null)
            ?? ResultChanges.Find(before, types, path => code.IsChangeAllowed(path, since));

        bool Exists(string path) => path.TrimEnd('[', ']') is var named && (named == Capabilities.State || active.Names.Contains(named));
    }

    public static string? FindEarlyValue(TypedStateMachine code, int since) =>
        code.HasActivePaths && !code.MigratesAfter(code.Active!.Version) && code.FindEarlyValue() is { } early && !code.IsChangeAllowed(early, since)
            ? $"{early} is new, and has values before it is active, so members would differ. Raise CodeVersion, and fill it only under that "
                + "ActiveVersion or with MigrateTo"
            : null;

    /// <summary>In an immutable state, where a rollback would miss its changes.</summary>
    /// <param name="code">Isolates failures.</param>
    /// <param name="exists">Tells the paths that the cluster runs with already. Those are not refused.</param>
    public static string? FindMutableCollection(TypedStateMachine code, Func<string, bool> exists) => code.StateShape?.Shapes.Find(shape =>
        shape.Info is { ElementType: not null, Type: { IsInterface: false, Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" } }
        && code.StateShape.Types.GetValueOrDefault(shape.Path.TrimEnd('[', ']')) != JsonShape.Computed
        && !exists(Capabilities.State + shape.Path)) is { } mutable
        ? $"{Capabilities.State}{mutable.Path} is a {mutable.Info.Type.Name.Split('`')[0]}, whose changes a failed command cannot roll back. "
            + "Declare it as an immutable collection, or as a read-only interface"
        : null;

    public static string Advice(string path) =>
        "Keep stored names with [JsonPropertyName] and the numbers of enum values, or copy the values to a new property with MigrateTo. "
        + $"Only if the stored values keep their meaning, or are to be dropped, raise CodeVersion and declare AllowChange(version, \"{path}\")";
}
