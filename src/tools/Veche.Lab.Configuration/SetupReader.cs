using Veche.Lab.Assessing;
using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Lab.Configuration;

/// <summary>Makes a set-up of files, connection strings and <c>--set</c>, for every command of the laboratory.</summary>
/// <param name="System">Null to recognize it.</param>
/// <param name="Files">Paths and connection strings.</param>
/// <param name="Sets">The texts of <c>--set</c>.</param>
/// <param name="Servers">From <c>--servers</c>.</param>
internal sealed record SetupReader(string? System, string[] Files, string[] Sets, int? Servers)
{
    private const string SetName = "--set";
    private const int MaxDocuments = 256;

    /// <summary>Even without a file, what is left out has the program's default and not the model's.</summary>
    public bool IsInstallation { get; init; }

    /// <summary>Where the command takes the name of a system.</summary>
    public string HowToName { get; init; } = "before the files";

    /// <summary>For arguments of which the first may name a system.</summary>
    public static SetupReader Of(string[] arguments, string[] sets, int? servers) =>
        arguments is [var first, .. var rest]
            && first != SourceFiles.StandardInput && !(rest.Length == 0 && Directory.Exists(first) && sets.Length == 0)
            && (Catalogue.Named(first) is not null || (!Path.Exists(first) && first.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter == '-')))
            ? new SetupReader(first, rest, sets, servers)
            : new SetupReader(null, arguments, sets, servers);

    public Source[] Load()
    {
        var files = new SourceFiles();
        return
        [
            .. Files.Distinct().Select(file =>
                IsUri(file) ? new Source("connection string", file) : new Source(file == SourceFiles.StandardInput ? "stdin" : file, files.Read(file))),
        ];
    }

    /// <exception cref="LabException">The input cannot be read. The message has no value of a file.</exception>
    public Setup Read() => Read(new Cluster(string.Empty, null, Load()));

    /// <inheritdoc cref="Read()"/>
    public Setup Read(Cluster cluster)
    {
        var files = new SourceFiles();
        Source[] sources = cluster.Sources;
        LabSystem? asked = System is null ? null : Catalogue.Find(System);
        Dialect? dialect = asked is null
            ? cluster.Dialect ?? Recognition.Of(sources.Length > 0 ? sources : Sets.Select(static text => new Source(SetName, text)), files, HowToName)
            : Dialect.All.FirstOrDefault(known => known.Systems.Contains(asked.Name));
        if (dialect is null)
        {
            return sources.Length == 0
                ? WithReplicas(Begin(asked!, Sets.SelectMany(SettingText.Read)))
                : throw new LabException($"the files of {asked!.Name} are not read; give its settings with --set");
        }

        List<Document> documents = [.. Recognition.DocumentsFor(dialect, sources, files, cluster.Takes)];
        List<KeyValuePair<string, string>> direct = [];
        List<Entry> typed = [];
        SettingValues model = dialect.SystemOf(documents, asked).With([]);
        bool isInstallation = IsInstallation || sources.Length > 0;
        foreach (string text in Sets.Select(static text => text.ReplaceLineEndings("\n").TrimEnd()))
        {
            bool isOneLine = !text.Contains('\n', StringComparison.Ordinal);
            if (PairsOf(text) is { } pairs && (pairs.All(IsModelled) || (isOneLine && !IsUri(text))))
            {
                direct.AddRange(pairs.Where(IsModelled));
                typed.AddRange(pairs.Where(pair => !IsModelled(pair))
                    .Select(static pair => new Entry(SetName, 1, Notation.Property, pair.Key, pair.Value.Trim('\'', '"'))));
            }
            else if (!isOneLine || IsUri(text) || text.StartsWith('{') || (dialect.Lines == Notation.Directive && text.Contains(' ', StringComparison.Ordinal)))
            {
                documents.AddRange(
                    Recognition.DocumentsFor(dialect, [new Source(SetName, text)], files).Select(static document => document with { IsOverride = true }));
                isInstallation |= !isOneLine || text.StartsWith('{');
            }
            else
            {
                throw new LabException("--set: write NAME=VALUE");
            }
        }

        documents.AddRange(typed.Select(static entry => new Document(SetName, [entry]) { IsOverride = true }));
        Reading reading = Interpret(dialect, Begin(dialect.SystemOf(documents, asked), direct), documents, isInstallation);

        // A single NAME=VALUE without a bearing is more likely a typing error than part of a file.
        return reading.Ignored.Intersect(typed).FirstOrDefault(entry => model.Matching(entry.Name).Length == 0) is { } unknown
            ? throw new LabException(
                $"there is no setting '{unknown.Name}'; there are {string.Join(", ", reading.Setup.System.Settings.Select(static known => known.Name))}")
            : WithReplicas(reading.Setup);

        bool IsModelled(KeyValuePair<string, string> pair) => model.Matching(pair.Key).Length > 0 && !(IsInstallation && dialect.Refines(pair.Key, pair.Value));
    }

    private static bool IsUri(string text) => text.Split('=')[0].Contains("://", StringComparison.Ordinal);

    /// <summary>Null for text in another syntax than NAME=VALUE.</summary>
    private static KeyValuePair<string, string>[]? PairsOf(string text)
    {
        try
        {
            return [.. SettingText.Read(text)];
        }
        catch (LabException)
        {
            return null;
        }
    }

    private Setup Begin(LabSystem system, IEnumerable<KeyValuePair<string, string>> pairs)
    {
        KeyValuePair<string, string>[] given = [.. pairs];
        var setup = new Setup(system) { Settings = system.With(given), Servers = Servers ?? 3 };
        setup.Used.AddRange(given.SelectMany(pair => setup.Settings.Matching(pair.Key)).Distinct()
            .Select(setting => new UsedSetting(setting.Name, setup.Settings.TextOf(setting), SetName, null)));
        return setup;
    }

    private Reading Interpret(Dialect dialect, Setup setup, List<Document> documents, bool isInstallation)
    {
        Reading reading = documents.Count <= MaxDocuments
            ? new Reading(setup, documents, dialect) { GivenServers = Servers, IsInstallation = isInstallation }
            : throw new LabException($"a configuration has at most {MaxDocuments} YAML documents, services and connection strings; give those of one cluster");
        dialect.Read(reading);
        Leftovers.AddGaps(dialect, reading);
        NearMisses.AddNotes(dialect, reading);
        Gap[] gaps = [.. setup.Gaps.Distinct().Select(gap => gap with { LeavesDeathCertain = setup.LosesWithAMachine })];
        setup.Gaps.Clear();
        setup.Gaps.AddRange(gaps);
        setup.Origin = reading.Containers.Select(static container => container.Service!.Origin)
            .Concat(documents.Where(static document => !document.IsOverride).SelectMany(static document => document.Entries)).FirstOrDefault();
        setup.ServerNames = [.. reading.Containers.Select(static container => container.Service!.Name).Distinct()];
        (setup.Ignored, setup.Spell) = (reading.Ignored.Count(), (name, value) => dialect.Spell(reading, name, value));
        return reading;
    }

    /// <summary>Brokers without a replica of a partition do not matter to it.</summary>
    private Setup WithReplicas(Setup setup)
    {
        if (setup.System.ServersFor(setup.Settings) is { } replicas && !(Servers < replicas))
        {
            setup.Servers = replicas;
            if (Servers > replicas)
            {
                setup.Assumed.Add($"one partition is judged, with replicas on {replicas} of the {Servers} brokers");
            }
        }

        return setup;
    }
}
