using Veche.Replica.Storage;

namespace Veche.Server.Start;

/// <summary>Shell commands by which an operator chooses between two states. They delete nothing.</summary>
internal static class MoveAdvice
{
    /// <summary>Moves those of the paths that exist into a new folder of the data directory.</summary>
    public static string Aside(DataFiles data, string folder, IEnumerable<string> paths)
    {
        // The advice may have been followed before.
        string first = Path.Combine(data.Root, folder);
        string aside = Enumerable.InfiniteSequence(2, 1).Select(number => $"{first}-{number}").Prepend(first).First(static one => !Path.Exists(one));
        return $"mkdir -m 700 {SafeText.Quote(aside)} && mv {string.Join(' ', paths.Where(Path.Exists).Select(SafeText.Quote))} {SafeText.Quote(aside)}";
    }

    /// <summary>The files of a log in <c>--wal-dir</c>.</summary>
    public static IEnumerable<string> LogFilesApart(DataFiles data) => data.Log != data.UsualLog && Directory.Exists(data.Log)
        ? Directory.EnumerateFiles(data.Log).Where(static path => DataFiles.IsLogFile(Path.GetFileName(path)))
        : [];
}
