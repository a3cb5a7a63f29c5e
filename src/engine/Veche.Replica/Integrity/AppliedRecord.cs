using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Integrity;

/// <summary>
/// What a member's code made of its log, for <see cref="VerifiedReplay"/>: a hash of each recent result, hashes of the state at one entry, and the active
/// code's types. A part that is torn, or belongs to another log, is ignored. So only the types are synced.
/// </summary>
internal sealed class AppliedRecord(IDisk disk, ulong incarnation) : IDisposable
{
    /// <summary>The file of results is a ring, by index. A slot has a checksum that covers position and incarnation (8), and the result's hash (8).</summary>
    public const int Slots = 1 << 19;

    /// <summary>In place of the hash of a result.</summary>
    public const ulong Skipped = 1;

    private const int SlotBytes = 16;
    public const int MaxTableBytes = 16 << 20;
    private const string ResultsFile = LogFiles.Applied + "results";
    private const string StateFile = LogFiles.Applied + "state";
    private const string TypesFile = LogFiles.Applied + "types";
    private const string At = "@";

    private IDiskFile? _results;
    private byte[] _slots = [];

    /// <summary>The results and the state are not to be reproduced: they were wrong, or an operator has said so.</summary>
    public void Forget()
    {
        foreach (string name in ((string[])[ResultsFile, StateFile]).Where(disk.Exists))
        {
            disk.Delete(name);
            disk.SyncDirectory();
        }
    }

    public void WriteResults(TypedStateMachine code, ApplyBatch batch)
    {
        _slots = _slots.Length < batch.Count * SlotBytes ? new byte[2 * batch.Count * SlotBytes] : _slots;
        for (int i = 0; i < batch.Count; i++)
        {
            ulong result = code.HashOfResult(batch.Entries[i], batch.ResultOf(i));
            BinaryPrimitives.WriteUInt64LittleEndian(_slots.AsSpan(i * SlotBytes), TagOf(batch.Entries[i].Position, result));
            BinaryPrimitives.WriteUInt64LittleEndian(_slots.AsSpan((i * SlotBytes) + 8), result);
        }

        _results ??= disk.Open(ResultsFile);
        for (int done = 0; done < batch.Count;)
        {
            int slot = (int)(batch.Entries[done].Position.Index % Slots);
            int count = Math.Min(batch.Count - done, Slots - slot);
            _results.Write(slot * SlotBytes, _slots.AsSpan(done * SlotBytes, count * SlotBytes));
            done += count;
        }
    }

    /// <summary>Gives what <see cref="TypedStateMachine.HashOfResult"/> was for an entry; null unless it is known to have been applied.</summary>
    public Func<LogPosition, ulong?> ReadResults()
    {
        byte[] ring = ReadFile(ResultsFile);
        return position =>
        {
            int at = (int)(position.Index % Slots) * SlotBytes;
            return at + SlotBytes > ring.Length ? null : ResultIn(ring.AsSpan(at), position);
        };
    }

    /// <summary>The same for one entry.</summary>
    public ulong? ReadResult(LogPosition position)
    {
        Span<byte> slot = stackalloc byte[SlotBytes];
        _results ??= disk.Open(ResultsFile);
        return position.Index > 0 && _results.Read(position.Index % Slots * SlotBytes, slot) == SlotBytes ? ResultIn(slot, position) : null;
    }

    public void WriteState(long index, IReadOnlyDictionary<string, ulong> parts) => WriteTable(
        StateFile, parts.Append(new(At, (ulong)index)).ToDictionary(static part => part.Key, static part => part.Value.ToString(CultureInfo.InvariantCulture)));

    /// <summary>The index is 0 when there is none.</summary>
    public (long Index, Dictionary<string, ulong> Parts) ReadState()
    {
        var parts = ReadTable(StateFile).ToDictionary(static part => part.Key, static part => ulong.Parse(part.Value, CultureInfo.InvariantCulture));
        parts.Remove(At, out ulong index);
        return ((long)index, parts);
    }

    public void WriteTypes(IReadOnlyDictionary<string, string> types) => WriteTable(TypesFile, types);

    public Dictionary<string, string> ReadTypes() => ReadTable(TypesFile);

    public void Dispose() => _results?.Dispose();

    /// <summary>A checksum that begins from the seed (8), then keys and values in UTF-8, each ended by a zero.</summary>
    public static byte[] Encode(IReadOnlyDictionary<string, string> table, ulong seed = 1)
    {
        byte[] bytes = [.. new byte[8], .. Encoding.UTF8.GetBytes(string.Concat(table.Select(static pair => $"{pair.Key}\0{pair.Value}\0")))];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, StateDigest.InOrder(bytes.AsSpan(8), seed));
        return bytes;
    }

    /// <summary>Empty when the bytes are damaged.</summary>
    public static Dictionary<string, string> Decode(ReadOnlySpan<byte> bytes, ulong seed = 1) =>
        bytes.Length > 8 && BinaryPrimitives.ReadUInt64LittleEndian(bytes) == StateDigest.InOrder(bytes[8..], seed)
            ? Encoding.UTF8.GetString(bytes[8..^1]).Split('\0').Chunk(2).ToDictionary(static pair => pair[0], static pair => pair[^1])
            : [];

    private ulong? ResultIn(ReadOnlySpan<byte> slot, LogPosition position)
    {
        ulong result = BinaryPrimitives.ReadUInt64LittleEndian(slot[8..]);
        return BinaryPrimitives.ReadUInt64LittleEndian(slot) == TagOf(position, result) ? result : null;
    }

    private ulong TagOf(LogPosition position, ulong result) =>
        StateDigest.Mix(StateDigest.Mix(StateDigest.Mix(incarnation + (ulong)position.Index) + (ulong)position.Term) + result);

    private void WriteTable(string name, IReadOnlyDictionary<string, string> table)
    {
        byte[] bytes = Encode(table, incarnation);
        using IDiskFile file = disk.Open(name);
        file.Write(0, bytes);
        file.Truncate(bytes.Length);
        if (name == TypesFile)
        {
            file.Sync();
        }
    }

    private Dictionary<string, string> ReadTable(string name) => Decode(ReadFile(name), incarnation);

    private byte[] ReadFile(string name)
    {
        if (!disk.Exists(name))
        {
            return [];
        }

        using IDiskFile file = disk.Open(name);
        byte[] bytes = new byte[Math.Min(file.Length, MaxTableBytes)];
        file.Read(0, bytes);
        return bytes;
    }
}
