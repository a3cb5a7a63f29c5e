using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Systems;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>What one program's configuration means for its model.</summary>
internal abstract class Dialect
{
    protected const string NotInFiles = "the files do not say";

    protected static readonly string[] On = ["true", "on", "yes", "1", "t", "y"], Off = ["false", "off", "no", "0", "f", "n"];

    public static IReadOnlyList<Dialect> All { get; } =
        [new KafkaDialect(), new PostgresDialect(), new MongoDialect(), new RedisDialect(), new ZooKeeperDialect(), new CassandraDialect(), new EtcdDialect()];

    /// <summary>Its models; the first is the usual one.</summary>
    public abstract string[] Systems { get; }

    /// <summary>Parts of its files' names.</summary>
    protected abstract string[] FileNames { get; }

    /// <summary>The syntax of its files that are not YAML.</summary>
    public virtual Notation Lines => Notation.Property;

    /// <summary>Official names that matter, besides the keys that <see cref="Read"/> consults.</summary>
    public virtual string[] OtherNames => [];

    /// <summary>Keys that no other program has.</summary>
    protected abstract string[] Marks { get; }

    /// <summary>Whether a service of Compose can hold its whole configuration.</summary>
    protected virtual bool ReadsCompose => false;

    public virtual bool Recognizes(Document document) =>
        (ReadsCompose || !document.IsService) && document.Entries.Select(entry => KeyOf(document, entry).Name).Intersect(Marks).Any();

    /// <summary>True for a service of Compose that runs this program, whose settings are not read there.</summary>
    public virtual bool IsUnreadServer(Document service) => false;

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

    /// <summary>Without its registry and tag.</summary>
    protected static string? ImageOf(Document service) => service.Image?.Split('/')[^1].Split(':', '@')[0];

    protected static string? After(string prefix, string text) => text.StartsWith(prefix, StringComparison.Ordinal) ? text[prefix.Length..] : null;
}
