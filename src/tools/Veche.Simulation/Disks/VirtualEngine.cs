using Google.Protobuf;
using Veche.Api;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Simulation.Disks;

/// <summary>
/// Promises what RocksDB promises without a log of its own. Whatever is committed is seen at once; what survives the process is some boundary between two
/// commits, never before the last flush. That state is attached to one file of its directory.
/// </summary>
internal sealed class VirtualEngine(VirtualDisk disk, FileContent file, SimulationRandom random, MemoryEngine memory) : IKeyValueEngine
{
    private const string FileName = "tables";

    /// <summary>The engine writes its memory out by itself when there is much of it.</summary>
    private const int MostInMemory = 200;

    /// <summary>The state at the last flush, and after each commit since.</summary>
    private readonly List<IEngineView> _boundaries = [memory.OpenView()];

    public bool IsDurable => true;

    public bool IsFlushed => _boundaries.Count == 1;

    public long SizeBytes => memory.SizeBytes;

    public EngineBatch Batch => memory.Batch;

    public Action<string>? Damaged { get; set; }

    /// <summary>Reading it fails.</summary>
    public bool IsUnreadable { get; set; }

    public required string Location { get; init; }

    public bool IsClosed { get; private set; }

    public static VirtualEngine Open(VirtualDisk disk, string path, bool isOnlyRead, SimulationRandom random)
    {
        VirtualDirectory directory = disk.Files.At(path);
        if (!directory.Exists(FileName))
        {
            directory.Open(isOnlyRead ? throw new IOException($"{Path.GetFileName(path)} holds no store") : FileName).Dispose();
        }

        directory.SyncDirectory();
        FileContent file = directory.ContentOf(FileName);
        var saved = (Tables?)file.Attachment;
        return saved is { IsUnreadable: true }
            ? throw new StateDamagedException("a file of the state cannot be read")
            : new VirtualEngine(disk, file, random, saved is null ? new MemoryEngine() : MemoryEngine.From(saved.View)) { Location = path };
    }

    /// <summary>What a directory durably holds; null when it is no engine's.</summary>
    public static IEngineView? SavedIn(VirtualDirectory directory) => directory.Exists(FileName) ? ((Tables?)directory.ContentOf(FileName).Attachment)?.View : null;

    /// <summary>Every version that is kept and has a value, with its revision, and whether the index has it.</summary>
    public IEnumerable<(long Revision, KeyValue Kv, bool IsFound)> Versions()
    {
        using IEngineView view = OpenView();
        foreach ((byte[] key, byte[] value) in Pairs())
        {
            Revision at = Revision.Read(key.AsSpan(1), out _);
            var kv = KeyValue.Parser.ParseFrom(value);
            yield return (at.Main, kv, view.Get(IndexKey(kv, at)) is not null);
        }
    }

    private static byte[] IndexKey(KeyValue kv, Revision at) => KeyLayout.WriteIndex(new byte[KeyLayout.MaxIndexLength(kv.Key.Length)], kv.Key.Span, at).ToArray();

    /// <summary>Every version with a value, as it is kept.</summary>
    private List<(byte[] Key, byte[] Value)> Pairs()
    {
        List<(byte[] Key, byte[] Value)> versions = [];
        using IEngineView view = memory.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([KeyLayout.History]); iterator.IsValid && iterator.Key[0] == KeyLayout.History; iterator.Next())
        {
            Revision.Read(iterator.Key[1..], out bool isTombstone);
            if (!isTombstone)
            {
                versions.Add((iterator.Key.ToArray(), iterator.Value.ToArray()));
            }
        }

        return versions;
    }

    /// <summary>Changes something so that it looks as good as before, and says what; null when nothing could change.</summary>
    public string? Change()
    {
        List<(byte[] Key, byte[] Value)> versions = Pairs();
        if (versions.Count == 0)
        {
            return null;
        }

        (byte[] key, byte[] value) = random.Pick(versions);
        var kv = KeyValue.Parser.ParseFrom(value);
        string what;
        if (random.Chance(0.3))
        {
            // Its place in the index is lost: reads of the key see the version before, or none.
            memory.Batch.Delete(IndexKey(kv, Revision.Read(key.AsSpan(1), out _)));
            what = $"no longer finds version {kv.Version} of {KeyNames.Of(KeyNames.NumberOf(kv.Key))}";
        }
        else
        {
            kv.Value = ByteString.CopyFrom([.. kv.Value.Span, (byte)random.Between(1, 255)]);
            memory.Batch.Put(key, kv.ToByteArray());
            what = $"has another value in version {kv.Version} of {KeyNames.Of(KeyNames.NumberOf(kv.Key))}";
        }

        memory.Commit();
        _boundaries[^1] = memory.OpenView();
        return what;
    }

    public void Commit()
    {
        ThrowIfUnreadable();
        memory.Commit();
        _boundaries.Add(memory.OpenView());
        if (_boundaries.Count > MostInMemory)
        {
            Save(1 + random.Below(MostInMemory));
        }
    }

    public IEngineView OpenView()
    {
        ThrowIfUnreadable();
        return memory.OpenView();
    }

    public IEngineView OpenWriterView()
    {
        ThrowIfUnreadable();
        return memory.OpenWriterView();
    }

    public void Defragment() => memory.Defragment();

    public void Flush()
    {
        if (!IsClosed)
        {
            disk.Operate();
            Save(_boundaries.Count - 1);
        }
    }

    public void Dispose() => IsClosed = true;

    /// <summary>The process ends without a flush.</summary>
    public void ProcessEnded()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            Save(random.Below(4) switch { 0 => 0, 1 => _boundaries.Count - 1, _ => random.Below(_boundaries.Count) });
        }
    }

    private void Save(int boundary)
    {
        _boundaries.RemoveRange(0, boundary);
        file.Attachment = new Tables(_boundaries[0], IsUnreadable);
    }

    private void ThrowIfUnreadable()
    {
        if (IsUnreadable)
        {
            const string Reason = "a file of the state cannot be read";
            Damaged?.Invoke(Reason);
            throw new StateDamagedException(Reason);
        }
    }

    private sealed record Tables(IEngineView View, bool IsUnreadable);
}
