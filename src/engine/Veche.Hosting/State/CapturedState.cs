using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>A captured state and the configuration that belongs to it.</summary>
internal sealed record CapturedState(IStateImage Image, SnapshotPoint Point) : IDisposable
{
    public void Dispose() => Image.Dispose();
}
