using Amazon.Runtime;
using Veche.Hosting.Archiving;

namespace Veche.Server.Tests.Archiving;

/// <summary>Random calls to each kind of storage, against a sorted dictionary. The bucket is a mock on loopback.</summary>
public sealed class StorageContractTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-storage-").FullName;

    static StorageContractTests() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_directory_has_what_was_written_and_leaves_no_empty_timeline()
    {
        string unfinished = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory, "c0", "t0")).FullName, ".writing-other");
        await File.WriteAllTextAsync(unfinished, "half");
        using var storage = new DirectoryStorage(_directory);

        await AssertContractAsync(storage);

        Assert.Equal([Path.GetDirectoryName(unfinished)], Directory.GetDirectories(_directory, "t*", SearchOption.AllDirectories));
        Assert.Equal([unfinished], Directory.GetFiles(_directory, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("s3://bucket")]
    [InlineData("s3://bucket/deep/folder/")]
    public async Task A_bucket_has_what_was_written(string location)
    {
        await using AwsMock aws = await AwsMock.StartAsync();
        aws.IsLocked = false;
        var environment = new AwsEnvironment(name => name == "AWS_ENDPOINT_URL" ? aws.Url : null, static () => new BasicAWSCredentials("user", "secret"));
        using var storage = new S3Storage(location, environment);

        await AssertContractAsync(storage);
    }

    private static async Task AssertContractAsync<T>(T storage)
        where T : IArchiveStorage, IReportsProgress
    {
        var random = new Random(1);
        var model = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        string Name() => $"c{random.Next(2)}/t{random.Next(3)}/o{random.Next(3)}";
        for (int step = 0; step < 40; step++)
        {
            string name = Name();
            if (random.Next(3) == 0)
            {
                model.Remove(name);
                await storage.DeleteAsync(name, default);
                await Assert.ThrowsAnyAsync<IOException>(() => storage.ReadAsync(name, default));
            }
            else
            {
                // A name is written again only with the same content.
                model.TryAdd(name, random.GetItems<byte>([1, 2, 3], random.Next(100_000)));
                await storage.WriteAsync(name, model[name], default);
                Assert.Equal(model[name], await storage.ReadAsync(name, default));
            }

            string other = Name();
            (string prefix, string? after, long progress) = (other[..3], random.GetItems([null, other, other[..6]], 1)[0], storage.Progress);
            string? before = random.GetItems([null, prefix + Name()[3..], prefix + Name()[3..6]], 1)[0];
            IReadOnlyList<string> listed = await storage.ListAsync(prefix, after, before, default);
            Assert.Equal(
                model.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(key, after) > 0)
                    .Where(key => before is null || string.CompareOrdinal(key, before) < 0),
                listed.Order(StringComparer.Ordinal));
            Assert.True(listed.Count == 0 || storage.Progress > progress, "without progress, a long listing would time out");
        }

        Assert.Equal(["c0", "c1"], (await storage.ListFoldersAsync("", default)).Order(StringComparer.Ordinal));
        Assert.Equal(
            model.Keys.Where(static key => key.StartsWith("c1/", StringComparison.Ordinal)).Select(static key => key[3..5]).Distinct(),
            (await storage.ListFoldersAsync("c1/", default)).Order(StringComparer.Ordinal));
        Assert.Empty(await storage.ListFoldersAsync("c2/", default));
        foreach (string name in model.Keys)
        {
            await storage.DeleteAsync(name, default);
        }
    }
}
