using System.Text;
using System.Text.Json;
using Veche.Cli.Client;

namespace Veche.Cli.Embedded;

internal enum RowFormat
{
    Table,
    Csv,
    Json,
}

/// <summary>Prints the results of a script as they come. Memory holds one page of a table at most.</summary>
internal sealed class RowPrinter(TextWriter writer, RowFormat format)
{
    private const int PageRows = 200;
    private const int BufferChars = 32 << 10;

    private readonly bool _isTerminal = Output.IsTerminal(writer);
    private readonly List<string[]> _page = [];
    private readonly StringBuilder _lines = new();
    private string[] _columns = [];
    private string[] _names = [];
    private bool _owesHeading;

    public void Begin(JsonElement columns)
    {
        Flush();
        _columns = [.. columns.EnumerateArray().Select(static column => column.GetString()!)];

        // A join repeats names, and a reader of JSON would keep only one of those columns.
        HashSet<string> taken = [];
        _names = [.. columns.EnumerateArray().Select((column, i) => column.GetRawText() is var name && taken.Add(name) ? name : $"{name[..^1]}:{i + 1}\"")];
        _owesHeading = format == RowFormat.Table;
        if (format == RowFormat.Csv)
        {
            _lines.AppendJoin(',', _columns.Select(Csv)).AppendLine();
        }
    }

    public void Add(JsonElement row)
    {
        switch (format)
        {
            case RowFormat.Table:
                _page.Add([.. row.EnumerateArray().Select(static value => TextOf(value) ?? "NULL")]);
                break;
            case RowFormat.Csv:
                _lines.AppendJoin(',', row.EnumerateArray().Select(value => Csv(TextOf(value)))).AppendLine();
                break;
            default:
                _lines.Append('{').AppendJoin(',', row.EnumerateArray().Select((value, i) => $"{_names[i]}:{value.GetRawText()}")).Append('}').AppendLine();
                break;
        }

        if (_page.Count == PageRows || _lines.Length >= BufferChars)
        {
            Flush();
        }
    }

    public void Flush()
    {
        if (_page.Count > 0 || _owesHeading)
        {
            new Output(writer, OutputFormat.Table).WriteTable(_columns.Select(static name => Spectre.Console.Markup.Escape(SafeText.Escape(name))), _page);
        }

        writer.Write(_lines.ToString());
        _owesHeading = false;
        _page.Clear();
        _lines.Clear();
    }

    /// <summary>A blob is written as in SQL.</summary>
    private static string? TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Object => $"X'{Convert.ToHexString(value.GetProperty("base64").GetBytesFromBase64())}'",
        _ => value.GetRawText(),
    };

    /// <summary>RFC 4180. NULL is an empty field, and an empty text is quoted.</summary>
    private string Csv(string? text) => (_isTerminal && text is not null ? SafeText.Escape(text) : text) switch
    {
        null => string.Empty,
        var plain when plain.Length > 0 && !plain.AsSpan().ContainsAny(",\"\r\n") => plain,
        var other => $"\"{other.Replace("\"", "\"\"", StringComparison.Ordinal)}\"",
    };
}
