using System.Globalization;
using Veche.Log;
using Veche.Replica.Storage;

namespace Veche.Server.Upkeep;

/// <summary>
/// A <see cref="CompactionSchedule"/>'s notes beside the data, so that members that restart more often than the retention still compact. Their clock counts
/// only the time for which the member has run, so no change of the system's clock shortens the retention.
/// </summary>
/// <remarks>Text: a line for each note, with milliseconds and revision.</remarks>
internal static class CompactionNotes
{
    /// <summary>Null without a file. One that cannot be read only delays the next compaction.</summary>
    public static List<(TimeSpan At, long Revision)>? Read(string directory)
    {
        string path = DataFiles.OfServer(directory).CompactionNotes;
        try
        {
            return !File.Exists(path) ? null : [.. File.ReadLines(path)
                .Select(static line => Array.ConvertAll(line.Split(' '), static word => long.Parse(word, NumberStyles.None, CultureInfo.InvariantCulture)))
                .Select(static numbers => numbers is [long ms, long revision] ? (TimeSpan.FromMilliseconds(ms), revision) : throw new FormatException())];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or FormatException or OverflowException or ArgumentException)
        {
            return [];
        }
    }

    /// <returns>False when the disk does not take it.</returns>
    public static bool TryWrite(string directory, IEnumerable<(TimeSpan At, long Revision)> notes)
    {
        string text = string.Concat(notes.Select(static note => FormattableString.Invariant($"{(long)note.At.TotalMilliseconds} {note.Revision}\n")));
        try
        {
            AtomicFile.Write(DataFiles.OfServer(directory).CompactionNotes, System.Text.Encoding.ASCII.GetBytes(text));
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
