using System.Security.Cryptography;
using Veche.Api;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Tests.Archiving;

/// <summary>Whatever happens to an archive while its member is down, the newest state can be restored once the member says that it is archived.</summary>
public sealed class ArchiveLifeTests : SocketClusterTests
{
    private readonly RecordedLog _log = new();

    private string Archive => Path.Combine(DataDirectory, "archive");

    private string KeyFile => Path.Combine(DataDirectory, "key");

    protected override ServerOptions Usual(ServerOptions options) => options with
    {
        Archive = Archive, ArchiveKeyFile = KeyFile, ArchiveInterval = TimeSpan.FromMilliseconds(20), StateHashInterval = TimeSpan.Zero,
    };

    protected override Microsoft.Extensions.Logging.ILoggerFactory LoggersOf(string name) => _log;

    [Theory]
    [InlineData("nothing", 1)]
    [InlineData("last segment lost", 1)]
    [InlineData("all lost", 1)]
    [InlineData("last segment damaged", 2)]
    [InlineData("key changed", 2)]
    public async Task A_new_timeline_begins_exactly_when_the_old_one_cannot_be_continued(string fault, int timelines)
    {
        NewKey();
        await StartAsync("m0", Places(1));
        await PutAndArchiveAsync("a", "b", "c");
        await StopAsync("m0");
        string last = Directory.GetFiles(Archive, "log-*", SearchOption.AllDirectories).Max(StringComparer.Ordinal)!;
        Action? strike = fault switch
        {
            "last segment lost" => () => File.Delete(last),
            "all lost" => () => Directory.Delete(Archive, recursive: true),
            "last segment damaged" => () => File.WriteAllBytes(last, new byte[100]),
            "key changed" => NewKey,
            _ => null,
        };
        strike?.Invoke();

        ArchiveWriter writer = (await StartAsync("m0", Places(1))).Archive!;
        await PutAndArchiveAsync("d");
        await StopAsync("m0");

        AssertRestores(keys: 4, writer, timelines);
        Assert.DoesNotContain(_log.Warnings, static warning => warning.Contains("that this cluster lacks", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Retention_deletes_old_objects_once_and_keeps_the_newest_state()
    {
        NewKey();
        int written = 0, deleted = 0, keys = 0;
        Task Count(string call, CancellationToken _) => Task.FromResult(call switch
        {
            "write" => Interlocked.Increment(ref written),
            "delete" => Interlocked.Increment(ref deleted),
            _ => 0,
        });
        VecheServer server = await StartAsync("m0", Places(1), options => options with
        {
            OpenArchive = path => new InterceptedStorage(new DirectoryStorage(path), Count),
            ArchivePolicy = new ArchivePolicy { BaseEveryEntries = 2 },
            ArchiveRetention = TimeSpan.FromMilliseconds(1),
        });

        string? segment = null;
        await UntilAsync(async () =>
        {
            await PutAndArchiveAsync($"k{keys++}");
            segment ??= Directory.GetFiles(Archive, "log-*", SearchOption.AllDirectories).Min(StringComparer.Ordinal);
            return Volatile.Read(ref deleted) >= 8 && segment is not null && !File.Exists(segment);
        });
        await StopAsync("m0");

        AssertRestores(keys, server.Archive!, timelines: 1);
        Assert.Equal(written - deleted, Directory.GetFiles(Archive, "*", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public async Task A_member_that_starts_lists_no_old_segments()
    {
        NewKey();
        await StartAsync("m0", Places(1), options => options with { ArchivePolicy = new ArchivePolicy { BaseEveryEntries = 3 } });
        await PutAndArchiveAsync([.. Enumerable.Range(0, 12).Select(static number => $"k{number}")]);
        await StopAsync("m0");
        string oldest = Path.GetFileName(Directory.GetFiles(Archive, "log-*", SearchOption.AllDirectories).Min(StringComparer.Ordinal)!);

        var storage = new InterceptedStorage(new DirectoryStorage(Archive), static (_, _) => Task.CompletedTask);
        ArchiveWriter writer = (await StartAsync("m0", Places(1), options => options with { OpenArchive = _ => storage })).Archive!;
        await PutAndArchiveAsync("last");
        await StopAsync("m0");

        AssertRestores(keys: 13, writer, timelines: 1);
        Assert.Contains(storage.Listed, static name => name.Contains("/log-", StringComparison.Ordinal));
        Assert.DoesNotContain(storage.Listed, name => name.EndsWith(oldest, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(31)]
    [InlineData(33)]
    public void A_key_of_another_length_is_refused(int length)
    {
        File.WriteAllText(KeyFile, Convert.ToBase64String(new byte[length]));

        Assert.Throws<InvalidDataException>(() => ArchiveLocation.ReadKey(KeyFile));
    }

    private void AssertRestores(int keys, ArchiveWriter writer, int timelines)
    {
        using var archive = ArchiveReader.Open(Archive, null, KeyFile);
        using var store = KeyValueStore.Open(new StoreOptions());
        ArchiveStretch latest = archive.Catalog.Latest!;

        Assert.Equal((keys, timelines), (archive.Restore(store, default).Keys, archive.Catalog.Stretches.Count));
        Assert.Equal((timelines, 0, 0, null), (writer.Timelines, writer.Gaps, writer.Failures, writer.Trouble));
        Assert.Equal(((latest.Id, latest.BeganMs), latest.End!.Last.Index, latest.EndTimeMs), (writer.Timeline!.Value, writer.Through, writer.TimeMs));
    }

    private void NewKey() => File.WriteAllText(KeyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(ArchiveKey.Length)));

    private async Task PutAndArchiveAsync(params string[] keys)
    {
        var client = new KV.KVClient(ChannelTo("m0"));
        foreach (string key in keys)
        {
            await client.PutAsync(new PutRequest { Key = B(key) });
            long index = Servers["m0"].Member.Store.AppliedIndex;
            await UntilAsync(() => Servers["m0"].Archive!.Through >= index);
        }
    }
}
