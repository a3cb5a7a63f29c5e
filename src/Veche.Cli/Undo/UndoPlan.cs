using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Veche.Api;

namespace Veche.Cli.Undo;

/// <summary>What becomes of a key. Kept plans hold these numbers.</summary>
internal enum UndoAction
{
    Restore,
    Revert,
    Delete,

    /// <summary>This and the following leave the key as it is.</summary>
    Changed,
    LeaseGone,
    TooLarge,
    Lock,

    /// <summary>Only in a receipt: a run has written the key.</summary>
    Written,
}

/// <param name="Action">What to do.</param>
/// <param name="Wanted">The key, value and lease to write. Its mod revision is the one that the key must still have: 0 for a missing key.</param>
internal sealed record UndoStep(UndoAction Action, KeyValue Wanted)
{
    public bool IsWrite => Action < UndoAction.Changed;
}

/// <summary>
/// The steps of an undo, with their values, in a temporary file. So memory is bounded, what is confirmed is what is written, and a compaction
/// during the writes takes nothing away. A receipt is a plan without values: the keys that a run has written, with the revisions that it gave them.
/// </summary>
/// <remarks>The file: <see cref="Magic"/>, the SHA-256 of the rest, the <see cref="UndoScope"/>, and the steps.</remarks>
internal sealed class UndoPlan : IDisposable
{
    private readonly FileStream _file;
    private readonly long _firstStepAt;

    private UndoPlan(FileStream file, UndoScope scope) => (_file, _firstStepAt, Scope) = (file, file.Position, scope);

    public UndoScope Scope { get; }

    public UndoCounts Counts { get; } = new();

    private static ReadOnlySpan<byte> Magic => "veche undo plan 1\n"u8;

    public static UndoPlan Create(UndoScope scope)
    {
        try
        {
            // Without a name, the values of a plan that is not confirmed are gone however the process ends.
            var file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 1 << 16);
            File.Delete(file.Name);
            using var writer = new BinaryWriter(file, Encoding.UTF8, leaveOpen: true);
            scope.Write(writer);
            return new UndoPlan(file, scope);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"set TMPDIR to a writable directory with space for the old values: {exception.Message}", exception);
        }
    }

    /// <exception cref="InvalidDataException">It is not what <see cref="Keep"/> has written, or is of the other kind.</exception>
    public static UndoPlan Open(string path, bool isReceipt)
    {
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Delete, bufferSize: 1 << 16);
        using var reader = new BinaryReader(file, Encoding.UTF8, leaveOpen: true);
        if (!file.CanSeek || !Magic.SequenceEqual(reader.ReadBytes(Magic.Length))
            || !reader.ReadBytes(SHA256.HashSizeInBytes).SequenceEqual(SHA256.HashData(file)))
        {
            file.Dispose();
            throw new InvalidDataException($"{path} is damaged, or is no plan. Name the file that undo has printed, or run the first command again");
        }

        file.Position = Magic.Length + SHA256.HashSizeInBytes;
        var plan = new UndoPlan(file, UndoScope.Read(reader));
        foreach (UndoStep step in plan.Read())
        {
            plan.Counts[step.Action]++;
        }

        if (plan.Counts[UndoAction.Written] > 0 != isReceipt)
        {
            plan.Dispose();
            throw new InvalidDataException($"{path} is a file for {(isReceipt ? "--resume" : "--take-back")}. Run the command that undo has printed");
        }

        return plan;
    }

    /// <summary>Saves a new plan in a file that outlives the process, and that only this user can read.</summary>
    public string Keep()
    {
        string path = Path.GetFullPath(Path.Combine(Path.GetTempPath(), $"veche-undo-{Guid.NewGuid():N}.plan"));
        using var kept = new Log.AtomicFile(path, path + ".part", ownerOnly: true);
        _file.Position = 0;
        kept.Stream.Write([.. Magic, .. SHA256.HashData(_file)]);
        _file.Position = 0;
        _file.CopyTo(kept.Stream);
        kept.Commit();
        return path;
    }

    /// <summary>Saves these steps with another scope.</summary>
    public string KeepAs(UndoScope scope)
    {
        using UndoPlan copy = Create(scope);
        _file.Position = _firstStepAt;
        _file.CopyTo(copy._file);
        return copy.Keep();
    }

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
        _file.Position = _firstStepAt;
        using var reader = new BinaryReader(_file, Encoding.UTF8, leaveOpen: true);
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
    private readonly long[] _keys = new long[(int)UndoAction.Written + 1];

    public long Writes => this[UndoAction.Restore] + this[UndoAction.Revert] + this[UndoAction.Delete];

    public long Left => _keys.Sum() - Writes;

    public ref long this[UndoAction action] => ref _keys[(int)action];
}
