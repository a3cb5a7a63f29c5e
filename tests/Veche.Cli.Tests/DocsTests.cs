using System.CommandLine;
using System.Text.RegularExpressions;
using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests;

/// <summary>The docs name pages, files, commands and code. What they name must be there.</summary>
public sealed partial class DocsTests
{
    private static readonly string[] Folders = ["src", "tests", "eng", "deploy", "docs", "samples", "bench", "formal", ".ci"];

    [Fact]
    public void The_README_stays_short() => Assert.InRange(Words(Path.Combine(Repository.Root, "README.md")), 1, 900);

    [Fact]
    public void The_map_of_the_sources_names_every_project()
    {
        string folder = Path.Combine(Repository.Root, "src");
        string map = File.ReadAllText(Path.Combine(folder, "README.md"));
        None(
            from project in Directory.EnumerateFiles(folder, "*.csproj", SearchOption.AllDirectories)
            where !map.Contains($"`{Path.GetFileNameWithoutExtension(project)}`", StringComparison.Ordinal)
            select NameOf(project),
            "Add these projects to src/README.md");
    }

    [Fact]
    public void Every_page_is_in_the_index()
    {
        string folder = Path.GetFullPath(Path.Combine(Repository.Root, "docs"));
        string index = Path.Combine(folder, "README.md");
        IEnumerable<string> listed = Link().Matches(File.ReadAllText(index)).Select(link => Path.GetFullPath(link.Groups["page"].Value, folder));
        None(Manual().Select(Path.GetFullPath).Except(listed.Append(index)).Select(NameOf), "Add these pages to docs/README.md");
    }

