using Veche.Log;

namespace Veche.Hosting.Archiving;

/// <summary>An archive in a directory, which several members may share.</summary>
/// <param name="directory">Made when there is none, for its owner alone.</param>
internal sealed class DirectoryStorage(string directory) : IArchiveStorage, IReportsProgress
{
    /// <summary>Files that are still being written begin with this, and are no objects.</summary>
    private const string Unfinished = ".writing-";

    private readonly string _directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
    private long _progress;

    public long Progress => Interlocked.Read(ref _progress);

    public Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken) =>
        Run<IReadOnlyList<string>>(() => [.. Names(prefix, after, before)], cancellationToken);

    public Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken) => Run<IReadOnlyList<string>>(
        () => prefix.Length > 0 || Directory.Exists(_directory)
            ? [.. Folders(prefix)]
            : throw new DirectoryNotFoundException($"there is no directory {_directory}"),
        cancellationToken);

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) => Run(() =>
    {
        string path = Path.Combine(_directory, name);
        string folder = Path.GetDirectoryName(path)!;
        CreatePrivate(folder);

        // It is there when only the rest of this failed the last time: names say who wrote what, so it is the same.
        if (!File.Exists(path))
        {
            string part = Path.Combine(folder, Unfinished + Path.GetFileName(path));
            try
            {
                using (FileStream file = PrivateFile.Open(part, FileMode.Create, FileShare.None))
                {
                    file.Write(content.Span);
                    DiskSync.SyncFile(file);
                }

#pragma warning disable RS0030 // An archive is no data directory.
                File.Move(part, path, overwrite: false);
#pragma warning restore RS0030
            }
            finally
            {
#pragma warning disable RS0030 // An archive is no data directory.
                File.Delete(part);
#pragma warning restore RS0030
            }
        }

        // Unlike AtomicFile, this keeps the name when the sync fails. Another member may have gone on after it, so removing it would leave a hole.
        DiskSync.SyncDirectory(folder);
        return true;
    }, cancellationToken);

    public Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken) =>
        Run(() => File.ReadAllBytes(Path.Combine(_directory, name)), cancellationToken);

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => Run(() =>
    {
        string path = Path.Combine(_directory, name);
        string folder = Path.GetDirectoryName(path)!;
        if (!Directory.Exists(folder))
        {
            return true;
        }

#pragma warning disable RS0030 // An archive is no data directory.
        File.Delete(path);
#pragma warning restore RS0030
        if (!Directory.EnumerateFileSystemEntries(folder).Any())
        {
#pragma warning disable RS0030 // An archive is no data directory.
            Directory.Delete(folder);
#pragma warning restore RS0030
        }

        return true;
    }, cancellationToken);

    public void Dispose()
    {
        // Nothing is kept open.
    }

    private IEnumerable<string> Folders(string prefix) => Path.Combine(_directory, prefix) is var root && Directory.Exists(root)
        ? Directory.EnumerateDirectories(root).Select(static path => Path.GetFileName(path))
        : [];

    private IEnumerable<string> Names(string prefix, string? after, string? before)
    {
        bool IsBefore(string name) => before is null || string.CompareOrdinal(name, before) < 0;

        // Folders outside the range need not be looked into.
        foreach (string start in Folders(prefix).Select(folder => prefix + folder + "/")
            .Where(start => string.CompareOrdinal(start, 0, after, 0, start.Length) >= 0 && IsBefore(start)))
        {
            foreach (string file in Directory.EnumerateFiles(Path.Combine(_directory, start)).Select(static path => Path.GetFileName(path)))
            {
                Interlocked.Increment(ref _progress);
                string name = start + file;
                if (!file.StartsWith(Unfinished, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0 && IsBefore(name))
                {
                    yield return name;
                }
            }
        }
    }

    /// <summary>Every new directory from the archive's own downwards is for its owner alone. One that exists keeps its permissions.</summary>
    private void CreatePrivate(string folder)
    {
        if (folder.Length > _directory.Length && !Directory.Exists(folder))
        {
            CreatePrivate(Path.GetDirectoryName(folder)!);
        }

        DurablePath.CreateDirectory(folder);
    }

    /// <summary>A call into a network file system may never return. The task lasts as long, so that <see cref="BoundedStorage"/> counts it.</summary>
    private static Task<T> Run<T>(Func<T> work, CancellationToken cancellationToken) => Task.Run(() =>
    {
        try
        {
            return work();
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }, cancellationToken);
}
