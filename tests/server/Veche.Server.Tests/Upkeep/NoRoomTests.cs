using Veche.Replica;
using Veche.Server.Options;
using Veche.Server.Upkeep;

namespace Veche.Server.Tests.Upkeep;

/// <summary>When a member waits for space instead of exiting.</summary>
public sealed class NoRoomTests : IDisposable
{
    private readonly ServerOptions _options = QuickServer.Options with { Memory = false, DataDirectory = Directory.CreateTempSubdirectory("veche-room-").FullName };

    public void Dispose() => Directory.Delete(_options.DataDirectory, recursive: true);

    [Fact]
    public void Only_a_full_volume_or_a_used_up_quota_is_waited_for()
    {
        const int NoSpace = 28, OverQuota = 122;
        Exception[] causes =
        [
            new IOException("full", NoSpace), new IOException("quota", OverQuota), new IOException("RocksDB: Disk quota exceeded"),
            new InvalidOperationException("the tenant's quota exceeded"), new IOException("denied"),
        ];
        Assert.Equal([false, true, true, false, false], causes.Select(static cause => UsedUpQuota.IsReason(new ServerStartException("no start", cause))));
        Assert.Equal(
            [true, false, false],
            new[] { new ServerStartException("no start", causes[0]), new ServerStartException("no start", causes[^1]), causes[0] }.Select(FullVolume.PreventedStart));
    }

    [Fact]
    public void A_member_has_data_with_both_its_log_and_its_identity()
    {
        string log = Directory.CreateDirectory(Path.Combine(_options.DataDirectory, "member", "log")).FullName;
        Assert.False(FullVolume.HasData(_options));
        File.WriteAllText(Path.Combine(_options.DataDirectory, "member", "identity.json"), "{}");
        Assert.Equal((true, false), (FullVolume.HasData(_options), FullVolume.HasData(_options with { Memory = true })));
        Directory.Delete(log);
        Assert.False(FullVolume.HasData(_options));
    }

    [Fact]
    public async Task The_wait_lasts_until_the_directory_can_be_written()
    {
        string file = Path.Combine(_options.DataDirectory, "file");
        await File.WriteAllTextAsync(file, "");
        using var leaving = new CancellationTokenSource();
        Task waiting = UsedUpQuota.WaitForRoomAsync(file, leaving.Token);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await UsedUpQuota.WaitForRoomAsync(_options.DataDirectory, leaving.Token);
    }

    [Fact]
    public void Work_that_the_volume_cannot_hold_is_not_begun()
    {
        Assert.Contains("was not begun", Assert.Throws<StateFullException>(() => SpaceCheck.Require(_options, 1L << 60, "a copy")).Message, StringComparison.Ordinal);
        Assert.Null(Record.Exception(() => SpaceCheck.Require(_options with { Memory = true }, 1L << 60, "a copy")));
    }
}
