using Veche.Log;

namespace Veche.Store;

/// <summary>Directories with keys and values in them: what clients need a permission for, other users of the machine must not read either.</summary>
internal static class PrivateDirectory
{
    /// <summary>Makes a directory for its owner alone, as etcd does, if there is none, and syncs its name. One that is there stays as it is.</summary>
    /// <exception cref="IOException">It cannot be made.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be made.</exception>
    public static void Create(string path) => DurablePath.CreateDirectory(path);
}
