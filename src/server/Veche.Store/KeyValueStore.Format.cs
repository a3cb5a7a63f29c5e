using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>
/// The format of the store's files. Format 1 stores each current value twice, as current and as history; format 2 stores a large one once
/// (<see cref="ValueReference"/>). Each member has its own format: hashes and backups are those of format 1 in both, and either installs an image of either.
/// </summary>
internal sealed partial class KeyValueStore
{
    /// <summary>1 until the first large value is written, then 2. A value of format 1 is converted when its key is written.</summary>
    public int Format
    {
        get
        {
            lock (_stateLock)
            {
                return _meta.Format;
            }
        }
    }

    /// <summary>Values of so many bytes are large. Set before the store is used.</summary>
    internal int LargeValueBytes { get; set; } = ValueReference.MinValueBytes;
}
