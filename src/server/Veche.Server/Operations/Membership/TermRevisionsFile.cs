using Veche.Log;
using Veche.Replica.Storage;
using Veche.Store;

namespace Veche.Server.Membership;

/// <summary>Keeps <see cref="TermRevisions"/> beside the store. It is never synced, so that no failover waits for it; without it a fork's revision is unknown.</summary>
internal static class TermRevisionsFile
{
    public static void Keep(TermRevisions revisions, string dataDirectory)
    {
        var data = DataFiles.OfServer(dataDirectory);
        revisions.Read(data).Changed = () => TryWrite(revisions, data.TermRevisions);
    }

    private static bool TryWrite(TermRevisions revisions, string path)
    {
        try
        {
            using FileStream file = PrivateFile.Open(path, FileMode.OpenOrCreate, FileShare.Read);
            file.Write(revisions.Write());
            file.SetLength(file.Position);
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
