using Veche.Raft;

namespace Veche.Replica;

/// <summary>An image that is written by a delegate.</summary>
/// <param name="applied">Position of the last entry in it.</param>
/// <param name="write">Writes it.</param>
/// <param name="owned">Disposed with the image.</param>
internal sealed class StateImage(LogPosition applied, Action<Stream> write, IDisposable? owned) : IStateImage
{
    public LogPosition Applied => applied;

    /// <summary>The frozen state if there is one; otherwise saves the state now, into a buffer.</summary>
    public static StateImage Of(LogPosition applied, Action<Stream>? frozen, Action<Stream> save, Func<Stream>? spillTo)
    {
        if (frozen is not null)
        {
            return new StateImage(applied, frozen, owned: null);
        }

        var buffer = new SpillBuffer(spillTo);
        try
        {
            save(buffer);
            return new StateImage(applied, buffer.WriteTo, buffer.Storage);
        }
        catch
        {
            buffer.Storage.Dispose();
            throw;
        }
    }

    public void WriteTo(Stream destination) => write(destination);

    public void Dispose() => owned?.Dispose();
}
