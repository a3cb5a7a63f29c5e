using System.Buffers.Binary;
using Veche.Raft;
using Veche.Store.Engine;
using static Veche.Replica.Storage.DataFiles;

namespace Veche.Store;

/// <summary>A staged state is a store's directory that is not the current one, with a file that says where it stands.</summary>
internal sealed partial class StoreHome : IStagedStores
{
    private const int StagedLength = 2 * sizeof(long);

    /// <inheritdoc/>
    public IStagedStores? Staged => directory is null || _isOnlyRead ? null : this;

    /// <inheritdoc/>
    public void Add(IKeyValueEngine successor, LogPosition position)
    {
        byte[] content = new byte[StagedLength];
        BinaryPrimitives.WriteInt64LittleEndian(content, position.Index);
        BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(sizeof(long)), position.Term);
        Files.Write(Path.Combine(successor.Location!, StagedFile), content);
    }

    /// <inheritdoc/>
    public (IKeyValueEngine Engine, Action MakeCurrent)? Open(LogPosition position)
    {
        if (Files.Directories(directory!, EnginePrefix).FirstOrDefault(one => StagedAt(one) == position) is not { } path)
        {
            return null;
        }

        return (_volume.OpenEngine(path), () =>
        {
            // In this order a crash leaves it staged, or current, or both.
            WriteName(CurrentFile, Path.GetFileName(path));
            DeleteStagedMark(Files, path);
        });
    }

    /// <inheritdoc/>
    public void Remove(Func<LogPosition, bool> isObsolete)
    {
        foreach (string path in Files.Directories(directory!, EnginePrefix))
        {
            if (StagedAt(path) is { } position && Path.GetFileName(path) != ReadCurrent() && isObsolete(position))
            {
                DeleteEngine(Files, path);
            }
        }
    }

    private LogPosition? StagedAt(string path)
    {
        string file = Path.Combine(path, StagedFile);
        return Files.Read(file) is { Length: StagedLength } content
            ? new LogPosition(BinaryPrimitives.ReadInt64LittleEndian(content), BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(sizeof(long))))
            : null;
    }
}
