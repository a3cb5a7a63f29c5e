using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Storage;
using Veche.Store.Directories;
using Veche.Store.Engine;
using static Veche.Replica.Storage.DataFiles;

namespace Veche.Store;

/// <summary>Where the data of a store lives.</summary>
internal interface IStoreHome
{
    /// <summary>The engine with the data in use.</summary>
    IKeyValueEngine OpenEngine();

    /// <summary>An empty engine beside the one in use, and what makes it the one in use.</summary>
    (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor();

    /// <summary>Removes the data of a closed engine that was replaced, or never became the one in use. Called from any thread.</summary>
    /// <exception cref="IOException">Some of it is still there.</exception>
    void Remove(IKeyValueEngine engine)
    {
        // Memory goes by itself.
    }

    /// <summary>The engine in use has turned out to fit the log. Not beside a successor.</summary>
    /// <exception cref="IOException">Others that were left over are still there.</exception>
    void Confirm()
    {
        // Memory leaves nothing over.
    }

    /// <summary>Where received states wait to be installed; null when nothing survives the process.</summary>
    IStagedStores? Staged => null;

    /// <summary>The engine in use has taken the place of one that was put aside, and nothing has been loaded into it yet.</summary>
    bool AwaitsState { get; }

    /// <summary>The engine in use is damaged: it is not to be opened again.</summary>
    void MarkDamaged();
}

/// <summary>States that were received from other members, and are durable beside the one in use. A restart keeps them.</summary>
internal interface IStagedStores
{
    /// <summary>Makes a successor that is flushed and closed a staged state.</summary>
    void Add(IKeyValueEngine successor, LogPosition position);

    /// <summary>The state staged at a position, and what makes it the one in use, which is staged no more; null when there is none.</summary>
    (IKeyValueEngine Engine, Action MakeCurrent)? Open(LogPosition position);

    /// <summary>Removes those whose positions are no longer needed. Not beside <see cref="Open"/> and what follows it.</summary>
    void Remove(Func<LogPosition, bool> isObsolete);
}

/// <summary>
/// A directory, or memory. A restored state is loaded into a directory of its own, and becomes the one in use with one rename
/// of the file that names it.
/// </summary>
internal sealed partial class StoreHome(string? directory, StoreVolume? volume = null) : IStoreHome
{
    private readonly StoreVolume _volume = volume ?? StoreVolume.Real;

    /// <summary>Only to look at: nothing in the directory is changed.</summary>
    private readonly bool _isOnlyRead;

    /// <summary>Held while a new directory gets its name: a state may be staged while another is restored.</summary>
    private readonly Lock _naming = new();

    private StoreHome(string directory, bool isOnlyRead)
        : this(directory) => _isOnlyRead = isOnlyRead;

    /// <summary>A store to look at, also one that a member has open; null when there is none.</summary>
    public static StoreHome? ToRead(string directory)
    {
        var home = new StoreHome(directory, isOnlyRead: true);
        return home.Files.DirectoryExists(Path.Combine(directory, home.ReadCurrent())) ? home : null;
    }

    private IFileSystem Files => _volume.Files;

    /// <inheritdoc/>
    public IKeyValueEngine OpenEngine()
    {
        if (directory is null)
        {
            return new MemoryEngine();
        }

        if (_isOnlyRead)
        {
            return _volume.OpenEngine(Path.Combine(directory, ReadCurrent()), isOnlyRead: true);
        }

        Files.CreateDirectory(directory);
        string name = ReadCurrent();
        string? damaged = ReadName(DamagedFile);
        if (damaged == name)
        {
            throw new StateDamagedException($"the store in {Path.Combine(directory, name)} was found to be damaged before the restart");
        }

        string[] others = [.. Leftovers(name).Select(Path.GetFileName).OfType<string>().Where(other => other != damaged).Order(StringComparer.Ordinal)];
        if (others.Length > 0 && !Files.DirectoryExists(Path.Combine(directory, name)) && ReadName(AwaitingFile) != name)
        {
            string file = Path.Combine(directory, CurrentFile);
            string state = Files.FileExists(file) ? $"names {name}, which is missing" : "is missing";
            throw new IOException($"{file} {state}, and there is {string.Join(" and ", others)}. "
                + $"Nothing was deleted. Write the name of the store that was in use into that file: echo {others[0]} > {file}");
        }

        // This also syncs the name of the current store, which a killed process may have left unsynced, before any other store is deleted.
        Files.CreateDirectory(Path.Combine(directory, name));
        foreach (string path in Files.Directories(directory, EnginePrefix))
        {
            if (Path.GetFileName(path) == damaged)
            {
                MoveAside(damaged);
            }
            else if (Path.GetFileName(path) == name)
            {
                // A crash right after an install leaves it.
                DeleteStagedMark(Files, path);
            }
        }

        // Without the file, the choice is a guess until the log has confirmed it.
        if (ReadName(CurrentFile) is not null)
        {
            Leftovers(name).ForEach(path => DeleteEngine(Files, path));
        }

        DeleteDamagedMark(Files, directory);
        return _volume.OpenEngine(Path.Combine(directory, name));
    }

