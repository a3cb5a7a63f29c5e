using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// A buffer for one command, with space for the <see cref="CommandHeader"/> in front. The log, replication and the state machine all use this buffer. Propose
/// it once, and do not change it afterwards.
/// </summary>
public readonly struct CommandBuffer
{
    private readonly byte[]? _data;

    /// <summary>Allocates an uninitialized buffer.</summary>
    /// <param name="bytes">Its length, 0 or more.</param>
    public CommandBuffer(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        _data = GC.AllocateUninitializedArray<byte>(CommandHeader.Length + bytes);
        _data.AsSpan(0, CommandHeader.Length).Clear();
    }

    /// <summary>The command's length in bytes, without the header.</summary>
    public int Length => _data is null ? 0 : _data.Length - CommandHeader.Length;

    /// <summary>Where the command is written.</summary>
    public Span<byte> Span => _data is null ? default : _data.AsSpan(CommandHeader.Length);

    /// <summary>The command as it is read.</summary>
    public ReadOnlyMemory<byte> Memory => _data is null ? default : _data.AsMemory(CommandHeader.Length);

    /// <summary>Copies a command into a new buffer.</summary>
    public static implicit operator CommandBuffer(ReadOnlyMemory<byte> command)
    {
        var buffer = new CommandBuffer(command.Length);
        command.Span.CopyTo(buffer.Span);
        return buffer;
    }

    /// <summary>Copies a command into a new buffer.</summary>
    public static implicit operator CommandBuffer(byte[] command) => (ReadOnlyMemory<byte>)command;

    /// <summary>Writes the header, and returns it and the command as the data of an entry.</summary>
    /// <param name="origin">The proposing member; must be set.</param>
    /// <param name="sequence">That member's sequence number for the command.</param>
    /// <exception cref="InvalidOperationException">The buffer was already proposed.</exception>
    public ReadOnlyMemory<byte> Seal(MemberId origin, long sequence)
    {
        byte[] data = _data ?? new byte[CommandHeader.Length];
        if (CommandHeader.TryRead(data, out MemberId sealedBy, out _, out _) && !sealedBy.IsNone)
        {
            throw new InvalidOperationException("A command's buffer can be proposed once; write the command to another one.");
        }

        CommandHeader.Write(data, origin, sequence);
        return data;
    }
}
