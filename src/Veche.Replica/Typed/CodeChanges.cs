namespace Veche.Replica;

/// <summary>Finds the changes of code that would lose or reinterpret what is stored or proposed, before any value shows it.</summary>
internal static class CodeChanges
{
    /// <summary>The first such change, and what to do; null when there is none.</summary>
    /// <param name="code">Has applied all that its member had.</param>
    /// <param name="before">The <see cref="TypedStateMachine.Types"/> of the code that is active; empty when they are not known.</param>
    public static string? Find(TypedStateMachine code, IReadOnlyDictionary<string, string> before)
    {
        if (code.FindSchemaChange() is { } schemaChange)
        {
            return schemaChange;
        }

        if (code.Scripts.Find(script => before.GetValueOrDefault(script.Path, script.Value) != script.Value).Path is { } edited)
        {
            return $"{edited} has run, and is edited. Leave it as it was, and add a MigrateTo with a new CodeVersion";
        }

        if (code.Active is not { } active)
        {
            return null;
        }

        SortedDictionary<string, string> types = code.Types;
        foreach (string path in active.Names.Where(path => !code.IsChangeAllowed(path)))
        {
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

        foreach ((string prefix, JsonShape root) in code.Shapes.Where(each => each.Prefix != Capabilities.State || !code.HasPendingMigration))
        {
            foreach (JsonShape shape in root.Shapes.Where(shape => Exists(prefix + shape.Path)))
            {
                if (shape.Properties.Values.FirstOrDefault(each => !Exists(prefix + each.Path) && JsonLosses.LosesInitializer(each.Info, shape.Info)) is { } added)
                {
                    return $"{prefix}{added.Path} is new, and generated JSON code ignores the initial value of an 'init' property. "
                        + "Make it a parameter of the constructor with a default, or use 'set'";
                }
            }
        }

        return null;

        bool Exists(string path) => path.TrimEnd('[', ']') is var named && (named == Capabilities.State || active.Names.Contains(named));
    }

    public static string Advice(string path) =>
        "Keep stored names with [JsonPropertyName] and the numbers of enum values, or copy the values to a new property with MigrateTo. "
        + $"If the change is safe, raise CodeVersion and declare AllowChange(version, \"{path}\")";
}
