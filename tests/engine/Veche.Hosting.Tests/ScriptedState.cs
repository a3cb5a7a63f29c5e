using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Answers each command with its index, and fails when a test says so.</summary>
internal sealed class ScriptedState : IStateMachine
{
    private int _openImages;

    public LogPosition Applied { get; private set; }

    public bool IsDurable { get; set; }

    public long DurableIndex { get; private set; }

    public int SlicesToTidy { get; set; }

    public bool NeedsTidying => SlicesToTidy > 0;

    public int OpenImages => Volatile.Read(ref _openImages);

    public byte[] Content { get; set; } = [1, 2, 3];

    /// <summary>Gets the name of each method that is called, before it has any effect.</summary>
    public Action<string> Before { get; set; } = static _ => { };

    public void Fail(string method, Exception failure) => Before = called => _ = called == method ? throw failure : 0;

    public void Apply(ApplyBatch batch)
    {
        Before(nameof(Apply));
        foreach ((int i, Committed entry) in batch.Entries.Index())
        {
            Assert.Equal(Applied.Index + 1, entry.Position.Index);
            Applied = entry.Position;
            batch.SetResult(i, Applied.Index);
        }
    }

    public void Flush()
    {
        Before(nameof(Flush));
        DurableIndex = Applied.Index;
    }

    public void Tidy()
    {
        Before(nameof(Tidy));
        SlicesToTidy--;
    }

    public void Restore(Stream image, LogPosition applied)
    {
        Before(nameof(Restore));
        using var bytes = new MemoryStream();
        image.CopyTo(bytes);
        (Content, Applied) = (bytes.ToArray(), applied);
    }

    public IStateImage Capture() => Open(Content);

    public IStateImage CaptureForWitness() => Open(Content[..1]);

    public bool MayUseReserve(ReadOnlyMemory<byte> command) => command.Length == 1;

    private Image Open(byte[] content)
    {
        Before(nameof(Capture));
        Interlocked.Increment(ref _openImages);
        return new Image(this, Applied, content);
    }

    private sealed record Image(ScriptedState Owner, LogPosition Applied, byte[] Content) : IStateImage
    {
        public void WriteTo(Stream destination) => destination.Write(Content);

        public void Dispose() => Interlocked.Decrement(ref Owner._openImages);
    }
}
