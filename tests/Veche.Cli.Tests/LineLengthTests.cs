using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Veche.Cli.Tests;

/// <summary>Lines of C# are folded at 160 characters, as .editorconfig says, and none has more than 180.</summary>
public sealed partial class LineLengthTests
{
    private const int Limit = 180;

    /// <summary>What may stand beside a literal or an address that fits in no line.</summary>
    private const int Beside = 120;

    [Fact]
    public void No_line_is_too_long_but_for_one_literal_or_address()
    {
        string[] tooLong =
        [
            .. from room in (string[])["src", "tests", "samples"]
               from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, room), "*.cs", SearchOption.AllDirectories)
               where !file.Replace('\\', '/').Contains("/obj/", StringComparison.Ordinal)
               from line in TooLong(File.ReadAllText(file))
               select $"{Path.GetRelativePath(Repository.Root, file)}:{line}",
        ];
        Assert.True(tooLong.Length == 0, $"{tooLong.Length} lines have more than {Limit} characters; fold them at 160:\n{string.Join('\n', tooLong)}");
    }

    [Fact]
    public void A_literal_or_an_address_may_be_long_and_code_may_not()
    {
        string text = new('a', Limit);
        Assert.Empty(TooLong($"Say(\"{text}\", 1);\nSay($\"{{(one ? \"{text}\" : 2)}}\");\n// https://example.com/{text}"));
        Assert.Empty(TooLong($"Say(\"\"\"\n    {text}\n    \"\"\");"));
        Assert.Equal([2, 3], TooLong($"int none;\nint {text};\n// {text}\nSay(\"{text}\");"));
    }

    /// <summary>The numbers of the lines of a text that could be folded.</summary>
    private static IEnumerable<int> TooLong(string text)
    {
        if (text.Split('\n').All(static line => line.Length <= Limit))
        {
            return [];
        }

        SyntaxTree tree = CSharpSyntaxTree.ParseText(text);
        TextSpan[] unbroken =
        [
            .. tree.GetRoot().DescendantNodes()
                .Where(static node => node is InterpolatedStringExpressionSyntax or LiteralExpressionSyntax)
                .Select(static node => node.Span),
            .. Address().Matches(text).Select(static address => new TextSpan(address.Index, address.Length)),
        ];
        return tree.GetText().Lines
            .Where(line => line.Span.Length > Limit
                && line.Span.Length - unbroken.Select(part => part.Intersection(line.Span)?.Length ?? 0).DefaultIfEmpty().Max() > Beside)
            .Select(static line => line.LineNumber + 1);
    }

    [GeneratedRegex(@"https?://\S+")]
    private static partial Regex Address();
}
