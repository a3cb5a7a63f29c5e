namespace Veche.Log.Tests;

/// <summary>A disk in memory that lists what is done to it, and knows which files are open.</summary>
internal sealed class RecordingDisk : IDisk
{
    private readonly List<RecordingFile> _open = [];
    private readonly List<string> _changes = [];

    /// <summary>The same files. What is done through it is not recorded.</summary>
    public MemoryDisk Memory { get; } = new(canCrash: true);

    /// <summary>Called before each change, such as "sync directory". It may throw.</summary>
    public Action<string>? Changing { get; set; }

    public List<(long Offset, int Length)> Reads { get; } = [];

    public List<(string Name, long From, long To)> Writes { get; } = [];

    public IEnumerable<string> OpenFiles => _open.Select(static file => file.Name).Order(StringComparer.Ordinal);

    public long FreeBytes => Memory.FreeBytes;

    /// <summary>The changes that an action makes, in order. <see cref="Reads"/> and <see cref="Writes"/> begin anew too.</summary>
    public string[] ChangesOf(Action action)
    {
        _changes.Clear();
        Reads.Clear();
        Writes.Clear();
        action();
        return [.. _changes];
    }

    public void Fail(string change, Func<IOException>? error = null) => Changing = next =>
    {
        if (next == change)
        {
            throw error?.Invoke() ?? new IOException("Input/output error");
        }
    };

    public void Overwrite(string name, long offset, ReadOnlySpan<byte> bytes)
    {
        using IDiskFile file = Memory.Open(name);
        file.Write(offset, bytes);
    }

    public IReadOnlyList<string> List() => Memory.List();

    public bool Exists(string name) => Memory.Exists(name);

    public IDiskFile Open(string name)
    {
        _open.Add(new RecordingFile(this, Memory.Open(name)) { Name = name });
        return _open[^1];
    }

    public void Rename(string from, string to)
    {
        Change($"rename {from} to {to}", () => Memory.Rename(from, to));
        _open.FindAll(file => file.Name == from).ForEach(file => file.Name = to);
    }

    public void Delete(string name) => Change($"delete {name}", () => Memory.Delete(name));

    public void SyncDirectory() => Change("sync directory", Memory.SyncDirectory);

    private void Change(string change, Action action)
    {
        Changing?.Invoke(change);
        _changes.Add(change);
        action();
    }

    private sealed class RecordingFile(RecordingDisk disk, IDiskFile file) : IDiskFile
    {
        public required string Name { get; set; }

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer)
        {
            disk.Reads.Add((offset, buffer.Length));
            return file.Read(offset, buffer);
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            byte[] bytes = data.ToArray();
            disk.Change($"write {Name}", () => file.Write(offset, bytes));
            disk.Writes.Add((Name, offset, offset + bytes.Length));
        }

        public void Preallocate(long length) => disk.Change($"preallocate {Name}", () => file.Preallocate(length));

        public void Reserve(long length) => disk.Change($"reserve {Name}", () => file.Reserve(length));

        public void Truncate(long length) => disk.Change($"truncate {Name}", () => file.Truncate(length));

        public void Sync() => disk.Change($"sync {Name}", file.Sync);

        public void Dispose()
        {
            disk._open.Remove(this);
            file.Dispose();
        }
    }
}
