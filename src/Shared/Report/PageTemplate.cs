using System.Net;
using System.Reflection;
using System.Text;

namespace Veche.Cli.Simulate.Report;

/// <summary>The frame, style and scripts of the page. Veche.Embedding.Testing compiles this folder too, without Veche.Simulation.</summary>
internal static class PageTemplate
{
    /// <summary>The scripts, in the order in which they need each other.</summary>
    private static readonly string[] Scripts = ["model.js", "intervals.js", "view.js", "paint.js", "picture.js", "overview.js", "list.js", "main.js"];

    /// <summary>The page of a run that is given as JSON. The title goes in last, so that no text in it is taken for a placeholder.</summary>
    public static string Fill(string title, string run)
    {
        string[] around = Part("page.html").Split("{{title}}");
        return new StringBuilder(around[1])
            .Replace("{{style}}", Part("colours.css") + Part("page.css"))
            .Replace("{{script}}", string.Join('\n', Scripts.Select(Part)))
            .Replace("{{run}}", run)
            .Insert(0, around[0] + WebUtility.HtmlEncode(title))
            .ToString();
    }

    public static string Part(string name)
    {
        using Stream stream = Assembly.GetExecutingAssembly().GetManifestResourceStream($"report/{name}")
            ?? throw new InvalidOperationException($"the page has no part {name}");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
