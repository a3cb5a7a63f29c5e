using System.Text.RegularExpressions;
using Veche.Lab.Assessing;
using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Settings;

namespace Veche.Lab.Configuration;

/// <summary>Looks among what a dialect has not used for signs that the answer would be about defaults, and not about the user's set-up.</summary>
internal static partial class Leftovers
{
    public static void AddGaps(Dialect dialect, Reading reading)
    {
        HashSet<Document> explained = [];
        foreach (Document document in reading.Documents)
        {
            // What another container hides can add a weaker topic or client, but makes none of the known ones safe.
            Doubt doubt = (document.Service ?? document.MountedBy) is { } service && reading.Containers.All(server => server.Service != service)
                ? Doubt.Kept | Doubt.Recovery
                : Doubt.All;
            foreach (Entry entry in document.Entries.Where(entry => !reading.IsConsulted(entry)))
            {
                if (entry.Notation == Notation.Unread && dialect.AssumptionFor(entry) is { } assumption)
                {
                    reading.Assume($"{assumption} ({entry.Place})");
                }
                else if (WhyUnknown(dialect, reading, document, entry) is { } why)
                {
                    reading.Gap(entry, why, doubt);
                    explained.Add(document);
                }
            }
        }

        foreach (IGrouping<string, Document> file in reading.Documents.Where(static document => document is { IsOverride: false, MountedBy: null })
            .GroupBy(static document => document.Name))
        {
            IEnumerable<Document> mounted = reading.Documents.Where(document => document.MountedBy is { } by && file.Any(own => own.Service == by));
            if (!file.Concat(mounted).Any(document => dialect.Has(document) || explained.Contains(document) || document.Entries.Any(reading.IsConsulted)))
            {
                reading.Gap(null, $"nothing in {file.Key} shows that it configures this system; leave it out to judge the defaults");
            }
        }

        AddContainerGaps(dialect, reading);
    }

    /// <summary>
    /// The first of the names that stands in a text, in any spelling: min.insync.replicas is in MIN_INSYNC_REPLICAS and in MinInSyncReplicas.
    /// </summary>
    public static string? NameIn(string text, IEnumerable<string> names)
    {
        string[] words = Separator().Split(text);
        return names.FirstOrDefault(name => string.Concat(Separator().Split(name)) is var letters && words.Where((_, first) => Spell(first, letters)).Any());

        bool Spell(int word, ReadOnlySpan<char> letters)
        {
            for (; word < words.Length && words[word].Length > 0 && letters.StartsWith(words[word], StringComparison.OrdinalIgnoreCase); word++)
            {
                letters = letters[words[word].Length..];
            }

            return letters.IsEmpty;
        }
    }

    private static string? WhyUnknown(Dialect dialect, Reading reading, Document document, Entry entry)
    {
        if (entry.Notation == Notation.Unread)
        {
            return entry.Name;
        }

        // Such as the values of a Helm chart, from which a tool makes the real file.
        if (entry is { Notation: Notation.Yaml, Section.Length: > 0 } && !document.IsService
            && reading.Setup.Settings.Matching(entry.Name) is [not InertSetting and var setting] && !reading.IsSet(setting))
        {
            return $"{entry.Name} is in a section where the program does not read it; move it, or use --set";
        }

        // The options of a connection string are entries of their own.
        string value = ConnectionString.IsOne(entry.Value) ? string.Empty : PropertiesSyntax.RestOf(entry);
        return NameIn($"{document.NameOf(entry)} = {value}", dialect.DecisiveNames.Where(name => !dialect.IsSettled(reading, name))) is { } decisive
            ? $"{decisive} stands where it is not read; give its value with --set, or leave this out"
            : null;
    }

    private static void AddContainerGaps(Dialect dialect, Reading reading)
    {
        if (reading.Containers.Count > 0 && reading.Setup.Servers > 1)
        {
            reading.Assume("each container has a machine and a disk of its own");
        }

        // Their servers would be counted together.
        Containers.Definition[] definitions = [.. reading.Containers.Select(static server => server.Service!.Definition).OfType<Containers.Definition>()];
        string? space = definitions.Select(static definition => definition.Namespace).FirstOrDefault(static name => name is not null);
        if (definitions.Distinct().GroupBy(static definition => (definition.Kind.Value, definition.Name)).SelectMany(static same => same.Skip(1))
            .Concat(definitions.Where(definition => (definition.Namespace ?? space) != space)).FirstOrDefault() is { } other)
        {
            reading.Gap(other.Kind, "this is a second cluster, with the same name or in another namespace; check the resources of each by themselves");
        }

        foreach (Containers.Service server in reading.Containers.Select(static container => container.Service!).Where(static server => server.Replicas != 0))
        {
            if (server.IsBuilt || (server.Image is not null && !dialect.HasImage(server)))
            {
                reading.Gap(server.Origin, "the settings that are built into this image are not known; check its own files");
            }

            if (!server.HasVolume)
            {
                const string Why = "without a persistent volume a new container has no data, which is not modelled";
                reading.Gap(server.Origin, Why, Doubt.Kept | Doubt.Recovery, During.Faults);
            }
        }
    }

    [GeneratedRegex("[^A-Za-z0-9]+|(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")]
    public static partial Regex Separator();
}
