using Veche.Raft;
using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

/// <summary>Names, sizes and bytes of the files of a log that <see cref="LogHarness"/> opens.</summary>
internal static class LogLayout
{
    public const string First = "wal-0000000000000001.log";
    public const string Second = "wal-0000000000000002.log";
    public const string Third = "wal-0000000000000003.log";
    public const string Spare = "wal-spare";
    public const string Copy = "term-and-vote";

    /// <summary>Only term and vote are written behind this offset of a segment.</summary>
    public const int EndOfEntries = 60 << 10;

    public static readonly Configuration OtherMembers = Configuration.Of([new MemberId(1), new MemberId(9)]);
    public static readonly SegmentHeader FirstHead = new(Identity, 1, 0, default, Options.InitialBase, LogPosition.Zero, Options.Salt);
    public static readonly int HeadBytes = FirstHead.Encode().Length;

    public static byte[] Four(long number) => BitConverter.GetBytes(unchecked((int)number));

    public static byte[] Eight(params long[] numbers) => [.. numbers.SelectMany(static number => BitConverter.GetBytes(number))];

    public static byte[] Crc(byte[] bytes) => Four(Checksum.Crc32C(bytes));

    public static byte[] With(byte[] bytes, int offset, params byte[] other) => [.. bytes[..offset], .. other, .. bytes[(offset + other.Length)..]];

    public static byte[] Flipped(byte[] bytes, int offset) => With(bytes, offset, (byte)(bytes[offset] ^ 1));

    /// <summary>A head with the right checksum in its last four bytes.</summary>
    public static byte[] Sealed(byte[] head) => [.. head[..^4], .. Crc(head[..^4])];

    public static LogWrite Vote(long term) => new() { WriteId = 1, HardState = new HardState(term, new MemberId(2)) };

    /// <summary>Appends entries whose records have these sizes, and syncs them together. Every byte of their data is 1.</summary>
    public static void Append(this WriteAheadLog log, params int[] recordBytes)
    {
        foreach (int size in recordBytes)
        {
            byte[] data = new byte[size - Record.HeaderLength];
            Array.Fill(data, (byte)1);
            log.Write(new LogWrite { WriteId = 1, Entries = [new Entry(log.Last.Index + 1, 1, EntryKind.Command, data)] });
        }

        log.Sync();
    }

    /// <summary>A record without a payload.</summary>
    public static byte[] RecordOf(RecordType type, long index, long term, ulong before = 0, ulong durable = 0, bool endsWrite = true)
    {
        byte[] bytes = new byte[Record.HeaderLength];
        Record.Write(bytes, Options.Salt, type, EntryKind.Command, endsWrite, index, term, before, durable, default);
        return bytes;
    }
}
