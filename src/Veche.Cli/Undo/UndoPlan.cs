using Google.Protobuf;
using Veche.Api;

namespace Veche.Cli.Undo;

/// <summary>What becomes of a key.</summary>
internal enum UndoAction
{
    Restore,
    Revert,
    Delete,

    /// <summary>This and the following leave the key as it is.</summary>
    Changed,
    LeaseGone,
    TooLarge,
}

/// <param name="Action">What to do.</param>
/// <param name="Wanted">The key, value and lease to write. Its mod revision is the one that the key must still have: 0 for a missing key.</param>
internal sealed record UndoStep(UndoAction Action, KeyValue Wanted)
{
    public bool IsWrite => Action < UndoAction.Changed;
}

/// <summary>
/// The steps of an undo, with their values, in a temporary file. So memory is bounded, what is confirmed is what is written, and a compaction
/// during the writes takes nothing away.
/// </summary>
internal sealed class UndoPlan : IDisposable
{
    private readonly FileStream _file;

    public UndoPlan()
    {
        try
        {
            // Without a name, the values are gone however the process ends.
            _file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 1 << 16);
            File.Delete(_file.Name);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"set TMPDIR to a writable directory with space for the old values: {exception.Message}", exception);
        }
    }

    public UndoCounts Counts { get; } = new();

    public void Add(UndoStep step)
    {
        byte[] wanted = step.Wanted.ToByteArray();
        _file.WriteByte((byte)step.Action);
        _file.Write(BitConverter.GetBytes(wanted.Length));
        _file.Write(wanted);
        Counts[step.Action]++;
    }

    public IEnumerable<UndoStep> Read()
    {
        _file.Position = 0;
        using var reader = new BinaryReader(_file, System.Text.Encoding.UTF8, leaveOpen: true);
        while (_file.ReadByte() is >= 0 and int action)
        {
            yield return new UndoStep((UndoAction)action, KeyValue.Parser.ParseFrom(reader.ReadBytes(reader.ReadInt32())));
        }
    }

    public void Dispose() => _file.Dispose();
}

/// <summary>Keys by what becomes of them.</summary>
internal sealed class UndoCounts
{
    private readonly long[] _keys = new long[(int)UndoAction.TooLarge + 1];

    public long Writes => this[UndoAction.Restore] + this[UndoAction.Revert] + this[UndoAction.Delete];

    public long Left => _keys.Sum() - Writes;

    public ref long this[UndoAction action] => ref _keys[(int)action];
}
