using System.Globalization;
using System.Runtime.CompilerServices;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>What a release declares about the data of the releases before it.</summary>
public abstract partial class TypedStateMachine
{
    private readonly SortedDictionary<int, Action> _migrations = [];
    private readonly List<(int Version, string Path)> _allowedChanges = [];
    private (int Version, string Hash)[]? _migrationHashes;

    /// <summary>
    /// The oldest rules that this code still has, from 1 to <see cref="CodeVersion"/>. Raise it when you delete a branch on <see cref="ActiveVersion"/>, a
    /// migration or a handler. A member whose own data needs older rules does not start, and a new one takes another member's state. Default 1.
    /// </summary>
    public virtual int OldestCodeVersion => 1;

    /// <summary>Whether <c>Load</c> checks that it has kept every stored value. Null, the default, for only while this code is not all active.</summary>
    internal bool? VerifiesLoad { get; set; }

    /// <summary>Null unless a new build with a <c>Save</c> of its own is proving itself.</summary>
    internal SaveProof? SaveProof { get; set; }

    /// <summary>New rules were activated since the host last reset this. A snapshot is due, so that no restart needs the old ones.</summary>
    internal bool WantsSnapshot { get; set; }

    /// <summary>The paths of the state have been activated, so it is known which of them the stored values have.</summary>
    internal bool HasActivePaths => _active?.Names.Any(static name => name.StartsWith(Capabilities.State, StringComparison.Ordinal)) == true;

    /// <summary>The JSON of the state and of each command, and how their paths begin.</summary>
    internal IEnumerable<(string Prefix, JsonShape Shape)> Shapes => _handlers
        .Select(static handler => (handler.Name, handler.Shape))
        .Append((Name: Capabilities.State, Shape: StateShape))
        .Where(static each => each.Shape is not null)!;

    internal IEnumerable<JsonMeaning> Meanings => Shapes.SelectMany(static each => each.Shape.Meanings.Select(
        meaning => new JsonMeaning(each.Prefix + meaning.Subject, each.Prefix + meaning.Path, meaning.Value)))
        .Concat(_handlers.SelectMany(ResultChanges.MeaningsOf));

    /// <summary>Identifies the compiled code. Set by a host that records it.</summary>
    internal string? Build { get; set; }

    /// <summary>What must be equal at all members before an activation: the compiled code of each migration that has yet to run.</summary>
    internal IEnumerable<(string Path, string Value)> ComparedScripts =>
        from migration in _migrationHashes ??= RuntimeFeature.IsDynamicCodeSupported ? HashPendingMigrations() : []
        where migration.Version > (_active?.Version ?? 1)
        select ($"the migration to version {migration.Version}", migration.Hash);

    /// <summary>By path: the type of each property, the name of each enum value, the meanings and the version.</summary>
    internal SortedDictionary<string, string> Types => new(
        Shapes.SelectMany(static each => each.Shape.Types.Select(type => (Path: each.Prefix + type.Key, type.Value)))
            .Concat(_handlers.SelectMany(ResultChanges.TypesOf))
            .Concat(Meanings.Select(static meaning => (Path: CodeChanges.MeaningOf + meaning.Subject, meaning.Value)))
            .Append((Path: CodeChanges.Version, Value: CodeVersion.ToString(CultureInfo.InvariantCulture)))
            .DistinctBy(static each => each.Path)
            .ToDictionary(),
        StringComparer.Ordinal);

