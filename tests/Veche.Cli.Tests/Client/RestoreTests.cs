using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Veche.Archive;
using Veche.Client;
using Veche.Server;

namespace Veche.Cli.Tests.Client;

/// <summary>Restores from an archive, and what they do to the clients of the old cluster.</summary>
public sealed partial class RestoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-restore-").FullName;

    private string Archive => Path.Combine(_directory, "archive");

    private string Data => Path.Combine(_directory, "data");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("are missing")]
    [InlineData("is damaged")]
    [InlineData("cannot be read")]
    public async Task A_hole_is_refused_and_the_options_that_it_names_restore_the_point_before_it(string fault)
    {
        string segment = (await ArchiveFourKeysAsync())[2];
        byte[] bytes = await File.ReadAllBytesAsync(segment);
        File.Delete(segment);
        if (fault == "is damaged")
        {
            await File.WriteAllBytesAsync(segment, bytes[..^9]);
        }
        else if (fault == "cannot be read")
        {
            Platform.Link(segment, Path.Combine(_directory, "nowhere"));
        }

        string now = DateTimeOffset.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        foreach (string[] point in (string[][])[[], ["--to-revision", "5"], ["--to-time", now]])
        {
            Ended refused = await RestoreAsync(point);
            Assert.Equal(1, refused.Code);
            Assert.Contains(fault, refused.Error, StringComparison.Ordinal);
            Assert.Equal("--to-revision 3", Advice().Match(refused.Error).Groups[1].Value);
            Assert.Equal([Archive], Directory.GetFileSystemEntries(_directory));
        }

        Assert.Equal(1, (await Run.CommandAsync("backup", "verify", Archive)).Code);
        Assert.Contains("with 2 keys", (await RestoreAsync("--to-revision", "3")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restore_from_an_archive_bumps_the_revision_unless_it_is_told_not_to(bool bumps)
    {
        await ArchiveFourKeysAsync();
        Ended restored = await RestoreAsync(["--to-revision", "3", .. bumps ? [] : (string[])["--no-bump-revision"]]);
        Assert.StartsWith("restored revision 3, ", restored.Output, StringComparison.Ordinal);
        Assert.Equal(!bumps, restored.Error.Contains("the revision was not bumped", StringComparison.Ordinal));

        await using VecheServer server = await Run.MemberAsync(options => options with { Memory = false, DataDirectory = Data });
        using VecheClient client = ClientOf(server.ClientAddresses[0]);
        Assert.InRange((await client.PutAsync("k9", "v")).Info.Revision, bumps ? 1_000_000_004 : 4, bumps ? 1L << 53 : 4);
        if (bumps)
        {
            Ended resumed = await Run.CommandAsync("watch", "--prefix", "k", "--rev", "6", "--endpoints", server.ClientAddresses[0]);
            Assert.Contains("was restored or replaced", resumed.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Verify_does_not_claim_equal_hashes_when_the_archive_has_none()
    {
        await ArchiveFourKeysAsync();
        Ended verified = await Run.CommandAsync("backup", "verify", Archive);
        Assert.Equal(0, verified.Code);
        Assert.Contains("Whether it is what the members had is unknown", verified.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("first", "the revision went back")]
    [InlineData("second", "the cluster id changed")]
    public async Task A_watch_ends_with_an_error_when_its_cluster_is_restored(string token, string reason)
    {
        await using RestorableMember member = await RestorableMember.StartAsync("first", "k=1", "k=2");
        using var stop = new CancellationTokenSource();
        var seen = new Lines();
        Task<Ended> watching = Run.InvokeAsync(seen, stop.Token, "watch", "k", "--rev", "3", "--endpoints", member.Endpoint);
        await seen.HasAsync(3);

        await member.RestoreAsync(token, "k=1");
        Assert.Equal(1, (await watching).Code);
        Assert.Contains($"the cluster was restored or replaced ({reason}", (await watching).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mirror_stops_and_keeps_its_copy_when_the_source_comes_back_empty()
    {
        await using RestorableMember source = await RestorableMember.StartAsync("first", "a=1");
        await using VecheServer destination = await Run.MemberAsync();
        using VecheClient client = ClientOf(destination.ClientAddresses[0]);
        using var stop = new CancellationTokenSource();
        Task<Ended> mirroring = Run.CommandAsync(
            stop.Token, "make-mirror", destination.ClientAddresses[0], "--endpoints", source.Endpoint);
        await UntilAsync(async () => await client.GetAsync("a") is not null);
        await source.PutAsync("b=2");
        await UntilAsync(async () => await client.GetAsync("b") is not null);

        await source.RestoreAsync("second");
        Assert.Contains("the source was restored or replaced", (await mirroring).Error, StringComparison.Ordinal);
        Assert.Equal(2, (await client.RangeAsync(KeyRange.All)).Count);
    }

    [GeneratedRegex(@"use (--to-revision \d+)\.")]
    private static partial Regex Advice();

    private static VecheClient ClientOf(string endpoint) => new(Clusters.ClientOptions(endpoint));

    [Fact]
    public async Task A_second_restore_does_not_bump_to_the_revisions_of_the_first()
    {
        await ArchiveFourKeysAsync();
        string[] point = ["--to-revision", "3", "--cluster-id", Path.GetFileName(Assert.Single(Directory.GetDirectories(Archive)))];
        long first = await RestoreAndWriteAsync();
        Directory.Delete(Data, recursive: true);
        Assert.InRange(await RestoreAndWriteAsync(), first + 1, 1L << 53);

        async Task<long> RestoreAndWriteAsync()
        {
            Assert.Equal(0, (await RestoreAsync(point)).Code);
            await using VecheServer server = await Run.MemberAsync(options => options with { Memory = false, DataDirectory = Data });
            using VecheClient client = ClientOf(server.ClientAddresses[0]);
            return (await client.PutAsync("k", "v")).Info.Revision;
        }
    }

    private Task<Ended> RestoreAsync(params string[] more) => Run.CommandAsync(["restore", "--from", Archive, "--data-dir", Data, .. more]);

    /// <returns>The files of the four segments that hold revisions 2 to 5.</returns>
    private async Task<List<string>> ArchiveFourKeysAsync()
    {
        await using VecheServer server = await Run.MemberAsync(options =>
            options with { Archive = Archive, ArchiveInterval = TimeSpan.FromMilliseconds(100), StateHashInterval = TimeSpan.Zero });
        using VecheClient client = ClientOf(server.ClientAddresses[0]);
        await UntilAsync(() => Holding(1) is not null);
        List<string> segments = [];
        for (int i = 0; i < 4; i++)
        {
            await client.PutAsync($"k{i}", "v");
            await client.GetAsync($"k{i}");
            await UntilAsync(() => server.Status.AppliedIndex == server.Status.LastIndex && Holding(server.Status.AppliedIndex) is not null);
            segments.Add(Holding(server.Status.AppliedIndex)!);
        }

        return segments;
    }

    private string? Holding(long index) => Directory.Exists(Archive)
        ? Directory.EnumerateFiles(Archive, "*", SearchOption.AllDirectories)
            .FirstOrDefault(path => ArchiveName.Parse(Path.GetRelativePath(Archive, path).Replace('\\', '/'))?.Last.Index >= index)
        : null;
}