    [Fact]
    public void Links_lead_to_pages_and_headings() => None(
        from page in Pages()
        from Match link in Link().Matches(WithoutBlocks(File.ReadAllText(page)))
        let target = link.Groups["page"].Value
        let file = target.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, target)
        let heading = link.Groups["heading"].Value
        where !Path.Exists(file) || (heading.Length > 0 && !Headings(file).Contains(heading))
        select $"{NameOf(page)}: {link.Value}");

    [Fact]
    public void Files_that_are_named_are_there()
    {
        IEnumerable<(string Page, string Name)> inDocs =
            from page in Pages()
            from code in Code(page)
            from word in code.Split(' ')
            where Folders.Any(folder => word.StartsWith(folder + "/", StringComparison.Ordinal)) && PlainPath().IsMatch(word)
            select (page, word);
        IEnumerable<(string Page, string Name)> inSources =
            from source in Sources()
            from Match page in PageName().Matches(File.ReadAllText(source))
            select (source, page.Value);
        None(inDocs.Concat(inSources)
            .Where(static named => !Path.Exists(Path.Combine(Repository.Root, named.Name)))
            .Select(static named => $"{NameOf(named.Page)}: {named.Name}"));
    }

    [Fact]
    public void Commands_and_their_options_are_there()
    {
        Command all = CommandLine.Create(isAsked: true);
        List<string> missing = [];
        int found = 0;
        foreach (string page in Pages())
        {
            foreach (string code in Code(page)
                .Select(static code => code.StartsWith("$ ", StringComparison.Ordinal) ? code[2..] : code)
                .Where(static code => code.StartsWith("veche ", StringComparison.Ordinal)))
            {
                found++;
                missing.AddRange(Unknown(all, code).Select(word => $"{NameOf(page)}: {word} in {code}"));
            }
        }

        None(missing);
        Assert.True(found > 100, $"only {found} commands were found in the docs");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_command_of_the_concepts_shows_a_fault_and_its_cure()
    {
        string[] commands = [.. File.ReadLines(Path.Combine(Repository.Root, "docs", "concepts.md"))
            .Where(static line => line.StartsWith("veche ", StringComparison.Ordinal))];
        string[] shown =
        [
            "no write was acknowledged(?s:.*)changes of leader: none", @"first write after the fault that is not lost: 2\.",
            .. Enumerable.Repeat("(?s)It happens.*It does not happen", 5),
        ];
        Assert.Equal(shown.Length, commands.Length);
        foreach ((string command, string pattern) in commands.Zip(shown))
        {
            Ended ended = await Run.CommandAsync(command.Split(' ')[1..]);
            Assert.Equal(0, ended.Code);
            Assert.Matches(pattern, ended.Output);
        }
    }

    [Fact]
    public void Code_that_the_architecture_names_is_there()
    {
        var names = new HashSet<string>(Sources()
            .SelectMany(static source => Identifier().Matches(Path.GetFileName(source) + " " + File.ReadAllText(source)))
            .Select(static name => name.Value));
        None(
            from page in Pages()
            where NameOf(page) == "docs/architecture.md" || NameOf(page).StartsWith("docs/design/", StringComparison.Ordinal)
            from Match code in Span().Matches(WithoutBlocks(File.ReadAllText(page)))
            from Match name in Identifier().Matches(code.Value)
            where !names.Contains(name.Value)
            select $"{NameOf(page)}: {name.Value}");
    }

    [Fact]
    public void Every_alert_names_the_section_that_says_what_to_do()
    {
        string rules = File.ReadAllText(Path.Combine(Repository.Root, "deploy", "prometheus", "veche-rules.yml"));
        string[] alerts = AlertName().Split(rules)[1..];
        Assert.True(alerts.Length > 10, $"only {alerts.Length} alerts were found");
        None(
            from alert in alerts
            let name = alert[..alert.IndexOf('\n', StringComparison.Ordinal)]
            let runbook = Runbook().Match(alert)
            let page = Path.Combine(Repository.Root, runbook.Groups["page"].Value)
            let heading = runbook.Groups["heading"].Value
            where !runbook.Success || !File.Exists(page) || !Headings(page).Contains(heading)
                || !File.ReadLines(page).Any(line => line.Contains(name, StringComparison.Ordinal) && line.Contains($"(#{heading})", StringComparison.Ordinal))
            select $"{name}: {runbook.Value}");
    }

    /// <summary>Words of a command line that are no command, and options that neither the command nor one below or above it has.</summary>
    private static IEnumerable<string> Unknown(Command all, string line)
    {
        string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Command command = all;
        List<Command> path = [all];
        for (int i = 1; i < words.Length && command.Subcommands.Count > 0 && CommandWord().IsMatch(words[i]); i++)
        {
            Command?[] named = [.. words[i].Split('|')
                .Select(name => command.Subcommands.FirstOrDefault(inner => inner.Name == name || inner.Aliases.Contains(name)))];
            if (named.Contains(null))
            {
                // `veche check HISTORY` and `veche lab kafka` have arguments beside their subcommands.
                return command.Arguments.Count > 0 ? [] : [words[i]];
            }

            path.AddRange(named!);
            command = named[^1]!;
        }

        // A line of the synopsis may name several subcommands, each with options of its own.
        HashSet<string> options = [.. path.Concat(Below(line.Contains(" | ", StringComparison.Ordinal) ? path[1] : command))
            .SelectMany(static one => one.Options)
            .SelectMany(static option => option.Aliases.Append(option.Name))];

        // Text in single quotes is a value, such as another program's command line.
        line = string.Concat(line.Split('\'').Where(static (_, i) => i % 2 == 0));
        return Option().Matches(line).Select(static option => option.Value).Where(option => !options.Contains(option));
    }

    private static void None(IEnumerable<string> missing, string message = "The docs name what is not there")
    {
        string[] lines = [.. missing];
        Assert.True(lines.Length == 0, $"{message}:\n{string.Join('\n', lines)}");
    }

    private static IEnumerable<Command> Below(Command command) => command.Subcommands.SelectMany(static inner => Below(inner).Prepend(inner));

    private static IEnumerable<string> Pages() =>
        Directory.EnumerateFiles(Repository.Root, "*.md").Append(Path.Combine(Repository.Root, "src", "README.md")).Concat(Manual());

    private static IEnumerable<string> Manual() => Directory.EnumerateFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories);

    /// <summary>As <c>wc -w</c> counts them, code and the bars of tables included.</summary>
    private static int Words(string page) => File.ReadAllText(page).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length;

    private static IEnumerable<string> Sources() =>
        Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .Where(static file => !file.Replace('\\', '/').Contains("/obj/", StringComparison.Ordinal));

    /// <summary>Lines of the blocks of code of a page, continued lines as one, and its spans of code.</summary>
    private static IEnumerable<string> Code(string page)
    {
        string text = File.ReadAllText(page);
        return Block().Matches(text).SelectMany(static block => block.Groups["code"].Value.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n'))
            .Concat(Span().Matches(WithoutBlocks(text)).Select(static span => span.Value.Trim('`')));
    }

    private static string WithoutBlocks(string text) => Block().Replace(text, string.Empty);

    /// <summary>As GitHub names them in links, and the anchors that keep links to a moved section working.</summary>
    private static IEnumerable<string> Headings(string page) =>
        Heading()
            .Matches(WithoutBlocks(File.ReadAllText(page)))
            .Select(static heading => NoPartOfALink().Replace(heading.Groups["text"].Value.ToLowerInvariant(), string.Empty).Replace(' ', '-'))
            .Concat(Anchor().Matches(File.ReadAllText(page)).Select(static anchor => anchor.Groups["id"].Value));

    private static string NameOf(string file) => Path.GetRelativePath(Repository.Root, file).Replace('\\', '/');

    [GeneratedRegex(@"\]\((?!https?:)(?<page>[^)#\s]*)(#(?<heading>[^)\s]+))?\)", RegexOptions.ExplicitCapture)]
    private static partial Regex Link();

    [GeneratedRegex(@"^```[^\n]*\n(?<code>.*?)^```", RegexOptions.ExplicitCapture | RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^ +- alert: ", RegexOptions.Multiline)]
    private static partial Regex AlertName();

    [GeneratedRegex(@"^ +runbook: (?<page>[^#\s]+)#(?<heading>\S+)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Runbook();

    [GeneratedRegex("`[^`\n]+`")]
    private static partial Regex Span();

    [GeneratedRegex("^#+ (?<text>.+)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"<a id=""(?<id>[\w-]+)"">", RegexOptions.ExplicitCapture)]
    private static partial Regex Anchor();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NoPartOfALink();

    [GeneratedRegex(@"^[\w./-]+$")]
    private static partial Regex PlainPath();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md")]
    private static partial Regex PageName();

    [GeneratedRegex(@"^[a-z][a-z-]*(\|[a-z][a-z-]*)*$", RegexOptions.ExplicitCapture)]
    private static partial Regex CommandWord();

    [GeneratedRegex(@"(?<=[\s\[|])--[a-z][a-z0-9-]*")]
    private static partial Regex Option();

    [GeneratedRegex(@"\b[A-Z][a-z]\w+")]
    private static partial Regex Identifier();
}