    /// <summary>Registers a change of the state that every member makes at the entry that activates a version. Call it in the constructor.</summary>
    /// <param name="version">From 2 to <see cref="CodeVersion"/>. When versions are skipped, as in a new cluster, their migrations run in order.</param>
    /// <param name="migrate">Must be deterministic, like a handler. Commands wait for it, and an exception counts as a handler's.</param>
    /// <exception cref="ArgumentException">The version is below 2, or has a migration already.</exception>
    protected void MigrateTo(int version, Action migrate)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(version, 2);
        ArgumentNullException.ThrowIfNull(migrate);
        _migrations.Add(version, migrate);
    }

    /// <summary>Declares that a version drops the values at a path, or reads them as another type. Call it in the constructor.</summary>
    /// <param name="version">From 2 to <see cref="CodeVersion"/>. Once it is active, the declaration allows nothing more.</param>
    /// <param name="path">As the refusal names it, such as <c>$state.Accounts[].Balance</c> or <c>deposit.Note</c>. It covers the paths below it.</param>
    protected void AllowChange(int version, string path)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(version, 2);
        ArgumentException.ThrowIfNullOrEmpty(path);
        _allowedChanges.Add((version, path));
    }

    /// <param name="after">The version of the state.</param>
    /// <param name="through">The version to reach.</param>
    /// <param name="inSteps">Each sees its own version as active. Otherwise all see the last, as before <see cref="Capabilities.Context"/>.</param>
    private void RunMigrations(int after, int through, bool inSteps)
    {
        try
        {
            foreach ((int version, Action migrate) in _migrations.Where(migration => migration.Key > after && migration.Key <= through))
            {
                _migratingTo = inSteps ? version : through;
                migrate();
            }
        }
        finally
        {
            _migratingTo = 0;
        }
    }

    /// <summary>These types were recorded by this very code.</summary>
    internal bool IsBuildOf(IReadOnlyDictionary<string, string> types) =>
        types.TryGetValue(CodeChanges.Build, out string? build) && build == Build && Types.All(type => types.GetValueOrDefault(type.Key) == type.Value);

    /// <inheritdoc cref="EarlyValues.Find"/>
    internal virtual string? FindEarlyValue() => null;

    internal bool MigratesAfter(int version) => _migrations.Keys.Any(migration => migration > version);

    internal bool IsChangeAllowed(string path, int since) => _allowedChanges.Exists(allowed => allowed.Version > since && Covers(allowed.Path, path));

    /// <summary>The path is a part of the JSON of a command that this code has.</summary>
    internal bool IsWithinCommand(string path) => _handlers.Exists(handler => handler.Shape is not null && handler.Name != path && Covers(handler.Name, path));

    /// <summary>Tells which paths of the state all members have, and read alike, at this entry. It may be used later, on any thread.</summary>
    internal Func<string, bool> SharedPaths()
    {
        string[] changed = [.. _allowedChanges.Where(allowed => allowed.Version > ActiveVersion).Select(static allowed => allowed.Path)];
        bool IsUnchanged(string path) => !changed.Any(allowed => Covers(allowed, Capabilities.State + path));

        HashSet<string> active = [.. (_active?.Names ?? [])
            .Where(static name => name.StartsWith(Capabilities.State, StringComparison.Ordinal))
            .Select(static name => name[Capabilities.State.Length..])];
        return active.Count == 0 ? IsUnchanged : active.Where(IsUnchanged).ToHashSet().Contains;
    }

    /// <exception cref="StateDamagedException">Only another member's state can carry this one past the rules that are gone.</exception>
    internal void RequireRules()
    {
        if (ActiveVersion < OldestCodeVersion)
        {
            throw new StateDamagedException(
                $"the entry after {Applied.Index} needs the rules of version {ActiveVersion}, and {nameof(OldestCodeVersion)} is {OldestCodeVersion}");
        }
    }

    private static bool Covers(string allowed, string path) =>
        path.StartsWith(allowed, StringComparison.Ordinal) && (path.Length == allowed.Length || path[allowed.Length] is '.' or '[' or ':' or '=');

    /// <summary>A fix may also add or delete the newest one. A compiled expression has no declaring type, and cannot be read.</summary>
    private (int, string)[] HashPendingMigrations() =>
    [
        .. from version in _migrations.Keys.Union([CodeVersion])
           where version > Math.Max(_active?.Version ?? 1, OldestCodeVersion)
           let method = _migrations.GetValueOrDefault(version)?.Method
           select (version, $"{(method?.DeclaringType is null ? 0 : Instructions.HashOf(method)):x}"),
    ];

    /// <summary>Until its version is active, the log has the properties that this code has removed from a command.</summary>
    private bool DropsPropertiesOf(CommandHandler handler)
    {
        foreach ((int version, string path) in _allowedChanges)
        {
            if (version > ActiveVersion && Covers(handler.Name, path))
            {
                return true;
            }
        }

        return false;
    }

    private void RequireDeclaredVersions()
    {
        int newest = _allowedChanges.Select(static allowed => allowed.Version).Concat(_migrations.Keys).Append(OldestCodeVersion).Max();
        if (newest > CodeVersion)
        {
            throw new InvalidOperationException($"{GetType().Name} declares version {newest}, and its {nameof(CodeVersion)} is {CodeVersion}. Raise that.");
        }
    }
}
