using System.Buffers;
using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Repositories;

/// <summary>The first line of a file, in any syntax, with a name that decides a system's verdict.</summary>
internal sealed partial record Mention(Dialect Dialect, string File, int Line, string Name)
{
    /// <summary>The longest word of each name. Most files have none, and need not be split into words.</summary>
    private static readonly SearchValues<string> Hints = SearchValues.Create(
        [
            "mongodb",
            .. Dialect.All.SelectMany(static dialect => dialect.DecisiveNames)
                .Select(static name => Leftovers.Separator().Split(name).MaxBy(static word => word.Length)!),
        ],
        StringComparison.OrdinalIgnoreCase);

    public static IEnumerable<Mention> In(string file, string text)
    {
        if (!MountedFiles.HasBearing(Path.GetFileName(file)) || !text.AsSpan().ContainsAny(Hints))
        {
            return [];
        }

        // JavaScript is the language of MongoDB's shell. For the other systems it is an application's code.
        bool isScript = file.EndsWith(".js", StringComparison.Ordinal);
        if (isScript && !ShellCommand().IsMatch(text))
        {
            return [];
        }

        IEnumerable<Mention> all =
            from line in text.Split('\n').Index()
            where line.Item.AsSpan().ContainsAny(Hints)
            let words = PropertiesSyntax.WithoutComments(line.Item)
            from dialect in Dialect.All
            where dialect is MongoDialect || !isScript
            let name = dialect is MongoDialect && WeakUri().IsMatch(words) ? "w" : Leftovers.NameIn(words, dialect.DecisiveNames)
            where name is not null
            select new Mention(dialect, file, line.Index + 1, name);
        return all.DistinctBy(static mention => mention.Dialect);
    }

    [GeneratedRegex(@"\b(rs\.(initiate|reconfig|addArb|add)|db\.(adminCommand|runCommand))\(")]
    private static partial Regex ShellCommand();

    [GeneratedRegex(@"mongodb(\+srv)?://\S{0,2000}[?&;]w=(?!majority)")]
    private static partial Regex WeakUri();
}
