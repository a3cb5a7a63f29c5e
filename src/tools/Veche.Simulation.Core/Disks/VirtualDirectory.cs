using Veche.Log;

namespace Veche.Simulation.Disks;

/// <summary>A directory of a <see cref="VirtualDisk"/>. Each name is of a <see cref="FileContent"/> or of another directory.</summary>
internal class VirtualDirectory : IDisk
{
    private readonly VirtualDisk _disk;
    private SortedList<string, object> _names = new(StringComparer.Ordinal);
    private SortedList<string, object> _durableNames = new(StringComparer.Ordinal);

    /// <param name="disk">Null for the root.</param>
    protected VirtualDirectory(VirtualDisk? disk = null) => _disk = disk ?? (VirtualDisk)this;

    long IDisk.FreeBytes => _disk.FreeBytes;

    public IList<string> Names => _names.Keys;

    /// <summary>With those of the directories below.</summary>
    public IEnumerable<FileContent> AllFiles => _names.Values.SelectMany(static one => one is FileContent file ? [file] : ((VirtualDirectory)one).AllFiles);

    public IReadOnlyList<string> List() => [.. Names.Where(Exists)];

    public bool Exists(string name) => _names.GetValueOrDefault(name) is FileContent;

    public VirtualDirectory? Child(string name) => _names.GetValueOrDefault(name) as VirtualDirectory;

    /// <summary>The content of a file, to look at or to damage.</summary>
    public FileContent ContentOf(string name) => (FileContent)_names[name];

    public IDiskFile Open(string name) => new OpenFile(_disk, Exists(name) ? ContentOf(name) : Add(name, new FileContent(_disk.SpareSectors)));

    public VirtualDirectory Create(string name) => Child(name) ?? Add(name, new VirtualDirectory(_disk));

    public void Rename(string from, string to) => Move(from, this, to);

    /// <summary>Only a file replaces a file.</summary>
    public void Move(string from, VirtualDirectory target, string to)
    {
        _disk.Operate();
        if ((target._names.ContainsKey(to) && !(Exists(from) && target.Exists(to))) || !_names.Remove(from, out object? moved))
        {
            throw new IOException($"{from} is missing, or {to} exists.");
        }

        target._names[to] = moved;
        _disk.NamesChanged(this, target);
        if (_disk.OperationsUntilCrash < 0 && _disk.NamingsToPass-- <= 0)
        {
            (_disk.OperationsUntilCrash, _disk.OperationsFromNamingUntilCrash) = (_disk.OperationsFromNamingUntilCrash, -1);
        }
    }

    public void Delete(string name)
    {
        _disk.Operate();
        _names.Remove(name, out object? removed);
        _disk.FreeBytes += (removed as FileContent)?.Length ?? 0;
        _disk.NamesChanged(this);
    }

    public void SyncDirectory()
    {
        _disk.Operate();
        _disk.SyncNames(this);
    }

    /// <summary>The changes since the last sync become durable, or are undone.</summary>
    public void Settle(bool isKept)
    {
        _names = isKept ? _names : _durableNames;
        _durableNames = new SortedList<string, object>(_names, StringComparer.Ordinal);
    }

    /// <summary>Adds durable copies of what a directory of any disk holds.</summary>
    public void AddCopyOf(VirtualDirectory source, bool recursive = true)
    {
        foreach ((string name, object one) in source._names)
        {
            if (one is FileContent file)
            {
                Add(name, file.Clone(_disk.SpareSectors));
            }
            else if (recursive)
            {
                Create(name).AddCopyOf((VirtualDirectory)one);
            }
        }

        SyncDirectory();
    }

    private T Add<T>(string name, T created)
        where T : class
    {
        _disk.Operate();
        _names[name] = created;
        _disk.NamesChanged(this);
        return created;
    }

    private sealed class OpenFile(VirtualDisk disk, FileContent content) : IDiskFile
    {
        public long Length => content.Length;

        public int Read(long offset, Span<byte> buffer) => content.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            disk.Operate();
            disk.Take(Math.Max(0, offset + data.Length - content.Length));
            content.Write(offset, data);
        }

        public void Preallocate(long length)
        {
            disk.Operate();
            if (length > content.Length)
            {
                disk.Take(length - content.Length);
                content.SetLength(length);
            }
        }

        public void Truncate(long length)
        {
            disk.Operate();
            if (length < content.Length)
            {
                disk.FreeBytes += content.Length - length;
                content.SetLength(length);
            }
        }

        public void Sync()
        {
            disk.Operate();
            if (disk.NextSyncFails)
            {
                disk.NextSyncFails = false;
                content.FailSync();
                throw new IOException("Input/output error");
            }

            content.Sync();
        }

        public void Dispose()
        {
            // The content belongs to the disk.
        }
    }
}
