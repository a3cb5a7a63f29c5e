using System.Globalization;
using System.Text;
using Veche.Log;
using Veche.Server.Semantics;

namespace Veche.Server.Writes;

/// <summary>A member's rollback files. Each is whole and durable, or not there.</summary>
/// <remarks>Those of uncommitted writes are bounded in number and size; the oldest go first. Those of committed writes are never deleted.</remarks>
internal static class RollbackDirectory
{
    /// <summary>Ends the name of a file that is whole.</summary>
    public const string Extension = ".jsonl";

    private const int MaxFiles = 1000;
    private const long MaxTotalBytes = 256 << 20;
    private const int ChunkChars = 1 << 20;
    private const string Unfinished = ".tmp";
    private const string BeforeTerm = "Z-term";

    /// <summary>Writes a file, a chunk at a time, and returns its path.</summary>
    /// <param name="directory">Made when there is none.</param>
    /// <param name="now">Begins the name.</param>
    /// <param name="suffix">Follows the time in the name.</param>
    /// <param name="records">Passes each record to its argument.</param>
    /// <exception cref="IOException">It cannot be written; nothing of it is left.</exception>
    public static string Write(string directory, DateTimeOffset now, string suffix, Action<Action<RollbackRecord>> records)
    {
        using var disk = new RealDisk(directory);
        string name = string.Create(CultureInfo.InvariantCulture, $"{now:yyyyMMdd'T'HHmmssfff'Z'}{suffix}{Extension}");
        try
        {
            using IDiskFile file = disk.Open(name + Unfinished);
            Fill(file, records);
        }
        catch (IOException) when (disk.Exists(name + Unfinished))
        {
            // The next attempt has another name.
            disk.Delete(name + Unfinished);
            throw;
        }

        disk.Rename(name + Unfinished, name);
        MakeRoom(disk, name);
        disk.SyncDirectory();
        return Path.Combine(directory, name);
    }

    /// <summary>The same, unless there is a file with this suffix already.</summary>
    public static string WriteOnce(string directory, DateTimeOffset now, string suffix, Action<Action<RollbackRecord>> records)
    {
        using (var disk = new RealDisk(directory))
        {
            if (disk.List().FirstOrDefault(name => name.EndsWith(suffix + Extension, StringComparison.Ordinal)) is { } found)
            {
                // The process may have ended right after the rename.
                disk.SyncDirectory();
                return Path.Combine(directory, found);
            }
        }

        return Write(directory, now, suffix, records);
    }

    private static void Fill(IDiskFile file, Action<Action<RollbackRecord>> records)
    {
        var text = new StringBuilder();
        long length = 0;
        void WriteChunk()
        {
            byte[] bytes = Encoding.UTF8.GetBytes(text.ToString());
            file.Write(length, bytes);
            length += bytes.Length;
            text.Clear();
        }

        file.Truncate(0);
        records(record =>
        {
            if (text.Append(record.ToLine()).Append('\n').Length >= ChunkChars)
            {
                WriteChunk();
            }
        });
        WriteChunk();
        file.Sync();
    }

    /// <summary>Gives the order of age. The time in a name may be from a wrong clock.</summary>
    private static long TermOf(string name) => long.TryParse(name.Split(BeforeTerm)[1].Split('-')[0], CultureInfo.InvariantCulture, out long term) ? term : long.MaxValue;

    private static void MakeRoom(RealDisk disk, string newest)
    {
        List<(string Name, long Bytes)> files = [];
        foreach (string name in disk.List().Where(static name => name.Contains(BeforeTerm, StringComparison.Ordinal)).OrderBy(TermOf))
        {
            using IDiskFile file = disk.Open(name);
            files.Add((name, file.Length));
        }

        long total = files.Sum(static file => file.Bytes);
        int count = files.Count;
        foreach ((string name, long bytes) in files)
        {
            if ((count > MaxFiles || total > MaxTotalBytes) && name != newest)
            {
                disk.Delete(name);
                count--;
                total -= bytes;
            }
        }
    }
}
