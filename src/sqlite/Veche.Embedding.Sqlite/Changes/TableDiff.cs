using Microsoft.Data.Sqlite;
using Veche.Pages;

namespace Veche.Embedding.Sqlite.Changes;

/// <summary>Finds the tables that differ between consecutive versions of the database. Not thread-safe.</summary>
internal sealed class TableDiff(DatabaseMember member)
{
    private readonly HashSet<string> _reported = [];

    /// <summary>The root page of each table, 0 for a virtual one; null when it has to be read again.</summary>
    private Dictionary<string, int>? _schema;
    private TreePages? _trees;

    /// <summary>The next version does not follow from the last.</summary>
    public void Forget() => (_schema, _trees) = (null, null);

    /// <summary>Those of the tables that may have changed; null when anything may have. The next call begins where this one ends.</summary>
    public HashSet<string>? Between(PageState before, PageState after, IEnumerable<string> tables)
    {
        using var earlier = new FileView(member.Store, member.Store.Pin(before));
        using var later = new FileView(member.Store, member.Store.Pin(after));
        var format = BTreeFormat.Of(earlier);
        if (format != BTreeFormat.Of(later) || (_schema ??= ReadSchema(format.SchemaCookie)) is null)
        {
            Forget();
            return null;
        }

        _trees ??= new TreePages(format);
        List<(string Table, int[] Roots)> watched = [.. tables.Select(table => (table, RootsOf(table)))];
        foreach (int root in watched.SelectMany(static table => table.Roots))
        {
            _trees.Add(earlier, root);
        }

        if (before.Version == after.Version)
        {
            return [];
        }

        foreach ((string unknown, _) in watched.Where(table => table.Roots.Length == 0 && _reported.Add(table.Table)))
        {
            member.Log.NoSuchTable(unknown);
        }

        HashSet<int> roots = _trees.Advance(earlier, later, after.Pages.Except(before.Pages).Select(static block => block.Page));
        return new(watched.Where(table => table.Roots.Length == 0 || roots.Overlaps(table.Roots))
            .Select(static table => table.Table), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>A virtual table, such as one of FTS5, keeps its rows in tables whose names begin with its own and an underscore.</summary>
    private int[] RootsOf(string table) => !_schema!.TryGetValue(table, out int root) ? []
        : root > 0 ? [root]
        : [.. _schema.Where(other => other.Value > 0 && other.Key.StartsWith(table + '_', StringComparison.OrdinalIgnoreCase))
            .Select(static other => other.Value)];

    /// <summary>Null when the schema has changed since.</summary>
    private Dictionary<string, int>? ReadSchema(int cookie)
    {
        using SqliteConnection connection = member.Connect(Vfs.StaleName, SqliteOpenMode.ReadOnly);
        using var query = new SqliteCommand(
            "SELECT schema_version, name, rootpage FROM pragma_schema_version LEFT JOIN sqlite_schema ON type = 'table'", connection);
        using SqliteDataReader rows = query.ExecuteReader();
        Dictionary<string, int> schema = new(StringComparer.OrdinalIgnoreCase);
        while (rows.Read())
        {
            // SQLite ignores the case of ASCII letters only, so it may have two tables that are one name here.
            if (rows.GetInt32(0) != cookie || (!rows.IsDBNull(1) && !schema.TryAdd(rows.GetString(1), rows.GetInt32(2))))
            {
                return null;
            }
        }

        return schema;
    }
}
