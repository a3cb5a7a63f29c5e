using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Settings;

namespace Veche.Lab.Configuration;

/// <summary>What an entry means to its program.</summary>
/// <param name="Name">The official name, whatever the spelling.</param>
/// <param name="Rank">A higher one wins, as a topic's setting over the broker's.</param>
/// <param name="Scope">Tells apart entries of one document that do not override one another, such as those of two monitored masters.</param>
internal sealed record Key(string Name, int Rank = 0, string Scope = "");

/// <summary>Resolves precedence among entries, and records in a set-up what a dialect makes of them.</summary>
internal sealed partial class Reading
{
    private readonly ILookup<string, (Document Document, Entry Entry, Key Key)> _entries;
    private readonly HashSet<Entry> _consulted = [];
    private readonly HashSet<string> _sought = [];
    private readonly Dictionary<string, Entry> _origins = [];

    /// <summary>Settings that <c>--set</c> has decided.</summary>
    private readonly HashSet<string> _fixed;

    public Reading(Setup setup, IReadOnlyList<Document> documents, Dialect dialect)
    {
        (Setup, Documents, _fixed) = (setup, documents, [.. setup.Used.Select(static used => used.Name)]);
        _entries = documents
            .SelectMany(document => document.Entries.Where(static entry => entry.Notation is not (Notation.Unread or Notation.Script))
                .Select(entry => (document, entry, Key: dialect.KeyOf(document, entry))))
            .ToLookup(static found => found.Key.Name);
        Containers = [.. documents.Where(dialect.IsServer)];
    }

    public Setup Setup { get; }

    public IReadOnlyList<Document> Documents { get; }

    /// <summary>False when a few settings only change a model's defaults, and describe no installation.</summary>
    public bool IsInstallation { get; init; }

    /// <summary>Documents that each configure a whole server, so that a setting which one omits has its default there.</summary>
    public IReadOnlyList<Document> Peers { get; set; } = [];

    public IEnumerable<string> Keys => _entries.Select(static entries => entries.Key);

    public IEnumerable<Entry> Ignored => Keys.SelectMany(All).Where(entry => !_consulted.Contains(entry));

    /// <summary>The keys that bear on the answer, whether or not the files have them.</summary>
    public IReadOnlySet<string> Sought => _sought;

    public bool IsConsulted(Entry entry) => _consulted.Contains(entry);

    public bool Has(params string[] keys) => keys.Any(_entries.Contains);

    public IEnumerable<Entry> All(string key) => _entries[key].Select(static found => found.Entry);

    /// <summary>The same, and they no longer count as having no bearing.</summary>
    public IEnumerable<Entry> Consult(string key)
    {
        _sought.Add(key);
        _consulted.UnionWith(All(key));
        return All(key);
    }

    public Document[] DocumentsWith(params string[] keys) => [.. keys.SelectMany(key => _entries[key]).Select(static found => found.Document).Distinct()];

    public bool IsSet(Setting setting) => _fixed.Contains(setting.Name) || _origins.ContainsKey(setting.Name);

    public Entry? OriginOf(string setting) => _origins.GetValueOrDefault(setting);

    /// <summary>The entries that take effect: the last of each document, at the highest rank. A variable without a default becomes a gap.</summary>
    public Entry[] Effective(string key, Doubt doubt = Doubt.All)
    {
        Consult(key);
        return
        [
            .. _entries[key].GroupBy(static found => (found.Document.IsOverride, found.Key.Rank)).OrderBy(static rank => rank.Key).TakeLast(1)
                .SelectMany(static rank => rank.GroupBy(static found => (found.Document.IsOverride ? null : found.Document, found.Key.Scope)))
                .Select(same => Resolve(key, same.Last().Entry, doubt))
                .OfType<Entry>(),
        ];
    }

    /// <summary>Gives a setting of the model the value that the files have for it.</summary>
    /// <param name="setting">The model's setting.</param>
    /// <param name="values">What the program accepts; null for the same as the model.</param>
    /// <param name="key">Its name in files, if that differs.</param>
    /// <param name="doubt">What is unknown if there is no single value that the model has.</param>
    public void Use(Setting setting, Values? values = null, string? key = null, Doubt doubt = Doubt.All)
    {
        key ??= setting.Name;
        if (_fixed.Contains(setting.Name))
        {
            Consult(key);
            return;
        }

        values ??= setting is NumberSetting ? Values.Integer : new Values($"one of {setting.Values}", setting.Normalize);
        (Entry Entry, string? Value)[] found = [.. Effective(key, doubt).Select(entry => (entry, setting.Normalize(Parse(key, entry, values))))];
        if (found is not [var (first, value), ..])
        {
            return;
        }

        if (value is null)
        {
            Gap(first, $"{key} has a value that is not modelled; the model has {setting.Values}", doubt);
            return;
        }

        Document[] having = DocumentsWith(key);
        bool isOnSomePeers = having.All(Peers.Contains) && Peers.Except(having).Any() && value != Setup.Settings.TextOf(setting);
        if ((found.FirstOrDefault(other => other.Value != value).Entry?.Place ?? (isOnSomePeers ? Peers.Except(having).First().Name : null)) is { } place)
        {
            Gap(first, $"{key} differs in {place}, and the model has one value for all; choose it with --set", doubt);
        }

        Set(setting, value, first);
    }

