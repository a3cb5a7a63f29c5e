using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>Pinned by Capture, and bytes once it is written.</summary>
internal sealed class Snapshot(Instance source, int line) : IDisposable
{
    private IStateImage? _image = source.Capture();

    public Instance Source => source;

    /// <summary>Where the history mentions it.</summary>
    public int Line => line;

    public LogPosition Position { get; } = source.Machine.Applied;

    public byte[]? Bytes { get; private set; }

    public bool IsPinned => _image is not null;

    public void Write() => Bytes = source.Write(Interlocked.Exchange(ref _image, null)!);

    public void Dispose() => Interlocked.Exchange(ref _image, null)?.Dispose();
}
