using System.Buffers.Binary;
using Veche.Api.Commands;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Disks;
using Veche.Simulation.Members;
using Veche.Store.Backups;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Simulation.Mistakes;

/// <summary>
/// Reads which writes a disk holds, in any log, snapshot or store, wherever that has been moved. A write is the time at which it was made: the whole command
/// of a digest, or the key of a put.
/// </summary>
internal sealed class StoredWrites
{
    private static readonly string[] Temporary = [".scratch", ".restoring", ".deleted", "recovery.part", "taking-over-etcd"];

    /// <summary>For each digest of any history: the one before it, and the write that led to it, or 0.</summary>
    public Dictionary<ulong, (ulong Previous, long Write)> Digests { get; } = [];

    /// <summary>By the head of its first segment; null without one.</summary>
    public static LogIdentity? OwnerOf(VirtualDirectory log)
    {
        Span<byte> head = stackalloc byte[32];
        return FirstSegmentOf(log)?.Read(0, head) > 0 && head.StartsWith("vechewal"u8)
            ? new LogIdentity(BinaryPrimitives.ReadUInt64LittleEndian(head[16..]), new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(head[24..])))
            : null;
    }

    public static FileContent? FirstSegmentOf(VirtualDirectory log) =>
        log.Names.FirstOrDefault(static name => name.StartsWith("wal-0", StringComparison.Ordinal)) is { } first ? log.ContentOf(first) : null;

    /// <summary>Opens a copy of the log whose files are in these directories; null when there is none, or it is damaged.</summary>
    public static (LogRecovery Recovery, VirtualDisk Copy)? OpenLog(params IEnumerable<VirtualDirectory> parts)
    {
        var copy = new VirtualDisk();
        foreach (VirtualDirectory part in parts.Any(static part => FirstSegmentOf(part) is not null) ? parts : [])
        {
            copy.AddCopyOf(part, recursive: false);
        }

        try
        {
            var options = new LogOptions { Identity = OwnerOf(copy) ?? default, InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Empty) };
            return options.Identity == default ? null : (WriteAheadLog.Open(copy, options), copy);
        }
        catch (LogDamagedException)
        {
            return null;
        }
    }

    /// <summary>0 for a command that is no write.</summary>
    public static long In(ReadOnlySpan<byte> command) => command.Length == sizeof(long)
        ? BitConverter.ToInt64(command)
        : Command.Parser.ParseFrom(command).Put is { } put ? BitConverter.ToInt64(put.Key.Span) : 0;

    public static IEnumerable<long> In(WriteAheadLog log, long first, long last)
    {
        List<Entry> entries = [];
        for (long next = Math.Max(first, log.Base.Index + 1); next <= last && log.Read(next, last, long.MaxValue, entries) > 0;)
        {
            next = entries[^1].Index + 1;
        }

        return entries.Where(static entry => entry.Kind == EntryKind.Command).Select(static entry => In(entry.Data.Span[CommandHeader.Length..])).Except([0]);
    }

    public static HashSet<long> In(IKeyValueEngine engine)
    {
        using IEngineView view = engine.OpenView();
        return In(view);
    }

    public static HashSet<long> InSnapshot(byte[] snapshot, bool checkHash)
    {
        using var engine = new MemoryEngine();
        new BackupImport(engine).Run(BackupFile.Open(new MemoryStream(snapshot), checkHash), 0);
        return In(engine);
    }

    /// <summary>Those that a stopped server can know to be committed: by its store, and by its commit hint.</summary>
    public static HashSet<long> CommittedAt(MemberHost host)
    {
        HashSet<long> writes = In(host.Disk.Files.Find(host.Data.Store) is { } home && CurrentIn(home) is { } engine ? VirtualEngine.SavedIn(engine) : null);
        if (OpenLog(host.LogDisk) is var (recovery, copy) && copy.Files.Read("incarnation") is { Length: >= sizeof(ulong) } incarnation)
        {
            writes.UnionWith(In(recovery.Log, 1, CommitHint.Read(copy, BitConverter.ToUInt64(incarnation), recovery.Log)));
        }

        return writes;
    }

    public IEnumerable<long> InDigest(ulong digest)
    {
        for (; digest != 0; digest = Digests[digest].Previous)
        {
            yield return Digests[digest].Write;
        }
    }

    /// <param name="directory">Searched with all below it, but for what is temporary.</param>
    /// <param name="withStaged">Also counts stores that are not in use yet. A member may decline those, so they must not become the last copy.</param>
    /// <param name="writes">Gets them.</param>
    public void Collect(VirtualDirectory directory, bool withStaged, HashSet<long> writes)
    {
        // A crash may have interrupted the move of a log's files.
        IEnumerable<string> halves = directory.Names.Where(static name => name.EndsWith(".part", StringComparison.Ordinal));
        if (OpenLog(halves.Select(directory.Child).OfType<VirtualDirectory>().Append(directory)) is var (recovery, copy))
        {
            writes.UnionWith(In(recovery.Log, 1, recovery.Log.Last.Index));
            writes.UnionWith(InDigest(Digests.Count > 0 ? DigestIn(recovery.Log, copy) : 0));
        }

        foreach (string name in directory.Names.Where(static name => !Array.Exists(Temporary, ending => name.EndsWith(ending, StringComparison.Ordinal))))
        {
            if (directory.Child(name) is { } child)
            {
                writes.UnionWith(In(withStaged || child == CurrentIn(directory) ? VirtualEngine.SavedIn(child) : null));
                Collect(child, withStaged, writes);
            }
        }
    }

    private static VirtualDirectory? CurrentIn(VirtualDirectory home) =>
        home.Child(home.Exists("CURRENT-STORE") ? System.Text.Encoding.ASCII.GetString(home.ContentOf("CURRENT-STORE").ToArray()) : "store-1");

    private static ulong DigestIn(WriteAheadLog log, VirtualDisk disk)
    {
        var snapshots = SnapshotStore.Open(disk, OwnerOf(disk)!.Value);
        SnapshotPoint? fitting = disk.Exists("restoring") ? null : snapshots.List().FirstOrDefault(one => log.PositionAt(one.Position.Index) == one.Position);
        using Stream? image = fitting is null ? null : snapshots.OpenRead(fitting.Position);
        return image is null ? 0 : (ulong)NumberImage.Read(image);
    }

    private static HashSet<long> In(IEngineView? view)
    {
        HashSet<long> writes = [];
        using IEngineIterator? keys = view?.OpenIterator();

        // The empty key only marks skipped revisions.
        for (keys?.Seek([KeyLayout.Current, 0]); keys is { IsValid: true, Key: [KeyLayout.Current, ..] }; keys.Next())
        {
            writes.Add(BitConverter.ToInt64(keys.Key[1..]));
        }

        return writes;
    }
}
