using Veche.Embedding.Testing.Checks;

namespace Veche.Embedding.Testing;

/// <summary>The resources that the simulator passes to a state machine's factory.</summary>
public sealed class SimulatedMember
{
    private DirectoryInfo? _directory;

    /// <param name="number">Counts the instances of an execution.</param>
    internal SimulatedMember(int number)
    {
        // It differs in every unit, and alternates between before and after the clients' time.
        TimeSpan skew = new TimeSpan(days: 401, hours: 1, minutes: 1, seconds: 1, milliseconds: 1) * (number % 50);
        Clock = new SkewedClock(Request.Epoch + (number % 2 == 0 ? skew : -skew));
    }

    /// <summary>
    /// For a state machine that takes a <see cref="TimeProvider"/>. Every instance's clock is years away from the others', so any use of it in Apply shows.
    /// </summary>
    public TimeProvider Clock { get; }

    /// <summary>
    /// A temporary directory for a state on disk, created on first use and deleted by the simulator. After a crash, the next instance gets a copy of the files
    /// as the killed one left them, under a new path.
    /// </summary>
    public string Directory => (_directory ??= System.IO.Directory.CreateTempSubdirectory("veche-simulation-")).FullName;

    internal void CopyDirectoryOf(SimulatedMember other)
    {
        foreach (FileSystemInfo entry in other._directory?.EnumerateFileSystemInfos("*", SearchOption.AllDirectories) ?? [])
        {
            string copy = Path.Combine(Directory, Path.GetRelativePath(other.Directory, entry.FullName));
            System.IO.Directory.CreateDirectory(entry is FileInfo ? Path.GetDirectoryName(copy)! : copy);
            (entry as FileInfo)?.CopyTo(copy, overwrite: true);
        }
    }

    internal void DeleteDirectory() => Interlocked.Exchange(ref _directory, null)?.Delete(recursive: true);

    private sealed class SkewedClock(DateTimeOffset now) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => now;

        public override long GetTimestamp() => now.Ticks;
    }
}
