using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Repositories;

/// <summary>Finds the files of Kustomize and Compose that change another file before it is deployed.</summary>
internal static partial class Overlays
{
    /// <summary>Says how to see the result; null if nothing changes the file.</summary>
    public static string? ChangesTo(Source source, Source[] all)
    {
        if (!source.IsManifest)
        {
            return ComposeName().IsMatch(Path.GetFileName(source.Name)) && Directory.EnumerateFiles(DirectoryOf(source), "*compose.override.y*ml").Any()
                ? "an override file changes it; run: docker compose config | veche lab check -"
                : null;
        }

        // An overlay may reach the file through other overlays.
        HashSet<string> reached = [Path.GetFullPath(source.Name), DirectoryOf(source)];
        List<(Source File, Fields Fields)> overlays =
        [
            .. from file in all
               where Path.GetFileNameWithoutExtension(file.Name) == "kustomization"
               select (file, new Fields([.. new YamlSyntax(file.Name, file.Text).Read().SelectMany(static entries => entries)])),
        ];
        for (int next; (next = overlays.FindIndex(overlay => reached.Overlaps(TargetsOf(overlay.File, overlay.Fields)))) >= 0; overlays.RemoveAt(next))
        {
            (Source overlay, Fields fields) = overlays[next];
            if (fields.Entries.Any(static entry => Change().IsMatch(entry.Path)))
            {
                return $"{overlay.Name} changes it; run: kubectl kustomize ./{Path.GetDirectoryName(overlay.Name)} | veche lab check -";
            }

            reached.Add(DirectoryOf(overlay));
        }

        return null;
    }

    private static string DirectoryOf(Source source) => Path.GetDirectoryName(Path.GetFullPath(source.Name))!;

    private static IEnumerable<string> TargetsOf(Source overlay, Fields fields) => fields.Words("resources").Concat(fields.Words("bases"))
        .Select(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Combine(DirectoryOf(overlay), path.Value))));

    [GeneratedRegex(@"^(docker-)?compose\.ya?ml$")]
    private static partial Regex ComposeName();

    [GeneratedRegex(@"^(patches\w*|replicas|components|replacements)\[")]
    private static partial Regex Change();
}
