using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Containers;

/// <summary>Files or variables that a container gets from elsewhere.</summary>
/// <param name="Origin">Its value is a path or the name of a ConfigMap.</param>
/// <param name="IsEnvironment">It has variables, and no files.</param>
internal sealed record Mount(Entry Origin, bool IsEnvironment = false);

/// <summary>A Kubernetes resource.</summary>
internal sealed record Definition(Entry Kind, string Name, string? Namespace);

/// <summary>Containers that are alike: a service of Compose, a container of a Kubernetes workload, or those that an operator makes.</summary>
internal sealed partial record Service(Entry Origin, string Name, string? Image)
{
    public string Command { get; init; } = string.Empty;

    /// <summary>Null where a variable or another resource decides.</summary>
    public int? Replicas { get; init; } = 1;

    public bool IsPod { get; init; }

    /// <summary>Null in Compose.</summary>
    public Definition? Definition { get; init; }

    /// <summary>It runs to its end, so it is no server.</summary>
    public bool IsJob { get; init; }

    /// <summary>Compose builds its image.</summary>
    public bool IsBuilt { get; init; }

    /// <summary>False when its data go with the container.</summary>
    public bool HasVolume { get; init; } = true;

    public Mount[] Mounts { get; init; } = [];

    /// <summary>Host names, and host:port, under which clients reach it.</summary>
    public string[] Addresses { get; init; } = [];

    /// <summary>The image without its registry and tag.</summary>
    public string Program => Reference.Split(':', '@')[0];

    public bool IsBitnami => Image?.Contains("bitnami", StringComparison.Ordinal) == true;

    /// <summary>Null for a tag such as "latest".</summary>
    public Version? Version => Tag().Match(Reference) is { Success: true } tag
        ? new Version(int.Parse(tag.Groups[1].Value, null), tag.Groups[2].Success ? int.Parse(tag.Groups[2].Value, null) : 99)
        : null;

    private string Reference => Placeholders.WithDefaults(Image ?? string.Empty).Split('/')[^1];

    /// <summary>Null for a variable.</summary>
    public static int? Count(Entry? replicas, int? otherwise = 1) => replicas is null ? otherwise
        : int.TryParse(Placeholders.WithDefaults(replicas.Value), null, out int count) && count is >= 0 and <= 10_000 ? count
        : null;

    /// <summary>Joins arguments, and keeps the spaces in a NAME=VALUE together.</summary>
    public static string CommandOf(IEnumerable<Entry> words) => string.Join(' ', words.Select(static word =>
        word.Name.StartsWith('[') && SpacedPair().Match(word.Value) is { Success: true } pair ? $"{pair.Groups[1]}=\"{pair.Groups[2]}\"" : word.Value));

    /// <summary>The flags of a command line, and the line itself.</summary>
    public static IEnumerable<Entry> SettingsOf(Entry[] words, string section)
    {
        if (words is not [var first, ..])
        {
            return [];
        }

        Entry command = first with { Notation = Notation.Script, Section = section, Name = "command", Value = CommandOf(words) };
        return PropertiesSyntax.WithFlags(command);
    }

    [GeneratedRegex(@"^[^:@]*:v?([0-9]{1,3})(?![0-9a-f])(?:\.([0-9]{1,3}))?")]
    private static partial Regex Tag();

    [GeneratedRegex("""^([a-z_.-]+)=([^"'\n]* [^"'\n]*)$""")]
    private static partial Regex SpacedPair();
}