    /// <inheritdoc/>
    public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor()
    {
        if (directory is null)
        {
            return (new MemoryEngine(), static () => { });
        }

        string? path = null;
        try
        {
            lock (_naming)
            {
                if (ReadName(CurrentFile) is null)
                {
                    // So that a crash leaves no doubt about which of the two is whole.
                    WriteName(CurrentFile, ReadCurrent());
                }

                path = Path.Combine(directory, NextName());
                Files.CreateDirectory(path);
            }

            return (_volume.OpenEngine(path), () => WriteName(CurrentFile, Path.GetFileName(path)));
        }
        catch (IOException) when (path is not null && Files.DirectoryExists(path))
        {
            DeleteEngine(Files, path);
            throw;
        }
    }

    /// <inheritdoc/>
    public void Remove(IKeyValueEngine engine)
    {
        if (engine.Location is not { } path || !Files.DirectoryExists(path))
        {
            return;
        }

        // An install can fail after its rename, at the sync of the directory. A restart then opens that store.
        string name = Path.GetFileName(path);
        if (name == ReadCurrent())
        {
            return;
        }

        if (StagedAt(path) is not null)
        {
            // Its install has failed, and is retried.
            return;
        }

        if (name == ReadName(DamagedFile))
        {
            MoveAside(name);
        }
        else
        {
            DeleteEngine(Files, path);
        }
    }

    /// <inheritdoc/>
    public void Confirm()
    {
        if (directory is not null && !_isOnlyRead && ReadName(CurrentFile) is null)
        {
            Leftovers(ReadCurrent()).ForEach(path => DeleteEngine(Files, path));
        }
    }

    /// <inheritdoc/>
    public bool AwaitsState => directory is not null && ReadName(AwaitingFile) == ReadCurrent();

    /// <inheritdoc/>
    public void MarkDamaged()
    {
        if (directory is not null)
        {
            WriteName(DamagedFile, ReadCurrent());
        }
    }

    /// <summary>Keeps the directory in use under another name; the next engine begins empty.</summary>
    public string PutAside()
    {
        string current = ReadCurrent();

        // First, so that a crash in between leaves a store that is known to be damaged, and not one that is empty and takes itself for whole.
        WriteName(DamagedFile, current);
        string aside = Path.Combine(directory!, DamagedPrefix + current);
        if (Files.DirectoryExists(Path.Combine(directory!, current)))
        {
            aside = MoveAside(current);
        }

        string next = NextName();
        WriteName(AwaitingFile, next);
        WriteName(CurrentFile, next);
        return aside;
    }

    /// <summary>The stores that are neither in use nor staged.</summary>
    private List<string> Leftovers(string current) =>
        [.. Files.Directories(directory!, EnginePrefix).Where(path => Path.GetFileName(path) != current && StagedAt(path) is null)];

    /// <summary>A name that no directory has, and no file names.</summary>
    private string NextName()
    {
        string?[] taken =
            [ReadCurrent(), ReadName(DamagedFile), ReadName(AwaitingFile), .. Files.Directories(directory!, EnginePrefix).Select(Path.GetFileName)];
        int last = taken.Max(static name => name is not null && int.TryParse(name.AsSpan(EnginePrefix.Length), out int number) ? number : 0);
        return EnginePrefix + (last + 1).ToString(System.Globalization.CultureInfo.InvariantCulture);
    }

    private string MoveAside(string name)
    {
        // One that never got its data is no better than the damaged one before it.
        foreach (string older in ReadName(AwaitingFile) == name ? [] : Files.Directories(directory!, DamagedPrefix))
        {
            DeleteEngine(Files, older);
        }

        return PutEngineAside(Files, directory!, name);
    }

    private string ReadCurrent() => ReadName(CurrentFile) ?? EnginePrefix + "1";

    private string? ReadName(string file)
    {
        string path = Path.Combine(directory!, file);
        if (Files.ReadText(path)?.Trim() is not { } name)
        {
            return null;
        }

        return name.StartsWith(EnginePrefix, StringComparison.Ordinal) && int.TryParse(name.AsSpan(EnginePrefix.Length), out _)
            ? name
            : throw new IOException($"{path} is damaged: it should name a directory such as {EnginePrefix}1. Put the name of the newest one there.");
    }

    private void WriteName(string file, string name) => Files.Write(Path.Combine(directory!, file), System.Text.Encoding.ASCII.GetBytes(name));
}
