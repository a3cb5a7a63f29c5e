using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Failures;

/// <summary>The process has ended repeatedly within one command. The machine may be the cause, so only an operator skips the command.</summary>
internal sealed class ProcessEndedException()
    : IOException("The process ended each time that it applied this command, as with a stack overflow or a lack of memory. A restart tries it once more.");

/// <summary>
/// Keeps a command that ends the process from ending every later one. Such a command is in the log at the next start. So while those entries are applied, a
/// file names the running batch. If a start finds a batch there, its entries are applied one at a time, and one that ends the process twice more counts as
/// having thrown. The file is never synced. Layout, little-endian: first index (8), last index (8), attempts (4), CRC-32C of those (4).
/// </summary>
internal sealed class CrashGuard(IDisk disk, long lastIndexAtStart, Action<string> notRecorded)
{
    public const string FileName = LogFiles.Applied + "attempt";

    private const int MaxAttempts = 3;
    private const int ContentBytes = 20;

    private readonly (long First, long Last, int Attempts) _found = Read(disk);

    /// <summary>Applies a batch, which it may shorten.</summary>
    /// <exception cref="StateMachineFailedException">The first entry has ended too many processes. Nothing was applied.</exception>
    public void Apply(IStateMachine stateMachine, ApplyBatch batch)
    {
        Committed first = batch.Entries[0];
        long index = first.Position.Index;
        bool isSuspect = index >= _found.First && index <= _found.Last;
        bool isBeforeSuspects = index < _found.First && _found.First <= lastIndexAtStart;
        if (isSuspect || isBeforeSuspects)
        {
            batch.EndBefore(Math.Min(batch.Last.Index + 1, isSuspect ? index + 1 : _found.First));
        }

        if (isBeforeSuspects || index > lastIndexAtStart)
        {
            stateMachine.Apply(batch);
            return;
        }

        int attempts = isSuspect ? _found.Attempts : 0;
        if (attempts >= MaxAttempts && first.Kind == EntryKind.Command)
        {
            // The next start may have a fixed build, or more memory.
            Write(index, index, MaxAttempts - 1);
            throw new StateMachineFailedException(stateMachine.Unwrapped.GetType(), first.Position, new ProcessEndedException())
            {
                IsOfHandler = true,
                IsRolledBack = true,
            };
        }

        Write(index, batch.Last.Index, attempts + 1);
        try
        {
            stateMachine.Apply(batch);
        }
        finally
        {
            Write(0, 0, 0);
        }
    }

    private static (long, long, int) Read(IDisk disk)
    {
        Span<byte> bytes = stackalloc byte[ContentBytes + sizeof(uint)];
        using IDiskFile? file = disk.Exists(FileName) ? disk.Open(FileName) : null;
        return file?.Read(0, bytes) == bytes.Length && BinaryPrimitives.ReadUInt32LittleEndian(bytes[ContentBytes..]) == Checksum.Crc32C(bytes[..ContentBytes])
            ? (BinaryPrimitives.ReadInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]), BinaryPrimitives.ReadInt32LittleEndian(bytes[16..]))
            : default;
    }

    private void Write(long first, long last, int attempts)
    {
        Span<byte> bytes = stackalloc byte[ContentBytes + sizeof(uint)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, first);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], last);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[16..], attempts);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ContentBytes..], Checksum.Crc32C(bytes[..ContentBytes]));
        try
        {
            using IDiskFile file = disk.Open(FileName);
            file.Write(0, bytes);
        }
        catch (IOException exception)
        {
            notRecorded(exception.Message);
        }
    }
}
