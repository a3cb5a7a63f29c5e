using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Veche.Archive;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>The archive of a typed state machine.</summary>
public sealed class ArchiveTests : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-archive-").FullName;
    private readonly Cluster<Till> _cluster = new(3);
    private Action<int, ReplicaSettings> _change = static (_, _) => { };

    public ArchiveTests()
    {
        File.WriteAllText(KeyFile, Convert.ToBase64String(new byte[32]));
        _cluster.Services = (id, services) => services.Configure<ReplicaSettings>(settings =>
        {
            (settings.Archive, settings.ArchiveKeyFile, settings.ArchiveInterval) = (Location, KeyFile, TimeSpan.FromMilliseconds(100));
            _change(id, settings);
        });
    }

    private string Location => Path.Combine(_directory, "archive");

    private string KeyFile => Path.Combine(_directory, "key");

    private ReplicaArchive Archive => new(Location) { KeyFiles = [KeyFile] };

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Each_entry_restores_its_total_also_after_a_skip_and_a_point_starts_a_new_cluster()
    {
        await StartAsync();
        SortedDictionary<long, long> totals = [];
        foreach (int amount in new[] { 5, -1, 7, -1, 11 })
        {
            Exception? failure = await Record.ExceptionAsync(() => _cluster[2].ProposeAsync(new Deposit(amount), $"key {amount} {totals.Count}").AsTask());
            Assert.Equal(amount < 0, failure is CommandFailedException);
            totals[_cluster[2].Host.Status.AppliedIndex] = _cluster[2].ReadLocal(static till => till.State);
        }

        await ArchivedAsync(1, 2, 3);
        foreach ((long index, long total) in totals)
        {
            var till = new Till();
            Assert.Equal((index, total), ((await (Archive with { ToRevision = index }).ExportAsync(till, Stream.Null)).Revision, till.State));
        }

        var backup = new MemoryStream();
        await (Archive with { ToRevision = totals.Keys.ElementAt(2) }).ExportAsync(new Till(), backup);
        await _cluster.CrashAsync(1, 2, 3);
        Array.ForEach([1, 2, 3], id => Directory.Delete(_cluster.DirectoryOf(id), recursive: true));
        (_cluster.ClusterId, _cluster.BeforeStart) = (43, replica => replica.RestoreAsync(new MemoryStream(backup.ToArray())));
        await StartAsync();
        Assert.Equal(5, await _cluster[3].ProposeAsync(new Deposit(5), "key 5 0"));
        Assert.Equal(13, await _cluster[3].ProposeAsync(new Deposit(1)));
        await ArchivedAsync(3);

        var latest = new Till();
        Assert.Contains("several clusters", (await Assert.ThrowsAsync<InvalidDataException>(() => Archive.ExportAsync(latest, Stream.Null)))
            .Message, StringComparison.Ordinal);
        await (Archive with { ClusterId = 43 }).ExportAsync(latest, Stream.Null);
        Assert.Equal(13, latest.State);
        await Assert.ThrowsAsync<ArgumentException>(() => Archive.ExportAsync(latest, Stream.Null));
    }

    [Fact]
    public async Task Verification_finds_other_code_a_missing_key_and_a_missing_file()
    {
        _change = static (_, settings) => settings.ArchivePolicy = new ArchivePolicy { BaseEveryEntries = 2 };
        await StartAsync();
        for (int i = 0; i < 6; i++)
        {
            await _cluster[1].ProposeAsync(new Deposit(1));
            await ArchivedAsync(1);
        }

        await _cluster.CrashAsync(1, 2, 3);
        Assert.True(await Archive.VerifyAsync(static () => new Till()) is { Problems: [], MatchedBases: >= 2, Through: not null });
        Assert.Contains((await Archive.VerifyAsync(static () => new Till { Fee = 1 })).Problems, static problem =>
            problem.Contains("is not the state", StringComparison.Ordinal));
        await Assert.ThrowsAnyAsync<IOException>(() => new ReplicaArchive(Location).VerifyAsync(static () => new Till()));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Archive.VerifyAsync(static () => new Till(), null, new CancellationToken(true)));

        string second = Directory.GetFiles(Location, "log-*", SearchOption.AllDirectories).Order().ElementAt(1);
        File.Delete(second);
        Assert.Contains((await Archive.VerifyAsync(static () => new Till())).Problems, static problem => problem.Contains("missing", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_storage_that_fails_degrades_the_health_and_leaves_no_gap()
    {
        _cluster.Options = static options => options with { SnapshotEntries = 2, TrailingEntries = 0 };
        await StartAsync();
        Assert.Equal(HealthStatus.Healthy, (await _cluster.HealthAsync(1)).Status);
        int leader = await _cluster.LeaderAsync();

        // A file in the place of the cluster's folder. A member may make the folder again before the file is there.
        string folder = Directory.GetDirectories(Location).Single();
        await UntilAsync(() => TryReplaceByFile(folder));
        for (int i = 0; i < 10; i++)
        {
            await _cluster[leader].ProposeAsync(new Deposit(1));
        }

        await UntilAsync(
            async () => await _cluster.HealthAsync(leader) is { Status: HealthStatus.Degraded, Description: var why } && why!.Contains("cannot be written"));
        await _cluster[leader].SnapshotAsync();
        Assert.InRange(_cluster[leader].Host.Status.FirstIndex, 0, ArchiveOf(leader).Through + 1);
    }

    [Fact]
    public async Task A_member_that_sees_its_entries_in_no_archive_is_degraded()
    {
        _change = (id, settings) => settings.Archive = id == 3 ? Path.Combine(_directory, "other") : Location;
        await _cluster.StartAsync(1, 2);
        await _cluster[1].ProposeAsync(new Deposit(1));
        await ArchivedAsync(1, 2);
        await _cluster.StartAsync(3);
        await UntilAsync(async () => (await _cluster.HealthAsync(3)).Description?.Contains("do not share one archive") == true);
    }

    [Fact]
    public async Task An_archive_that_falls_behind_is_reported_and_a_clean_stop_writes_the_rest()
    {
        await using var alone = new Cluster<Till>(1) { Services = _cluster.Services };
        _change = static (_, settings) => settings.ArchiveInterval = TimeSpan.FromHours(1);
        await alone.StartAsync(1);
        await alone[1].ProposeAsync(new Deposit(4));
        await UntilAsync(async () =>
        {
            // The first round may have taken that entry along.
            await alone[1].ProposeAsync(new Deposit(0));
            await ManualHosts.AdvanceAsync(alone[1].Host, TimeSpan.FromHours(4));
            return await alone.HealthAsync(1) is { Status: HealthStatus.Degraded, Description: var why } && why!.Contains("s behind");
        });

        await alone.ServicesOf(1).GetRequiredService<IHost>().StopAsync();
        var till = new Till();
        await Archive.ExportAsync(till, Stream.Null);
        Assert.Equal(4, till.State);
    }

    [Fact]
    public async Task An_archive_that_was_deleted_begins_again_with_a_whole_state()
    {
        await StartAsync();
        Directory.Move(Location, Path.Combine(_directory, "away"));
        await _cluster[1].ProposeAsync(new Deposit(7));
        await ArchivedAsync(1, 2, 3);
        await UntilAsync(() => Directory.Exists(Location) && Directory.EnumerateFiles(Location, "base-*", SearchOption.AllDirectories).Any());
        await _cluster[1].ProposeAsync(new Deposit(1));
        await ArchivedAsync(1, 2, 3);

        var restored = new Till();
        await new ReplicaArchive(Location) { KeyFiles = [KeyFile] }.ExportAsync(restored, Stream.Null);
        Assert.Equal(8, restored.State);
    }

    [Fact]
    public async Task A_copy_of_the_cluster_is_refused_by_the_owner_and_stops_no_member()
    {
        await using var owner = new Cluster<Till>(1) { Services = _cluster.Services };
        await using var clone = new Cluster<Till>(1) { Services = _cluster.Services };
        await owner.StartAsync(1);
        await owner[1].ProposeAsync(new Deposit(1));
        await UntilAsync(() => ((IReplicaHealth)owner[1]).Archive!.Through >= owner[1].Host.Status.AppliedIndex);
        await clone.StartAsync(1);
        await UntilAsync(async () => (await clone.HealthAsync(1)).Description?.Contains("give it another Replica:Archive") == true);

        // The owner answers a claim with such an entry.
        await ((IReplicaHealth)owner[1]).Archive!.CommitEmptyEntryAsync(CancellationToken.None);
        Assert.Equal(2, await owner[1].ProposeAsync(new Deposit(1)));
    }

    [Theory]
    [InlineData("Archive", "s3://bucket/folder", "package Veche.Archive.S3")]
    [InlineData("Archive", "https://example.test/backups", "no other URL")]
    [InlineData("Archive", "", "Archive is empty")]
    [InlineData("Archive:Location", "backups", "Archive")]
    [InlineData("ArchiveKeyFile", "key", "need Archive")]
    [InlineData("ArchiveInterval", "5", "means days")]
    public async Task A_setting_that_would_archive_nothing_stops_the_start(string name, string value, string expected)
    {
        Dictionary<string, string?> settings = Applications.Members(1);
        settings[$"Replica:{name}"] = value;
        using IHost host = _cluster.Applications.Build(settings, static services => services.AddReplica<Till>());
        Assert.Contains(expected, (await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync())).Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(AppContext.BaseDirectory, "AWSSDK.Core.dll")));
    }

    private bool TryReplaceByFile(string folder)
    {
        Directory.Move(folder, Path.Combine(_directory, Path.GetRandomFileName()));
        try
        {
            File.Create(folder).Dispose();
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }

    private EmbeddedArchive ArchiveOf(int id) => ((IReplicaHealth)_cluster[id]).Archive!;

    private async Task StartAsync()
    {
        await _cluster.StartAsync(1, 2, 3);
        await _cluster.ConnectedAsync();
        await _cluster[1].ProposeAsync(new Deposit(0));
        await ArchivedAsync(1, 2, 3);
    }

    private async Task ArchivedAsync(params int[] ids)
    {
        long index = await _cluster[ids[0]].Host.ReadBarrierAsync();
        await UntilAsync(() => ids.All(id => ArchiveOf(id).Through >= index));
    }

    private sealed class Till : ImmutableStateMachine<long>
    {
        public Till()
            : base(0, BankFormats.Default) =>
                Handle("deposit", (Deposit deposit) => State += deposit.Amount >= 0 ? deposit.Amount - Fee : throw new OverflowException());

        public long Fee { get; init; }

        public override bool IsolatesFailures => true;
    }
}
