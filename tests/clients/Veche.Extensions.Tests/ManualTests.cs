namespace Veche.Extensions.Tests;

/// <summary>The README and the pages on the client and on embedding show code that the build compiles.</summary>
public sealed class ManualTests
{
    [Theory]
    [InlineData("../README.md", 1)]
    [InlineData("client.md", 5)]
    [InlineData("client-integrations.md", 5)]
    [InlineData("embedding-operations.md", 1)]
    [InlineData("embedding-sqlite.md", 0)]
    [InlineData("embedding.md", 5)]
    public void Each_piece_of_code_is_in_a_sample_or_a_test(string page, int atLeast)
    {
        string? root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root!, "Veche.slnx")))
        {
            root = Path.GetDirectoryName(root);
        }

        string[] compiled = [.. new[] { "samples", "tests/clients/Veche.Testing.Tests", "tests/clients/Veche.Orleans.Tests", "tests/engine/Veche.Embedding.Tests" }
            .Concat(["tests/clients/Veche.Client.Tests", "tests/sqlite/Veche.Libraries.App"])
            .SelectMany(room => Directory.EnumerateFiles(Path.Combine(root!, room), "*.cs", SearchOption.AllDirectories))

            // They have programs that use the packages from outside, and build and run them.
            .Append(Path.Combine(root!, "eng/check-packages"))
            .Append(Path.Combine(root!, "eng/suites/inventory.py"))
            .Select(static file => Lines(File.ReadAllText(file)))];
        string[] shown = [.. File.ReadAllText(Path.Combine(root!, "docs", page))
            .Split("```csharp\n")
            .Skip(1)
            .Select(static rest => Lines(rest[..rest.IndexOf("```", StringComparison.Ordinal)]))];
        Assert.True(shown.Length > atLeast);
        Assert.All(shown, code => Assert.Contains(compiled, file => file.Contains(code, StringComparison.Ordinal)));
    }

    /// <summary>Without the indentation, which depends on what is around them.</summary>
    private static string Lines(string code) => "\n" + string.Join('\n', code.Trim().Split('\n').Select(static line => line.Trim())) + "\n";
}
