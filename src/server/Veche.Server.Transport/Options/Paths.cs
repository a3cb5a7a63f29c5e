using System.Text.RegularExpressions;

namespace Veche.Server.Options;

/// <summary>Paths as people type them. No shell expands a path in a file, in a service's environment, or after <c>--name=</c>.</summary>
internal static partial class Paths
{
    /// <summary>Replaces a leading <c>~</c> with the home directory. A path that exists exactly as written stays: it may hold a member's data.</summary>
    /// <param name="path">As given.</param>
    /// <param name="shown">How a message names the setting.</param>
    /// <exception cref="OptionException">Only a shell could tell what it means.</exception>
    public static string Expand(string path, string shown)
    {
        if (Path.Exists(path))
        {
            return path;
        }

        bool isInHome = path == "~" || (path is ['~', char separator, ..] && (separator == '/' || separator == Path.DirectorySeparatorChar));
        string home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        string? problem = isInHome ? home.Length == 0 ? "this user has no home directory; write the full path" : null
            : OtherHome().IsMatch(path) ? "~NAME is not expanded; write the full path"
            : Variable().IsMatch(path) ? "variables are not expanded here; write the full path, or begin with ~/"
            : path is ['"' or '\'', ..] ? "the quotes would become part of the name; leave them out"
            : Typography.Problem(path.Split(' ')[0]);
        return problem is not null ? throw new OptionException($"{shown} is '{path}': {problem}") : isInHome ? home + path[1..] : path;
    }

    /// <summary>The full path, with every symbolic link in it followed. It need not exist.</summary>
    public static string Resolve(string path)
    {
        var folder = new DirectoryInfo(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        if (folder.Parent is not { } parent)
        {
            return folder.FullName;
        }

        folder = new DirectoryInfo(Path.Combine(Resolve(parent.FullName), folder.Name));
        return folder is { Exists: true, LinkTarget: not null } ? Resolve(folder.ResolveLinkTarget(returnFinalTarget: true)!.FullName) : folder.FullName;
    }

    [GeneratedRegex(@"^~[A-Za-z_][\w.-]*/")]
    private static partial Regex OtherHome();

    [GeneratedRegex(@"(^|/)\$[A-Za-z_]|\$[{(]\w+[})]|^%\w+%")]
    private static partial Regex Variable();
}
