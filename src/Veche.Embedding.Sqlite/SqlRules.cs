using System.Text.RegularExpressions;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>The SQL that a handler or a migration must not run, because members would differ or the engine's transaction would end.</summary>
internal static partial class SqlRules
{
    /// <summary>Begins the names of the engine's tables and savepoints.</summary>
    public const string EnginePrefix = "veche_";

    /// <summary>They only read, and SQLite runs some of them itself.</summary>
    private static readonly HashSet<string> Pragmas = new(StringComparer.OrdinalIgnoreCase)
    {
        "table_info", "table_xinfo", "index_list", "index_info", "index_xinfo", "foreign_key_list", "foreign_key_check", "quick_check", "page_size",
    };

    /// <summary>An authorizer is not told of a conflict clause, so the text is searched.</summary>
    public static string Require(string sql) => sql.Contains("ROLLBACK", StringComparison.OrdinalIgnoreCase) && Rollback().IsMatch(Quoted().Replace(sql, " "))
        ? throw new NotSupportedException("ROLLBACK on a conflict would undo other callers' commands too. Use ABORT.")
        : sql;

    /// <summary>Why an action of SQLite's authorizer is refused; null when it is allowed.</summary>
    public static string? Refusal(int action, string? first, string? second, string? database, bool isMigration) => action switch
    {
        SQLITE_TRANSACTION => "the engine owns the transaction. Use BeginTransaction or a SAVEPOINT",
        SQLITE_ATTACH or SQLITE_DETACH => "an attached database is not replicated",
        SQLITE_ANALYZE => "ANALYZE could make members choose different query plans",
        SQLITE_CREATE_TEMP_TABLE or SQLITE_CREATE_TEMP_VIEW or SQLITE_CREATE_TEMP_TRIGGER or SQLITE_INSERT when database == "temp" =>
            "a temporary object is not replicated",

        // FTS5 asks in this way.
        SQLITE_PRAGMA when first == "data_version" && database is not null => null,
        SQLITE_PRAGMA when !Pragmas.Contains(first!) => $"PRAGMA {first} is not replicated",
        SQLITE_READ or SQLITE_INSERT or SQLITE_UPDATE or SQLITE_DELETE or SQLITE_CREATE_TABLE or SQLITE_DROP_TABLE when IsOfTheEngine(first) => Reserved(first),
        SQLITE_SAVEPOINT or SQLITE_ALTER_TABLE or SQLITE_CREATE_TRIGGER or SQLITE_CREATE_INDEX when IsOfTheEngine(second) => Reserved(second),
        SQLITE_CREATE_TABLE or SQLITE_CREATE_INDEX or SQLITE_CREATE_TRIGGER or SQLITE_CREATE_VIEW or SQLITE_CREATE_VTABLE or SQLITE_ALTER_TABLE
            or SQLITE_DROP_TABLE or SQLITE_DROP_INDEX or SQLITE_DROP_TRIGGER or SQLITE_DROP_VIEW or SQLITE_DROP_VTABLE when !isMigration =>
            "only a migration changes the schema. Use MigrateTo",
        _ => null,
    };

    /// <summary>What a generated script has around its statements, and the engine does for every migration.</summary>
    public static bool IsScriptFrame(int action, string? first) =>
        (action == SQLITE_TRANSACTION && first != "ROLLBACK") || (action == SQLITE_PRAGMA && "foreign_keys".Equals(first, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether an index, or a generated column of a table, calls a function.</summary>
    public static bool DerivesWith(string function, string definition, bool isIndex)
    {
        string sql = Normalize(Quoted().Replace(definition, static text => text.Value[0] == '"' ? text.Value.Trim('"').Replace('(', '_').Replace(')', '_') : " "));
        IEnumerable<string> expressions = isIndex ? [sql] : Generated().Matches(sql).Select(static match => match.Value);
        return expressions.Any(expression => expression.Contains($" {function} (", StringComparison.OrdinalIgnoreCase));
    }

    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public static bool IsOfTheEngine(string? name) => name?.StartsWith(EnginePrefix, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Without comments and layout, which may differ between two builds of one release.</summary>
    public static string Normalize(string sql) => string.Join(' ', Tokens().Matches(sql)
        .Select(static token => token.Value)
        .Where(static token => !token.StartsWith("--", StringComparison.Ordinal) && !token.StartsWith("/*", StringComparison.Ordinal)));

    private static string Reserved(string? name) => $"{name} begins with {EnginePrefix}, as only the engine's names do";

    [GeneratedRegex(@"\b(OR\s|CONFLICT\s|RAISE\s*\()\s*ROLLBACK\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Rollback();

    [GeneratedRegex(@"\bAS \((?>[^()]+|(?<open>\()|(?<-open>\)))*", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Generated();

    [GeneratedRegex("""'[^']*'|"[^"]*"|--[^\n]*|/\*.*?\*/""", RegexOptions.Singleline)]
    private static partial Regex Quoted();

    [GeneratedRegex("""'[^']*'|"[^"]*"|--[^\n]*|/\*.*?\*/|\w+|\S""", RegexOptions.Singleline)]
    private static partial Regex Tokens();
}
