using Veche.Lab.Configuration.Containers;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>The settings of one process: a file with its includes, a YAML document, a container, or a connection string.</summary>
internal sealed record Document(string Name, IReadOnlyList<Entry> Entries)
{
    public Service? Service { get; init; }

    public bool IsService => Service is not null;

    /// <summary>The container that gets this file.</summary>
    public Service? MountedBy { get; init; }

    /// <summary>The name of the operator's cluster that this resource belongs to.</summary>
    public string? Resource { get; init; }

    /// <summary>Its name, if it is a ConfigMap.</summary>
    public string? ConfigMap { get; init; }

    /// <summary>An operator or a chart that is not known makes a cluster of this resource.</summary>
    public bool IsUnreadCluster { get; init; }

    /// <summary>From <c>--set</c>, which wins over files.</summary>
    public bool IsOverride { get; init; }

    /// <summary>The top-level keys of a YAML file.</summary>
    public HashSet<string> Sections =>
        IsService ? [] : field ??= [.. Entries.Where(static entry => entry.Notation == Notation.Yaml).Select(static entry => entry.Path.Split('.')[0])];

    public HashSet<string> Names => field ??= [.. Entries.Select(static entry => entry.Name)];

    public bool IsUri => Entries is [{ Notation: Notation.Uri }, ..];

    /// <summary>Settings of something that runs no server. They are only searched for names that matter, and for connection strings.</summary>
    public static Document ToSearch(Entry origin, string name, IEnumerable<Entry> entries) =>
        new(origin.File, [.. entries.Select(static entry => entry with { Notation = Notation.Script })])
        {
            Service = new Service(origin, name, null) { IsJob = true },
        };

    /// <summary>What the program knows the entry as. It does not see the sections of the file that describes its container.</summary>
    public string NameOf(Entry entry) => IsService ? entry.Name : entry.Path;

    /// <summary>Documents are told apart by identity, and their cached names do not count.</summary>
    public bool Equals(Document? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => Entries.GetHashCode();
}
