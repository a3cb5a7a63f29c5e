using Veche.Log;
using Veche.Replica;
using Veche.Server.Options;
using Veche.Server.Start;
using Veche.Store;

namespace Veche.Server.Upkeep;

/// <summary>Work that writes much asks first, so that it stays out of the space that the log and the store's own flushes need.</summary>
internal static class SpaceCheck
{
    /// <summary>A defragmentation rewrites files in steps, each of which frees the space of the one before.</summary>
    private const long MaxStepBytes = 64 << 20;

    /// <exception cref="StateFullException">So many bytes do not fit.</exception>
    public static void Require(ServerOptions options, long bytes, string what)
    {
        if (Shortfall(options, bytes) is > 0 and long missing)
        {
            throw new StateFullException(
                $"{what} needs {(missing >> 20) + 1} MiB more than the volume of {options.DataDirectory} can spare, and was not begun");
        }
    }

    /// <summary>Where space is short, first frees what takes next to none to free.</summary>
    /// <exception cref="IOException">It does not fit, or has failed.</exception>
    public static void Defragment(ServerOptions options, KeyValueStore store)
    {
        if (Shortfall(options, Math.Min(store.SizeBytes, MaxStepBytes)) > 0)
        {
            store.CollectGarbage();
            Require(options, Math.Min(store.SizeBytes, MaxStepBytes), "defragmenting the store");
        }

        store.Defragment();
    }

    private static long Shortfall(ServerOptions options, long bytes) => options.Memory || bytes == 0 ? 0
        : bytes + (VolumeLimits.Of(options.DataDirectory).MinFreeBytes / 2) - Volume.FreeBytes(options.DataDirectory);
}
