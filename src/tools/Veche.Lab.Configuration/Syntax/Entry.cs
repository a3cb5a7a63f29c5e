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
    Xml,

    /// <summary>A command line or a script. It is only searched for names that matter.</summary>
    Script,

    /// <summary>Stands for settings that could not be read, such as an include. The name says why.</summary>
    Unread,
}

/// <summary>One setting as a file has it. The value may be a password, so it is printed only after a model has accepted it.</summary>
internal sealed record Entry(string File, int Line, Notation Notation, string Name, string Value)
{
    /// <summary>In YAML, the keys above it, joined with dots.</summary>
    public string Section { get; init; } = string.Empty;

    /// <summary>The option whose argument it is, such as <c>--config</c>.</summary>
    public string Carrier { get; init; } = string.Empty;

    /// <summary>The flags in its value are entries of their own.</summary>
    public bool HasFlagsApart { get; init; }

    public string Path => Section.Length == 0 || Name.StartsWith('[') ? Section + Name : $"{Section}.{Name}";

    public string Place => $"{File}:{Line}";

    /// <summary>What to write, and where.</summary>
    public Edit With(string name, string value) => new(Section.Length == 0 ? File : $"{File}, under {Section}", Notation switch
    {
        Notation.Postgres => $"{name} = {value}",
        Notation.Directive => $"{name} {value}",
        Notation.Yaml => $"{name}: {(value is "on" or "off" ? $"\"{value}\"" : value)}",
        Notation.Flag => Carrier.Length > 0 ? $"{Carrier} {name}={value}" : $"--{name}={value}",
        Notation.Xml => $"<{name}>{value}</{name}>",
        _ => $"{name}={value}",
    });

    public Entry Unread(string why) => this with { Notation = Notation.Unread, Name = why };

    public override string ToString() => Place;
}

/// <summary>A line that the user is advised to write.</summary>
internal sealed record Edit(string Where, string Text);
