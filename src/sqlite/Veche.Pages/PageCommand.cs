using System.Buffers;
using Veche.Replica.Wire;

namespace Veche.Pages;

/// <summary>These numbers are in the log: never reuse one.</summary>
internal enum PageCommandKind : byte
{
    Request = 1,
    Step = 2,
    Revoke = 3,
}

/// <summary>What a step does after it has staged its pages. These bits are in the log.</summary>
[Flags]
internal enum StepEffects : byte
{
    None = 0,
    Commit = 1,
    Release = 2,

    /// <summary>With <see cref="Release"/>: the holder waits for another turn.</summary>
    Requeue = 4,

    /// <summary>With <see cref="Commit"/>: every member is to remove what this overwrites from its files. It changes no replicated state.</summary>
    Erase = 8,

    /// <summary>The writer's disk is nearly full, and the step does not make the file grow. So it may use the space that is kept for that.</summary>
    UsesReserve = 16,
}

/// <summary>Writes the commands that <see cref="CommitRule"/> applies. Each begins with <see cref="Magic"/>, the format and its kind.</summary>
internal static class PageCommand
{
    public const byte Format = 1;

    /// <summary>No command without pages is longer.</summary>
    public const int MaxHeadBytes = 42;

    private const int EffectsOffset = 38;

    public static ReadOnlySpan<byte> Magic => "\0pgs"u8;

    /// <summary>None for any other command than a step.</summary>
    public static StepEffects EffectsOf(ReadOnlySpan<byte> command) =>
        command.Length > EffectsOffset && command.StartsWith(Magic) && command[Magic.Length..] is [Format, (byte)PageCommandKind.Step, ..]
            ? (StepEffects)command[EffectsOffset]
            : StepEffects.None;

    public static ReadOnlyMemory<byte> Request(WriterId writer) => Begin(PageCommandKind.Request, 0, (long)writer.Member.Value, writer.Process).WrittenMemory;

    /// <summary>Ends a turn, if it is still at that step and the entry is of that Raft term.</summary>
    public static ReadOnlyMemory<byte> Revoke(long turn, long steps, long term) => Begin(PageCommandKind.Revoke, 0, turn, steps, term).WrittenMemory;

    /// <summary>The version and the length count only for a commit. The patches are those of <see cref="PagePatch"/>.</summary>
    public static ReadOnlyMemory<byte> Step(long turn, long step, StepEffects effects, long version, long length, ReadOnlySpan<byte> patches)
    {
        ArrayBufferWriter<byte> command = Begin(PageCommandKind.Step, patches.Length, turn, step, version, length);
        command.Write([(byte)effects]);
        command.Write(patches);
        return command.WrittenMemory;
    }

    private static ArrayBufferWriter<byte> Begin(PageCommandKind kind, int extraBytes, params ReadOnlySpan<long> numbers)
    {
        var command = new ArrayBufferWriter<byte>(MaxHeadBytes + extraBytes);
        command.Write(Magic);
        command.Write([Format, (byte)kind]);
        foreach (long number in numbers)
        {
            new WireWriter(command).Int64(number);
        }

        return command;
    }
}
