using System.Buffers.Binary;
using Veche.Log;

namespace Veche.Pages;

/// <summary>The file with the last durable state: what <see cref="StateCodec"/> writes, and its CRC-32C. It is replaced atomically.</summary>
internal static class Checkpoint
{
    public const string Name = "checkpoint";

    private const string TemporaryName = "checkpoint.tmp";
    private const int BytesPerPage = 12;

    /// <summary>Writes it under another name.</summary>
    public static void Prepare(IDisk disk, PageState state)
    {
        int pages = state.Pages.Except(PageMap.Empty).Count() + state.Staged.Except(state.Pages).Count();
        using var bytes = new MemoryStream((pages * BytesPerPage) + (sizeof(long) * (StateCodec.FieldsOf(state).Length + 3)));
        StateCodec.Write(bytes, state, static (writer, _, stored) => writer.Write(stored.Slot));
        using var end = new BinaryWriter(bytes);
        end.Write(Checksum.Crc32C(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));
        using IDiskFile file = disk.Open(TemporaryName);
        file.Truncate(0);
        file.Write(0, bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
        file.Sync();
    }

    /// <summary>The state's pages must be durable already. After a failure, a start may find either checkpoint.</summary>
    public static void Publish(IDisk disk)
    {
        disk.Rename(TemporaryName, Name);
        disk.SyncDirectory();
    }

    /// <summary>The empty state when there is no file; null when the file is damaged.</summary>
    public static PageState? Read(IDisk disk)
    {
        if (!disk.Exists(Name))
        {
            return new PageState();
        }

        using IDiskFile file = disk.Open(Name);
        byte[] bytes = new byte[Math.Min(file.Length, Array.MaxLength)];
        return file.Read(0, bytes) > sizeof(uint) && Checksum.Crc32C(bytes.AsSpan(..^4)) == BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^4))
            ? StateCodec.Read(new MemoryStream(bytes), static (reader, checksum) => new PageRef(reader.ReadInt32(), checksum))
            : null;
    }
}
