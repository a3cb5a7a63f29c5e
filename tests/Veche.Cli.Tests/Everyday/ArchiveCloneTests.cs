using System.Text.RegularExpressions;
using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Everyday;

/// <summary>A copy of production's directory starts with production's archive. A claim waits in real time.</summary>
[Trait("Category", "Slow")]
public sealed class ArchiveCloneTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("veche-clones-").FullName;

    private string Archive => $"{_home}/archive";

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_reader_takes_a_copy_that_ran_while_production_was_down_without_a_choice(bool isForced)
    {
        await CloneAsync(isArchived: true);
        await using (Shop clone = await OpenAsync("clone", isForced: isForced))
        {
            await UntilAsync(() => clone.Server.Archive!.Timelines == 2);
            await clone.DoArchivedAsync("put k clone", "put k clone");
            Assert.Contains("as a possible clone", (await clone.TryAsync("doctor")).Output);
            Assert.Contains("Choose --timeline", (await clone.TryAsync($"undo k --to-revision 3 --from {Archive} -y")).Error);
        }

        Ended refused = await RestoreAsync();
        string[] timelines = [.. Regex.Matches(refused.Error, @"--timeline (\S+) for").Select(static match => match.Groups[1].Value)];
        Assert.Equal((1, 2), (refused.Code, timelines.Length));
        Assert.Contains("revision 5,", (await RestoreAsync("--timeline", timelines[0])).Output);
        Assert.Contains("revision 3,", (await RestoreAsync("--timeline", timelines[1])).Output);
        Assert.Contains("Choose --timeline", (await Run.CommandAsync("history", "k", "--from", Archive)).Error);
        Assert.DoesNotContain("intact", await VerifyAsync(code: 1));
        await using (Shop standby = await Shop.OpenAsync())
        {
            Assert.Contains("may hold a clone's data", (await standby.TryAsync($"standby follow --archive {Archive}")).Error);
        }

        await using Shop production = await OpenAsync("production");
        await production.DoAsync("put k 3", "put k 4", "put k 5");
        await UntilAsync(() => production.Server.Archive!.Trouble is not null);
        Assert.Contains("the archive cannot be written", (await production.TryAsync("doctor")).Output);
        await SetOwnerAsync(production.Server.Archive!.Trouble!);
        await UntilAsync(() => production.Server.Archive!.Timelines == 3);
        await production.DoArchivedAsync("put k 6");
        Assert.Contains("revision 7,", (await RestoreAsync()).Output);
        Assert.Contains("Choose --timeline", (await RestoreAsync("--to-revision", "4")).Error);
        Assert.Equal(0, (await RestoreAsync("--to-revision", "2")).Code);

        // What production wrote while it was refused is a gap, although the clone has such revisions.
        string accepted = Regex.Match(await VerifyAsync(code: 1), @"(?s)GAP: .*--accept-gaps-before (\S+)").Groups[1].Value;
        Assert.Contains("gaps that you accepted", await VerifyAsync(code: 0, "--accept-gaps-before", accepted));
        await VerifyAsync(code: 1, "--accept-gaps-before", "1 hour ago");
        await VerifyAsync(code: 2, "--accept-gaps-before", "2999-01-01T00:00:00Z");
    }

    [Fact]
    public async Task A_cluster_that_has_moved_restores_without_a_choice_once_it_is_confirmed()
    {
        await CloneAsync(isArchived: true);
        await using Shop moved = await OpenAsync("clone");
        await UntilAsync(() => moved.Server.Archive!.Timelines == 2);
        await moved.DoArchivedAsync("put k 3", "put k 4");
        await SetOwnerAsync(await VerifyAsync(code: 1));
        await UntilAsync(() => moved.Server.Archive!.Timelines == 3);
        await moved.DoArchivedAsync("put k 5");

        Assert.Contains("revision 6,", (await RestoreAsync()).Output);
        Assert.Contains("intact", await VerifyAsync(code: 0));
        Assert.DoesNotContain("possible clone", (await moved.TryAsync("doctor")).Output);
    }

    [Fact]
    public async Task The_first_writer_of_an_empty_archive_is_not_taken_for_production()
    {
        await CloneAsync(isArchived: false);
        await using Shop clone = await OpenAsync("clone");
        await clone.DoArchivedAsync("put k clone");
        await using Shop production = await OpenAsync("production");
        await production.DoAsync("put k 3", "put k 4");
        await UntilAsync(() => production.Server.Archive!.Trouble is not null && clone.Server.Archive!.Rivals > 0);

        Assert.Contains("may be of a clone", (await RestoreAsync()).Error);
        await VerifyAsync(code: 1);
        await SetOwnerAsync(production.Server.Archive!.Trouble!);
        await production.DoArchivedAsync("put k 5");

        // The clone still runs, and claims the archive back. A restore refuses until the new owner has answered that claim.
        await UntilAsync(() => production.Server.Archive!.Rivals > 0);
        Assert.Contains("revision 6,", (await RestoreAsync()).Output);
        Assert.Contains("may be of a clone", (await RestoreAsync("--to-revision", "4")).Error);
    }

    /// <summary>Production reaches revision 3 and stops, and its directory is copied.</summary>
    private async Task CloneAsync(bool isArchived)
    {
        await using (Shop production = await OpenAsync("production", isArchived))
        {
            await UntilAsync(() => production.Server.Archive?.Through is not 0);
            await production.DoAsync("put k 1", "put k 2");
        }

        Shop.Copy($"{_home}/production", $"{_home}/clone");
    }

    private Task<Shop> OpenAsync(string data, bool isArchived = true, bool isForced = false) => Shop.OpenAsync((options, _) => options with
    {
        Memory = false,
        DataDirectory = $"{_home}/{data}",
        ForceNewCluster = isForced,
        NoBumpRevision = true,
        Archive = isArchived ? Archive : null,
        ArchiveInterval = TimeSpan.FromMilliseconds(10),
    });

    private Task<Ended> RestoreAsync(params string[] options) =>
        Run.CommandAsync(["restore", "--from", Archive, "--data-dir", $"{_home}/{Guid.NewGuid():N}", "--no-bump-revision", .. options]);

    private async Task<string> VerifyAsync(int code, params string[] options)
    {
        Ended verified = await Run.CommandAsync(["backup", "verify", Archive, .. options]);
        Assert.True(verified.Code == code, verified.Output + verified.Error);
        return verified.Output;
    }

    private async Task SetOwnerAsync(string advice) =>
        Assert.Equal(0, (await Run.CommandAsync("backup", "set-owner", Archive, Regex.Match(advice, @"(\w{16}) --cluster-id").Groups[1].Value)).Code);
}
