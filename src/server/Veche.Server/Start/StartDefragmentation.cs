using Veche.Server.Options;
using Veche.Server.Upkeep;
using Veche.Store;

namespace Veche.Server.Start;

/// <summary>
/// Puts the store's files in order before anything is served, where that frees as much as was asked for (<c>--bootstrap-defrag-threshold-megabytes</c>).
/// </summary>
internal static class StartDefragmentation
{
    public static void Run(ServerOptions options, KeyValueStore store, ServerLog log)
    {
        long threshold = options.BootstrapDefragThresholdMegabytes << 20;
        if (threshold <= 0)
        {
            return;
        }

        long size = store.SizeBytes;
        if (size - store.DataBytes < threshold)
        {
            log.DefragmentationSkipped(size, store.DataBytes, threshold);
            return;
        }

        try
        {
            SpaceCheck.Defragment(options, store);
            log.Defragmented(size, store.SizeBytes);
        }
        catch (IOException exception)
        {
            // The member works without it. Damage that it has found is reported by the store.
            log.DefragmentationFailed(exception.Message);
        }
    }
}
