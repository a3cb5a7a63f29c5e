using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Systems;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>What one program's configuration means for its model.</summary>
internal abstract class Dialect
{
    protected static readonly string[] On = ["true", "on", "yes", "1", "t", "y"], Off = ["false", "off", "no", "0", "f", "n"];

    public static IReadOnlyList<Dialect> All { get; } =
    [
        new KafkaDialect(), new PostgresDialect(), new MongoDialect(), new RedisDialect(), new ZooKeeperDialect(), new CassandraDialect(),
        new ClickHouseDialect(), new EtcdDialect(),
    ];

    /// <summary>Its models; the first is the usual one.</summary>
    public abstract string[] Systems { get; }

    public virtual string Name => Systems[0];

    /// <summary>Parts of its files' names.</summary>
    public abstract string[] FileNames { get; }

    /// <summary>The syntax of its files that are not YAML.</summary>
    public virtual Notation Lines => Notation.Property;

    /// <summary>Official names that matter, besides the keys that <see cref="Read"/> consults.</summary>
    public virtual string[] OtherNames => [];

    /// <summary>Keys that no other program has.</summary>
    protected abstract string[] Marks { get; }

    /// <summary>The images whose start scripts are known, without registry and tag. A name may begin or end with a star.</summary>
    protected abstract string[] Images { get; }

    /// <summary>The commands that start its server.</summary>
    protected abstract string[] Programs { get; }

    /// <summary>The other commands of its images.</summary>
    protected abstract string[] Tools { get; }

    /// <summary>Names on which the verdict depends. One that stands where it is not read leaves the verdict unknown.</summary>
    public abstract string[] DecisiveNames { get; }

    /// <summary>True for one of those that the reading has taken from elsewhere.</summary>
    public virtual bool IsSettled(Reading reading, string name) => false;

    /// <summary>Whether a document has one of those names, or is a connection string for this program.</summary>
    public bool IsMentionedBy(Document document) => document.IsUri ? Has(document) : Mention([document], DecisiveNames);

    public int MarksIn(Document document) => document.Entries.Where(static entry => entry.Notation is not (Notation.Script or Notation.Unread))
        .Select(entry => KeyOf(document, entry).Name).Intersect(Marks).Count();

    /// <summary>By its settings. A container's flags and variables are too short to tell a program by.</summary>
    public virtual bool Recognizes(Document document) => document is { IsService: false, ConfigMap: null } && MarksIn(document) > 0;

    /// <summary>Whether a document that it recognizes has only a client's settings.</summary>
    public virtual bool IsClient(Document document) => document.IsUri;

    public bool HasImage(Service service) => Images.Any(image => System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(image, service.Program));

    /// <summary>True for a container that runs its server.</summary>
    public virtual bool IsServer(Document document) => document.Service is { IsJob: false } service && (HasImage(service)
        ? Runs(service, Programs) || !Runs(service, Tools)
        : Programs.Contains(Path.GetFileName(service.Command.Split(' ')[0])));

    /// <summary>Whether a document bears on the answer at all.</summary>
    public bool Has(Document document) => Recognizes(document) || IsServer(document) || (document.Service is { } service && HasImage(service));

    public bool RecognizesName(string file) => FileNames.Any(part => Path.GetFileName(file).Contains(part, StringComparison.OrdinalIgnoreCase));

    public virtual LabSystem SystemOf(IReadOnlyList<Document> documents, LabSystem? asked) => asked ?? Catalogue.Find(Systems[0]);

    public abstract Key KeyOf(Document document, Entry entry);

    /// <summary>True for a <c>--set</c> that says more about an installation than the model's setting of that name keeps.</summary>
    public virtual bool Refines(string name, string value) => false;

    public abstract void Read(Reading reading);

    /// <summary>How the user gives a setting of the model this value.</summary>
    public abstract Edit Spell(Reading reading, string name, string value);

    /// <summary>What something unread is known to hold, if that has no bearing; otherwise null.</summary>
    public virtual string? AssumptionFor(Entry unread) => null;

    /// <summary>Changes the entry that has set it; null without one.</summary>
    protected static Edit? InPlace(Reading reading, string name, string value) => reading.OriginOf(name) is { } entry ? entry.With(entry.Name, value) : null;

    protected static string FileWith(Reading reading, string usual, params string[] keys) => reading.DocumentsWith(keys).FirstOrDefault()?.Name ?? usual;

    protected static bool Runs(Service service, string[] commands) =>
        service.Command.Split([' ', '\n', '\t', '/', '"', '\'', ';', '('])
            .Any(word => commands.Contains(word.EndsWith(".sh", StringComparison.Ordinal) ? word[..^3] : word));

    /// <summary>Whether the containers' names, commands or variables have one of these words.</summary>
    protected static bool Mention(IEnumerable<Document> documents, params string[] words) => documents.Any(document =>
        document.Entries.Select(static entry => $"{entry.Name} {PropertiesSyntax.RestOf(entry)}").Append($"{document.Service?.Name} {document.Service?.Image}")
            .Any(text => Leftovers.NameIn(text, words) is not null));

    protected static string? After(string prefix, string text) => text.StartsWith(prefix, StringComparison.Ordinal) ? text[prefix.Length..] : null;
}
