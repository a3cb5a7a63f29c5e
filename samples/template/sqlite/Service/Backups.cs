using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Options;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Hosting;

namespace VecheApp;

public sealed class BackupSettings
{
    [Required]
    public string Directory { get; set; } = "";

    [Range(typeof(TimeSpan), "00:00:01", "30.00:00:00")]
    public TimeSpan Every { get; set; }

    [Range(1, int.MaxValue)]
    public int Keep { get; set; }
}

// The leader writes a backup, reads it back, and only then deletes the oldest. A failure is logged, and tried again after a minute.
public sealed class Backups(IReplica<ReplicatedSqlite> replica, IOptions<BackupSettings> backup, IOptions<ReplicaSettings> member, ILogger<Backups> log)
    : LeaderService<ReplicatedSqlite>(replica, log)
{
    protected override TimeSpan RestartDelay => TimeSpan.FromMinutes(1);

    protected override async Task LeadAsync(long term, CancellationToken cancellationToken)
    {
        // A restored cluster has another id, so it leaves the backups of the old one alone.
        DirectoryInfo directory = Directory.CreateDirectory(Path.Combine(backup.Value.Directory, $"{member.Value.ClusterId}"));

        // The wall clock may be wrong. So it only times a leader's first backup, and that one deletes nothing.
        if (NewestFirst(directory) is [var newest, ..])
        {
            TimeSpan left = newest.LastWriteTimeUtc + backup.Value.Every - DateTime.UtcNow;
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, backup.Value.Every.Ticks)), cancellationToken);
        }

        await WriteAsync(directory.FullName, cancellationToken);
        while (true)
        {
            await Task.Delay(backup.Value.Every, cancellationToken);
            string written = await WriteAsync(directory.FullName, cancellationToken);

            // Two at most, so that a burst of first backups does not displace all older ones at once.
            foreach (FileInfo old in NewestFirst(directory).Where(file => file.FullName != written).Skip(backup.Value.Keep - 1).TakeLast(2))
            {
                old.Delete();
            }
        }
    }

    // A name begins with the index of the backup's last entry.
    private static FileInfo[] NewestFirst(DirectoryInfo directory) =>
        [.. directory.GetFiles("entry-*.backup").OrderByDescending(file => file.Name, StringComparer.Ordinal)];

    private async Task<string> WriteAsync(string directory, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.ReadWrite, Options = FileOptions.WriteThrough };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        string partial = Path.Combine(directory, $"{Replica.Host.Id.Value}.partial");
        long index;
        await using (var file = new FileStream(partial, options))
        {
            await Replica.ExportAsync(file, cancellationToken);
            file.Position = 0;
            index = await ReplicaBackup.VerifyAsync(file, cancellationToken);
        }

        string path = Path.Combine(directory, FormattableString.Invariant($"entry-{index:D15}-{DateTime.UtcNow:yyyyMMdd-HHmmss}.backup"));
        File.Move(partial, path, overwrite: true);
        log.LogInformation("wrote and verified {Backup}", path);
        return path;
    }
}
