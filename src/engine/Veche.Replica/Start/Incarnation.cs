using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Replica.Start;

/// <summary>
/// A number that is made together with a member's log and lost together with it. A member that comes back with an empty disk has another one, and
/// the others know by it that everything it had promised, votes and entries alike, is forgotten.
/// </summary>
internal sealed class Incarnation
{
    private const string FileName = LogFiles.Incarnation;
    private const int Length = 9;

    /// <summary>More numbers than a process uses.</summary>
    private const long NumbersOfAProcess = 1L << 40;

    private readonly IDisk _disk;

    private Incarnation(IDisk disk, ulong value, long numbersByClock)
    {
        _disk = disk;
        Value = value;
        FirstNumber = BeginNumbers(numbersByClock);
    }

    public ulong Value { get; private set; }

    /// <summary>
    /// Where this process begins to number what it sends: above everything that an earlier one with the same log has used. The clock alone would not do,
    /// because it may have been set back in between, and the others ignore numbers that they take for old.
    /// </summary>
    public long FirstNumber { get; }

    /// <exception cref="StartRefusedException">The log is gone, and the member had taken part in its cluster.</exception>
    public static Incarnation Open(IDisk disk, RaftStart start, long numbersByClock, Func<ulong> random)
    {
        bool isBlank = start.HardState.Term == 0 && start.Entries.Count == 0 && start.Base.Position == LogPosition.Zero;
        byte[] bytes = new byte[Length];
        if (disk.Exists(FileName))
        {
            using IDiskFile file = disk.Open(FileName);
            if (file.Read(0, bytes) == Length)
            {
                return isBlank && bytes[8] != 0
                    ? throw new StartRefusedException("the log is empty, but this member has taken part in its cluster before: files of the log are missing. Restore the whole data directory from one backup, or remove the member and add it anew with an empty directory.")
                    : new Incarnation(disk, BinaryPrimitives.ReadUInt64LittleEndian(bytes), numbersByClock);
            }
        }

        ulong value = LogIncarnation.New(random()).Value;
        Write(disk, value, established: false);
        return new Incarnation(disk, value, numbersByClock);
    }

    /// <summary>For a log that a restore makes.</summary>
    public static void Create(IDisk disk, ulong value) => Write(disk, value, established: true);

    /// <summary>Goes on under the number that the cluster knows, when the file with it is gone and nobody else has relied on it.</summary>
    public void Resume(ulong value)
    {
        Value = value;
        Write(_disk, value, established: true);
    }

    /// <summary>From now on the member never again counts as one that has not begun.</summary>
    public void MarkEstablished() => Write(_disk, Value, established: true);

    /// <summary>The log is an older copy. From its next start it has another number, so every peer refuses it like one that has lost its disk.</summary>
    public void Renounce(ulong random) => Write(_disk, LogIncarnation.New(random).Value, established: true);

    private static void Write(IDisk disk, ulong value, bool established)
    {
        byte[] bytes = new byte[Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, value);
        bytes[8] = established ? (byte)1 : (byte)0;
        using IDiskFile file = disk.Open(FileName);
        file.Write(0, bytes);
        file.Sync();
        disk.SyncDirectory();
    }

    /// <summary>What was begun last is behind the rest of the file; earlier versions wrote none, and read none.</summary>
    private long BeginNumbers(long byClock)
    {
        byte[] bytes = new byte[8];
        using IDiskFile file = _disk.Open(FileName);
        long last = file.Read(Length, bytes) == bytes.Length ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : 0;

        // Another process may have begun from this very file, if it is a copy. With equal numbers, this one would take the other's entries for its own commands.
        long first = Math.Max(byClock, last + NumbersOfAProcess + (byClock % (NumbersOfAProcess / 4)));
        BinaryPrimitives.WriteInt64LittleEndian(bytes, first);
        file.Write(Length, bytes);
        file.Sync();
        return first;
    }
}
