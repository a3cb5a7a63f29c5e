using Veche.Replica;
using Veche.Store.Images;

namespace Veche.Store;

/// <summary>The whole state as a stream of its pairs.</summary>
internal sealed partial class KeyValueStore
{
    /// <inheritdoc/>
    public IStateImage Capture() => Capture(out _);

    /// <summary>The same from any thread, also beside <see cref="Apply"/>, with the revision of the state in it.</summary>
    public IStateImage Capture(out long revision)
    {
        lock (_stateLock)
        {
            revision = _meta.Revision;
            return new StoreImage(_engine.OpenView().ForLongWalk(), _meta);
        }
    }

    /// <inheritdoc/>
    public bool IsForWitnesses(ReadOnlyMemory<byte> command) => WitnessCommands.Include(command.Span);

    /// <inheritdoc/>
    public IStateImage CaptureForWitness()
    {
        lock (_stateLock)
        {
            return new WitnessImage(_engine.OpenView().ForLongWalk(), _meta.Applied);
        }
    }
}
