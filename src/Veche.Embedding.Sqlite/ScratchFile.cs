using Microsoft.Data.Sqlite;
using Veche.Log;

namespace Veche.Embedding.Sqlite;

/// <summary>Temporary copies of a database.</summary>
internal static class ScratchFile
{
    /// <summary>Gives a path in a private directory, and deletes the file afterwards.</summary>
    public static void Use(string directory, Action<string> use)
    {
        DurablePath.CreateDirectory(directory);
        string path = Path.Combine(directory, Path.GetRandomFileName());
        try
        {
            use(path);
        }
        catch (SqliteException exception)
        {
            throw new IOException($"The database could not be copied: {exception.Message}", exception);
        }
        finally
        {
#pragma warning disable RS0030 // Only temporary copies.
            File.Delete(path);
#pragma warning restore RS0030
        }
    }
}
