using Veche.Replica;

namespace Veche.Store.Engine.Rocks;

/// <summary>The open database, counted: it is closed when neither its engine nor anybody who still reads a view of it needs it.</summary>
internal sealed class RocksDatabase(nint handle)
{
    private int _users = 1;

    public nint Handle => handle;

    /// <exception cref="StateDamagedException">Its files are damaged.</exception>
    /// <exception cref="IOException">It cannot be opened for another reason.</exception>
    public static unsafe nint Open(RocksOptions options, string directory, bool isOnlyRead)
    {
        byte* error = null;
        nint opened = isOnlyRead ? RocksNative.OpenToRead(options.Handle, directory, 0, &error) : RocksNative.Open(options.Handle, directory, &error);
        return RocksError.Take(error) is not { } message ? opened
            : RocksHealth.IsDamage(message) ? throw new StateDamagedException($"the store in {directory} cannot be opened: {message}")
            : throw new IOException($"the store in {directory} cannot be opened: {message}. Is another member using it?");
    }

    /// <summary>A number that RocksDB knows of itself; 0 when it does not.</summary>
    public unsafe long Property(string name)
    {
        ulong value;
        return RocksNative.GetProperty(handle, name, &value) == 0 ? (long)value : 0;
    }

    /// <summary>Returns when no merge of files is under way or due.</summary>
    /// <exception cref="IOException">One has failed.</exception>
    public unsafe void WaitForMerges(RocksHealth health)
    {
        byte* error = null;
        nint options = RocksNative.CreateWaitOptions();
        RocksNative.WaitForCompactions(handle, options, &error);
        RocksNative.DestroyWaitOptions(options);
        health.ThrowIfAny("merging the store's files", error);
    }

    public void Share() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            RocksNative.Close(handle);
        }
    }
}
