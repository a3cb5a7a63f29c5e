using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests.Engine;

public sealed class IngestionRollbackTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-ingestion-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Each_file_gets_the_newest_missing_table_name_of_its_size()
    {
        var rollback = new IngestionRollback(_directory, [Write("gathered-0", "one"), Write("gathered-1", "two")]);
        string[] gone = [Write("999998.sst", "old"), Write("999999.sst", "one"), Write("1000000.sst", "two"), Write("1000001.sst", "longer")];
        Write("1000002.sst", "new");
        rollback.NoteTables();
        Array.ForEach(gone, File.Delete);
        rollback.RestoreTables();
        Assert.Equal(
            ["1000000.sst two", "1000002.sst new", "999999.sst one"],
            Directory.GetFiles(_directory).Select(static path => $"{Path.GetFileName(path)} {File.ReadAllText(path)}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_failure_on_the_thread_of_a_compaction_restores_nothing()
    {
        var rollback = new IngestionRollback(_directory, [Write("gathered-0", "one")]);
        string table = Write("000007.sst", "old");
        var compaction = new Thread(rollback.NoteTables);
        compaction.Start();
        compaction.Join();
        File.Delete(table);
        rollback.RestoreTables();
        Assert.False(File.Exists(table));
    }

    [Fact]
    public void A_directory_that_cannot_be_read_fails_the_flush_and_not_the_native_caller()
    {
        var rollback = new IngestionRollback(Path.Combine(_directory, "missing"), []);
        rollback.NoteTables();
        Assert.IsType<DirectoryNotFoundException>(Assert.Throws<IOException>(rollback.RestoreTables).InnerException);
    }

    private string Write(string name, string content)
    {
        string path = Path.Combine(_directory, name);
        File.WriteAllText(path, content);
        return path;
    }
}
