using System.Buffers;
using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// The requests since a store's last commit, so that a commit need not write all kept results again. A part has the applied position (16 bytes), and for each
/// request its envelope without the payload, the length of its result (4; -1 for none), and the result.
/// </summary>
internal sealed class ResultJournal
{
    private readonly ArrayBufferWriter<byte> _requests = new();

    public int Count { get; private set; }

    /// <summary>Brings the tables from the commit before a part to that part's, and returns its position.</summary>
    public static LogPosition Replay(ReadOnlySpan<byte> part, TypedStateMachine code)
    {
        for (ReadOnlySpan<byte> rest = part[16..]; !rest.IsEmpty;)
        {
            if (!CommandEnvelope.TryRead(rest, out CommandEnvelope command))
            {
                throw new InvalidDataException("The checkpoint in the store is damaged. Replace this member.");
            }

            int length = BinaryPrimitives.ReadInt32LittleEndian(command.Payload);
            code.ResultsOf(command).Note(command, length < 0 ? null : command.Payload.Slice(sizeof(int), length).ToArray());
            rest = command.Payload[(sizeof(int) + Math.Max(0, length))..];
        }

        return new LogPosition(BinaryPrimitives.ReadInt64LittleEndian(part), BinaryPrimitives.ReadInt64LittleEndian(part[8..]));
    }

    /// <summary>A retry is added too, because it may drop the results before it.</summary>
    public void Add(CommandEnvelope command, CommandOutcome? outcome)
    {
        bool hasRun = outcome?.Status == CommandStatus.Applied;
        _requests.Write(command.Head);
        BinaryPrimitives.WriteInt32LittleEndian(_requests.GetSpan(sizeof(int)), hasRun ? outcome!.Result.Length : -1);
        _requests.Advance(sizeof(int));
        _requests.Write(hasRun ? outcome!.Result.Span : default);
        Count++;
    }

    public byte[] TakePart(LogPosition applied)
    {
        byte[] part = [.. new byte[16], .. _requests.WrittenSpan];
        BinaryPrimitives.WriteInt64LittleEndian(part, applied.Index);
        BinaryPrimitives.WriteInt64LittleEndian(part.AsSpan(8), applied.Term);
        _requests.ResetWrittenCount();
        Count = 0;
        return part;
    }
}
