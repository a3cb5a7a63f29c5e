namespace Veche.Lab.Configuration.Syntax;

/// <summary>How a name and its value are written.</summary>
internal enum Notation
{
    Property,
    Postgres,
    Directive,
    Yaml,
    Environment,
    Flag,
    Uri,

    /// <summary>Stands for settings that could not be read, such as an include. The name says why.</summary>
    Unread,
}

/// <summary>One setting as a file has it. The value may be a password, so it is printed only after a model has accepted it.</summary>
internal sealed record Entry(string File, int Line, Notation Notation, string Name, string Value)
{
    /// <summary>In YAML, the keys above it, joined with dots.</summary>
    public string Section { get; init; } = string.Empty;

    public string Path => Section.Length == 0 || Name.StartsWith('[') ? Section + Name : $"{Section}.{Name}";

    public string Place => $"{File}:{Line}";

    /// <summary>What to write, and where.</summary>
    public Edit With(string name, string value) => new(Section.Length == 0 ? File : $"{File}, under {Section}", Notation switch
    {
        Notation.Postgres => $"{name} = {value}",
        Notation.Directive => $"{name} {value}",
        Notation.Yaml => $"{name}: {(value is "on" or "off" ? $"\"{value}\"" : value)}",
        Notation.Flag => $"--{name}={value}",
        _ => $"{name}={value}",
    });

    public override string ToString() => Place;
}

/// <summary>A line that the user is advised to write.</summary>
internal sealed record Edit(string Where, string Text);

/// <summary>The settings of one process: a file with its includes, a YAML document, a service of Compose, or a connection string.</summary>
internal sealed record Document(string Name, IReadOnlyList<Entry> Entries)
{
    /// <summary>A service of Compose.</summary>
    public bool IsService { get; init; }

    /// <summary>From <c>--set</c>, which wins over files.</summary>
    public bool IsOverride { get; init; }

    /// <summary>The top-level keys of YAML.</summary>
    public HashSet<string> Sections { get; } =
        [.. Entries.Where(static entry => entry.Notation == Notation.Yaml).Select(static entry => entry.Path.Split('.')[0])];

    public HashSet<string> Names { get; } = [.. Entries.Select(static entry => entry.Name)];

    public string? Image => IsService ? Entries.FirstOrDefault(static entry => entry.Name == "image")?.Value : null;
}
