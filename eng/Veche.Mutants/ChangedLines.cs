using System.Text.RegularExpressions;

namespace Veche.Mutants;

/// <summary>The lines that are new or changed since the branch left a commit. Those of a file that has only moved are not.</summary>
internal sealed partial class ChangedLines
{
    private readonly Dictionary<string, List<(int First, int Count)>> _ranges = [];

    public ChangedLines(string commit)
    {
        foreach (string added in Workspace.Git("ls-files", "-z", "--others", "--exclude-standard"))
        {
            _ranges[added] = [(1, int.MaxValue)];
        }

        string[] diff = Workspace.Git(
            "diff", "--unified=0", "--find-renames", "-l0", "--no-color", "--no-ext-diff", "--dst-prefix=b/", "--merge-base", commit, "--", "src");
        List<(int, int)> current = [];
        foreach (Match heading in Heading().Matches(string.Concat(diff)))
        {
            if (heading.Groups["file"] is { Success: true } file)
            {
                _ranges[file.Value] = current = [];
            }
            else
            {
                current.Add((int.Parse(heading.Groups["first"].Value), heading.Groups["count"] is { Success: true } count ? int.Parse(count.Value) : 1));
            }
        }
    }

    public bool Contains(string file) => _ranges.ContainsKey(file);

    public bool Contains(string file, int line) => _ranges[file].Exists(range => line >= range.First && line - range.First < range.Count);

    [GeneratedRegex(@"^\+\+\+ b/(?<file>.+)$|^@@ \S+ \+(?<first>\d+)(,(?<count>\d+))? @@", RegexOptions.Multiline)]
    private static partial Regex Heading();
}
