using System.Globalization;
using System.Text;
using Veche.Server.Options;

namespace Veche.Proxy.Options;

/// <summary>
/// The flags of a command line in the forms that <c>etcd gateway</c> and <c>etcd grpc-proxy</c> take: <c>--name value</c>, <c>--name=value</c>, and
/// switches alone.
/// </summary>
internal sealed class FlagValues
{
    private readonly IReadOnlyList<Flag> _flags;
    private readonly Dictionary<string, List<string>> _given = [];

    private FlagValues(IReadOnlyList<Flag> flags) => _flags = flags;

    /// <summary>What was neither a flag nor the value of one.</summary>
    public List<string> Words { get; } = [];

    /// <exception cref="OptionException">A flag is unknown or lacks its value.</exception>
    public static FlagValues Parse(IReadOnlyList<Flag> flags, IReadOnlyList<string> arguments)
    {
        var values = new FlagValues(flags);
        for (int at = 0; at < arguments.Count; at++)
        {
            string argument = arguments[at];
            if (Typography.Problem(argument.Split('=')[0]) is { } problem)
            {
                throw new OptionException($"'{argument.Split('=')[0]}' is not a flag: {problem}");
            }

            if (!argument.StartsWith('-') || argument == "-")
            {
                values.Words.Add(argument);
                continue;
            }

            int equals = argument.IndexOf('=');
            string name = argument.StartsWith("--", StringComparison.Ordinal) ? (equals < 0 ? argument : argument[..equals])[2..] : string.Empty;
            Flag flag = flags.FirstOrDefault(flag => flag.Name == name)
                ?? throw new OptionException($"unknown flag: {(equals < 0 ? argument : argument[..equals])}");
            string value = equals >= 0 ? argument[(equals + 1)..]
                : flag.IsSwitch ? "true"
                : ++at < arguments.Count ? arguments[at]
                : throw new OptionException($"--{name} needs a value");
            value = Normalize(flag, value);
            if (!values._given.TryAdd(name, [value]))
            {
                values._given[name].Add(value);
            }
        }

        return values;
    }

    /// <exception cref="OptionException">It is a path that only a shell could expand, or was pasted with typographic quotes.</exception>
    private static string Normalize(Flag flag, string value) =>
        flag.Kind is "FILE" or "DIRECTORY" ? Paths.Expand(value, $"--{flag.Name}")
        : flag.Kind == "SECONDS" && Durations.Count(value, TimeSpan.FromSeconds(1)) is { } seconds ? seconds.ToString(CultureInfo.InvariantCulture)
        : Typography.Problem(value) is { } problem ? throw new OptionException($"the value of --{flag.Name} looks pasted: {problem}")
        : value;

    public bool IsGiven(string name) => _given.ContainsKey(name);

    public string Text(string name) => _given.TryGetValue(name, out List<string>? given) ? given[^1] : _flags.First(flag => flag.Name == name).Default;

    /// <summary>Null when it is empty, as it is by default.</summary>
    public string? TextOrNull(string name) => Text(name) is { Length: > 0 } text ? text : null;

    /// <summary>Values with commas between them; a flag that is given again adds to them.</summary>
    public IReadOnlyList<string> List(string name) =>
        (_given.TryGetValue(name, out List<string>? given) ? string.Join(',', given) : Text(name))
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <exception cref="OptionException">It is neither true nor false.</exception>
    public bool IsOn(string name) => Text(name) switch
    {
        "true" or "1" or "t" or "T" or "TRUE" or "True" => true,
        "false" or "0" or "f" or "F" or "FALSE" or "False" => false,
        string other => throw new OptionException($"--{name} is '{other}': it must be true or false"),
    };

    /// <exception cref="OptionException">It is no duration.</exception>
    public TimeSpan Duration(string name) =>
        Durations.TryParse(Text(name), out TimeSpan duration)
            ? duration
            : throw new OptionException($"--{name} is '{Text(name)}': it must be a duration such as 500ms, 10s or 1m30s{Durations.Cause(Text(name))}");

    /// <exception cref="OptionException">It is no number, or out of range.</exception>
    public long Number(string name, long least, long most) =>
        long.TryParse(Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) && number >= least && number <= most
            ? number
            : throw new OptionException($"--{name} is '{Text(name)}': it must be an integer from {least} to {most}");

    /// <summary>One flag a line, with what it does and its default.</summary>
    public static string Describe(IReadOnlyList<Flag> flags)
    {
        var text = new StringBuilder();
        int width = flags.Max(static flag => flag.Name.Length + flag.Kind.Length) + 3;
        foreach (Flag flag in flags)
        {
            string left = flag.IsSwitch ? flag.Name : $"{flag.Name} {flag.Kind}";
            text.Append("  --").Append(left.PadRight(width)).Append(flag.Help);
            text.AppendLine(flag.Default.Length == 0 || (flag.IsSwitch && flag.Default == "false") ? string.Empty : $" Default {flag.Default}.");
        }

        return text.ToString();
    }
}
