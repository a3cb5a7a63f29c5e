using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>A connection URI of MongoDB or PostgreSQL. <see cref="Uri"/> cannot parse a list of hosts.</summary>
internal static partial class ConnectionString
{
    /// <summary>The name of the entry that counts the hosts of a MongoDB URI; 0 where DNS has them.</summary>
    public const string MongoHosts = "mongodb hosts";

    public const string PostgresHosts = "postgresql hosts";

    public static bool IsOne(string value) => Scheme().IsMatch(value);

    /// <summary>The options of the URI that a value holds; null for any other value. User, password and host names are dropped here.</summary>
    public static Document? In(Entry entry)
    {
        if (Scheme().Match(entry.Value) is not { Success: true } scheme)
        {
            return null;
        }

        string rest = entry.Value[scheme.Length..].TrimEnd('"', '\'', '}');
        string[] parts = rest.Split('?', 2);
        string[] options = parts.Length == 1
            ? []
            : parts[1].Replace("&amp;", "&", StringComparison.Ordinal).Split(['&', ';'], StringSplitOptions.RemoveEmptyEntries);
        int hosts = scheme.Groups["srv"].Success ? 0 : parts[0].Split('@')[^1].Split('/')[0].Split(',').Length;
        var first = new Entry(
            entry.File, entry.Line, Notation.Uri, scheme.Groups["mongo"].Success ? MongoHosts : PostgresHosts, hosts.ToString(CultureInfo.InvariantCulture));
        return MarkInPassword().IsMatch(rest) ? throw Invalid(first) : new Document(entry.File, [first, .. options.Select(option => Option(first, option))]);
    }

    private static Entry Option(Entry uri, string option) => option.Split('=', 2) switch
    {
        _ when option.Split('@') is [_, .., var host] && host.Contains('?', StringComparison.Ordinal) => throw Invalid(uri),
        [var name, var value] => uri with { Name = name.Trim(), Value = Uri.UnescapeDataString(value).Trim() },
        [['$', ..]] => uri with { Notation = Notation.Unread, Name = "a variable holds options of the connection string; write them out" },
        _ => throw Invalid(uri),
    };

    private static LabException Invalid(Entry uri) => new($"{uri.Place}: write a URI's options as ?name=value&name=value, and percent-encode its password");

    /// <summary>What stands between the colon and the question mark is no port.</summary>
    [GeneratedRegex(@"^[\w.-]+:(?![0-9]+[,?]|\$)[^@/?]*\?[^@]*@")]
    private static partial Regex MarkInPassword();

    [GeneratedRegex("""^["']?(\$\{[\w.]+:-?)?((?<mongo>mongodb)(?<srv>\+srv)?|(jdbc:)?postgres(ql)?)://""", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme();
}
