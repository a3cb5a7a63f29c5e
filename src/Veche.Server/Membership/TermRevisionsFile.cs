using Veche.Server.Start;
using Veche.Store;

namespace Veche.Server.Membership;

/// <summary>Keeps <see cref="TermRevisions"/> beside the store. It is never synced, so that no failover waits for it; without it a fork's revision is unknown.</summary>
internal static class TermRevisionsFile
{
    public static void Keep(TermRevisions revisions, string dataDirectory) => revisions.Read(Read(dataDirectory)).Changed = () => TryWrite(revisions, dataDirectory);

    public static byte[] Read(string dataDirectory)
    {
        try
        {
            return File.Exists(PathIn(dataDirectory)) ? File.ReadAllBytes(PathIn(dataDirectory)) : [];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static string PathIn(string dataDirectory) => Path.Combine(DataDirectory.StoreIn(dataDirectory), TermRevisions.FileName);

    private static bool TryWrite(TermRevisions revisions, string dataDirectory)
    {
        try
        {
            using FileStream file = PrivateFile.Open(PathIn(dataDirectory), FileMode.OpenOrCreate, FileShare.Read);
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
