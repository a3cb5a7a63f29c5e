using System.Globalization;
using System.Text;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Replaces the functions whose values differ between members. They take the command's time, or refuse, when they run. So this also covers
/// defaults, triggers, views, and a <c>'now'</c> that comes from a parameter or a row.
/// </summary>
internal sealed class DeterministicFunctions : IDisposable
{
    private static readonly string[] Refused =
    [
        "random", "randomblob", "total_changes", "sqlite_version", "sqlite_source_id", "sqlite_compileoption_get", "sqlite_compileoption_used",
    ];

    private static readonly string[] OfDates = ["date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"];

    private readonly LentConnection _connection;

    /// <summary>By date function, whether the schema derives values with it. Null in a migration, which changes the schema.</summary>
    private Dictionary<string, bool>? _derives;
    private DateTimeOffset? _now;

    /// <summary>Still has SQLite's own functions.</summary>
    private LentConnection? _calendar;

    public DeterministicFunctions(LentConnection connection)
    {
        _connection = connection;
        connection.CreateFunction("current_date", () => Now("current_date", "yyyy-MM-dd"));
        connection.CreateFunction("current_time", () => Now("current_time", "HH:mm:ss"));
        connection.CreateFunction("current_timestamp", () => Now("current_timestamp", "yyyy-MM-dd HH:mm:ss"));
        foreach (string name in Refused)
        {
            connection.CreateFunction<object?>(name, (object?[] _) => throw Refusal(name));
        }

        foreach (string name in OfDates)
        {
            connection.CreateFunction(name, (object?[] arguments) => Calculate(name, arguments), isDeterministic: true);
        }
    }

    /// <param name="now">The command's time; null when it has none.</param>
    /// <param name="changesSchema">What is known of the schema is dropped.</param>
    public void Begin(DateTimeOffset? now, bool changesSchema)
    {
        _now = now;
        _derives = changesSchema ? null : _derives ?? [];
    }

    public void Dispose() => _calendar?.Release();

    private static NotSupportedException Refusal(string what) => new($"{what} would differ between members. Put the value into the command");

    /// <summary>As SQLite reads it: a blob is text too, and a text ends at a zero.</summary>
    private static string? WordOf(object? value) => (value is byte[] blob ? Encoding.UTF8.GetString(blob) : value as string)?.Split('\0')[0].ToUpperInvariant();

    private static bool IsNow(string? word) => word is "NOW" or "SUBSEC" or "SUBSECOND";

    private string Now(string what, string format) => (_now ?? throw Refusal(what)).ToString(format, CultureInfo.InvariantCulture);

    private object?[] WithTime(string name, object?[] arguments, string?[] words, int times)
    {
        // A function cannot tell who calls it. A row with the text 'now' would get an index entry that no later command finds.
        if (Derives(name))
        {
            throw new NotSupportedException($"An index or a generated column uses {name}(), so it cannot take 'now'. Pass it CURRENT_TIMESTAMP");
        }

        string now = Now($"{name}() of the current time", "yyyy-MM-dd HH:mm:ss.fff");
        int first = arguments.Length - words.Length;
        object?[] replaced = [.. arguments.Select((argument, i) => i >= first && i < first + times && IsNow(words[i - first]) ? now : argument)];
        return words switch
        {
            [] => [.. arguments, now],
            ["SUBSEC" or "SUBSECOND", ..] when times == 1 => [.. replaced, "subsec"],
            _ => replaced,
        };
    }

    private bool Derives(string name)
    {
        if (_derives is null || !_derives.TryGetValue(name, out bool derives))
        {
            derives = _connection.Query(
                "SELECT sql, type = 'index' FROM sqlite_schema WHERE type IN ('index', 'table') AND instr(lower(sql), $1)",
                row => SqlRules.DerivesWith(name, row.GetString(0), row.GetBoolean(1)),
                name).Contains(true);
            _derives?.Add(name, derives);
        }

        return derives;
    }

    private object? Calculate(string name, object?[] arguments)
    {
        string?[] words = [.. arguments.Skip(name == "strftime" ? 1 : 0).Select(WordOf)];
        int times = name == "timediff" ? 2 : 1;
        if (words.Length == 0 || words.Take(times).Any(IsNow))
        {
            arguments = WithTime(name, arguments, words, times);
        }

        if (words.Skip(times).Any(static word => word is "LOCALTIME" or "UTC"))
        {
            throw Refusal($"{name}() in the local time zone");
        }

        _calendar ??= new LentConnection(":memory:", SqliteOpenMode.Memory);
        return _calendar.Run($"SELECT {name}({string.Join(", ", arguments.Select(static (_, i) => $"${i + 1}"))})", arguments.AsSpan());
    }
}
