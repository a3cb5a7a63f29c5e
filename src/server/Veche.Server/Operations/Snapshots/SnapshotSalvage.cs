using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Directories;

namespace Veche.Server.Snapshots;

/// <summary>Reads stopped members on the real file system, for the command.</summary>
internal static class SnapshotSalvage
{
    /// <inheritdoc cref="DirectorySalvage.Run"/>
    public static SalvageReport Run(IReadOnlyList<string> directories, IReadOnlyList<string> walDirectories, string? history, string path, Action<long> progress) =>
        new DirectorySalvage(StoreVolume.Real, Path.GetRandomFileName()) { Chosen = history }.Run(directories, walDirectories, path, progress);

    /// <inheritdoc cref="StoppedStore.Open"/>
    public static KeyValueStore OpenStopped(string directory, string? walDirectory, string scratch, List<string> problems) =>
        new StoppedStore(StoreVolume.Real).Open(directory, walDirectory, scratch, problems);
}