    /// <summary>Sets a value that the dialect has worked out from an entry.</summary>
    public void Set(Setting setting, string value, Entry origin)
    {
        if (!_fixed.Contains(setting.Name))
        {
            (Setup.Settings, _origins[setting.Name]) = (Setup.Settings.With(setting.Name, value), origin);
            bool isFullName = origin.Notation is not (Notation.Yaml or Notation.Directive) || origin.Name.All(static letter => !char.IsLower(letter));
            Note(setting.Name, value, origin, isFullName ? origin.Name : null);
        }
    }

    /// <summary>The same, and no other entry changes it.</summary>
    public void Fix(Setting setting, string value, Entry origin)
    {
        Set(setting, value, origin);
        _fixed.Add(setting.Name);
    }

    /// <summary>Lists an entry as used.</summary>
    public void Note(string name, string value, Entry origin, string? writtenAs = null)
    {
        _consulted.Add(origin);
        Setup.Used.Add(new UsedSetting(name, value, origin.File, origin.Line) { WrittenAs = writtenAs ?? name });
    }

    /// <summary>The program's default, where the model has another.</summary>
    public void Default(Setting setting, string value)
    {
        if (IsInstallation && !IsSet(setting))
        {
            Setup.Settings = Setup.Settings.With(setting.Name, value);
        }
    }

    /// <summary>Names those of these settings that were not given, with the values that the runs use.</summary>
    public void AssumeDefaults(string whose, params Setting[] settings)
    {
        string[] unset = [.. settings.Where(setting => !IsSet(setting)).Select(setting => $"{setting.Name}={Setup.Settings.TextOf(setting)}")];
        if (unset.Length > 0)
        {
            Assume($"{whose} {string.Join(", ", unset)}");
        }
    }

    public void Assume(string text)
    {
        if (IsInstallation)
        {
            Setup.Assumed.Add(text);
        }
    }

    /// <summary>A setting that the model lacks. It is a gap unless it has a value at which the program behaves as the model does.</summary>
    public void Unmodelled(string key, string[] harmless, Doubt doubt, During during = During.Faults)
    {
        if (Effective(key, doubt).FirstOrDefault(entry => !harmless.Contains(entry.Value, StringComparer.OrdinalIgnoreCase)) is { } other)
        {
            Gap(other, harmless is [[_, ..] usual, ..] ? $"{key} is modelled only as {usual}" : $"{key} is not modelled", doubt, during);
        }
    }

    public void Remark(Entry entry, string text) => Setup.Notes.Add($"{entry.Place}: {text}");

    public void Gap(Entry? entry, string text, Doubt doubt = Doubt.All, During during = During.Always) =>
        Setup.Gaps.Add(new Gap(entry is null ? text : $"{entry.Place}: {text}", doubt, during));

    public static string Parse(string key, Entry entry, Values values) =>
        values.Parse(entry.Value) ?? throw new LabException($"{entry.Place}: {key} must be {values.Expected}{HintFor(entry.Value)}");

    private static string? HintFor(string value) =>
        value.Contains('#', StringComparison.Ordinal) ? "; a comment needs a line of its own here"
        : value is ['"' or '\'', ..] ? "; remove the quotes, which are part of the value here"
        : null;

    private Entry? Resolve(string key, Entry entry, Doubt doubt)
    {
        if (Placeholders.FirstIn(entry.Value) is not { } variable)
        {
            return entry;
        }

        if (Placeholders.SetByDotEnv(entry) is { } set)
        {
            Gap(entry, $"{key} depends on {set}, which .env sets; check the output of 'docker compose config'", doubt);
            return null;
        }

        string value = Placeholders.WithDefaults(entry.Value);
        if (Placeholders.FirstIn(value) is not null)
        {
            Gap(entry, $"{key} depends on the variable {variable}; write its value, or use --set", doubt);
            return null;
        }

        Assume($"{variable} is not set ({entry.Place})");
        return entry with { Value = value };
    }
}
