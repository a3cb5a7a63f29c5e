using System.CommandLine;
using System.Diagnostics;
using Veche.Hosting.Archiving;

namespace Veche.Cli.Backups;

/// <summary>What every command has that reads an archive.</summary>
internal static class ArchiveOptions
{
    public static Option<string?> ClusterId() => new("--cluster-id") { Description = "Id of the cluster in hexadecimal, when the archive has several." };

    public static Option<string[]> KeyFile() =>
        new("--key-file") { Description = "File with the archive's encryption key. If the key was rotated, repeat the option for each key." };

    /// <summary>Says every few seconds how far the reader has come.</summary>
    public static void ShowProgress(ArchiveReader archive, TextWriter notes)
    {
        var sinceNote = Stopwatch.StartNew();
        archive.Reading = name =>
        {
            if (sinceNote.Elapsed.TotalSeconds >= 5)
            {
                sinceNote.Restart();
                notes.WriteLine($"reading {(name.Kind == Archive.ArchiveKind.Segment ? "the log" : $"part {name.Part + 1} of the base")} of {ArchiveReader.Text(name.TimeMs)}");
            }
        };
    }
}
