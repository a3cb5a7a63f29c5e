using Microsoft.Data.Sqlite;
using Veche.Embedding.Sqlite.Changes;
using Veche.Log;
using Veche.Pages;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>The reader of b-trees, on plain files that SQLite writes.</summary>
public sealed class TreeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-trees-").FullName;
    private readonly PageStore _store = new(new MemoryDisk());
    private readonly SqliteConnection _connection;

    public TreeTests()
    {
        _connection = Sql.Open($"Data Source={_directory}/plain.db");
        _connection.Run("PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF; PRAGMA page_size = 512; PRAGMA secure_delete = ON");
    }

    public void Dispose()
    {
        _connection.Dispose();
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>The rows have every length up to two and a half pages, and row IDs of every length.</summary>
    [Theory]
    [InlineData("(v)", "(rowid, v) SELECT (i % 2 * 2 - 1) * (i << (i % 52)) * 2 + i % 2, zeroblob(i)")]
    [InlineData("(v PRIMARY KEY) WITHOUT ROWID", "SELECT zeroblob(i)")]
    public void The_links_from_the_root_reach_each_page_of_a_lone_table_once(string columns, string rows)
    {
        _connection.Run($"CREATE TABLE t {columns}; INSERT OR IGNORE INTO t {rows} FROM {Sql.Numbers(1300)}; VACUUM");
        using FileView file = View();
        Assert.Equal(Enumerable.Range(2, (int)(file.Length / 512) - 1), PagesOf(file, root: 2).Order());
    }

    /// <summary>Freed pages pass from one table to another. The model reads each tree whole.</summary>
    [Fact]
    public void A_tree_is_reported_exactly_when_one_of_its_pages_has_changed()
    {
        var random = new Random(1);
        _connection.Run("CREATE TABLE t2 (k INTEGER PRIMARY KEY, v); CREATE TABLE t3 (k PRIMARY KEY, v) WITHOUT ROWID; CREATE TABLE t4 (k PRIMARY KEY, v) WITHOUT ROWID");
        FileView before = View();
        var trees = new TreePages(BTreeFormat.Of(before));
        int[] watched = [2, 3];
        for (int round = 0; round < 300; round++)
        {
            Array.ForEach(watched, root => trees.Add(before, root));
            for (int statements = random.Next(1, 4); statements > 0; statements--)
            {
                (string table, int key) = ($"t{random.Next(2, 5)}", random.Next(400));
                _connection.Run(random.Next(4) switch
                {
                    0 => $"DELETE FROM {table} WHERE k BETWEEN {key - 100} AND {key + 100}",
                    1 => $"UPDATE {table} SET v = printf('%.*c%c', length(v) - 1, 'v', '{key % 10}') WHERE k = (SELECT min(k) FROM {table} WHERE k > {key})",
                    _ => $"REPLACE INTO {table} SELECT {key} + i, printf('%.*c', iif(i % 9, 90, 1200), 'v') FROM {Sql.Numbers(random.Next(1, 90))}",
                });
            }

            FileView after = View();
            bool Differs(int page) => !Read(before, page).SequenceEqual(Read(after, page));
            IEnumerable<int> blocks = Enumerable.Range(1, (int)(after.Length / 512)).Where(Differs).Select(static page => (page - 1) / 8).Distinct();
            Assert.Equal(watched.Where(root => PagesOf(before, root).Any(Differs)), trees.Advance(before, after, blocks).Order());
            before = after;
        }
    }

    private static byte[] Read(FileView file, int page)
    {
        byte[] content = new byte[512];
        file.Read((page - 1) * 512L, content);
        return content;
    }

    private static List<int> PagesOf(FileView file, int root)
    {
        (BTreeFormat format, List<PageLink> found, List<PageLink> links) = (BTreeFormat.Of(file), [new(root, IsOverflow: false)], []);
        for (int i = 0; i < found.Count; i++)
        {
            Assert.InRange(found[i].Page, 2, file.Length / 512);
            Assert.InRange(i, 0, file.Length / 512);
            format.FindLinks(Read(file, found[i].Page), found[i].IsOverflow, links);
            found.AddRange(links);
        }

        return found.ConvertAll(static link => link.Page);
    }

    private FileView View()
    {
        var view = new FileView(_store, pinned: null);
        using var file = new FileStream(_connection.DataSource, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        view.Write(0, bytes);
        return view;
    }
}
