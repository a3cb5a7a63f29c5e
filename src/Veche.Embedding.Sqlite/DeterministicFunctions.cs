using System.Text;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Replaces the functions whose values differ between members. They refuse when they run, so that this also covers defaults, triggers, views, and a
/// <c>'now'</c> that comes from a parameter or a row.
/// </summary>
internal sealed class DeterministicFunctions : IDisposable
{
    private static readonly string[] Refused =
    [
        "random", "randomblob", "current_date", "current_time", "current_timestamp", "total_changes",
        "sqlite_version", "sqlite_source_id", "sqlite_compileoption_get", "sqlite_compileoption_used",
    ];

    private static readonly string[] OfDates = ["date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"];

    /// <summary>Still has SQLite's own functions.</summary>
    private LentConnection? _calendar;

    public DeterministicFunctions(SqliteConnection connection)
    {
        foreach (string name in Refused)
        {
            connection.CreateFunction<object?>(name, (object?[] _) => throw Refusal(name));
        }

        foreach (string name in OfDates)
        {
            connection.CreateFunction(name, (object?[] arguments) => Calculate(name, arguments), isDeterministic: true);
        }
    }

    public void Dispose() => _calendar?.Release();

    private static NotSupportedException Refusal(string what) => new($"{what} would differ between members. Put the value into the command");

    /// <summary>As SQLite reads it: a blob is text too, and a text ends at a zero.</summary>
    private static string? WordOf(object? value) => (value is byte[] blob ? Encoding.UTF8.GetString(blob) : value as string)?.Split('\0')[0].ToUpperInvariant();

    private object? Calculate(string name, object?[] arguments)
    {
        string?[] words = [.. arguments.Skip(name == "strftime" ? 1 : 0).Select(WordOf)];
        int times = name == "timediff" ? 2 : 1;
        if (words.Length == 0 || words.Take(times).Any(static word => word is "NOW" or "SUBSEC" or "SUBSECOND"))
        {
            throw Refusal($"{name}() of the current time");
        }

        if (words.Skip(times).Any(static word => word is "LOCALTIME" or "UTC"))
        {
            throw Refusal($"{name}() in the local time zone");
        }

        _calendar ??= new LentConnection(":memory:", SqliteOpenMode.Memory);
        return _calendar.Run($"SELECT {name}({string.Join(", ", arguments.Select(static (_, i) => $"${i + 1}"))})", arguments.AsSpan());
    }
}
