using System.Runtime.InteropServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Veche.Mutants;

/// <summary>All of the product's source as one compilation, which needs no build. Types of packages and of generated code are unknown in it.</summary>
internal static class Sources
{
    private const string ImplicitUsings = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;
        """;

    public static IEnumerable<SemanticModel> ModelsOf(IEnumerable<string> files)
    {
        Dictionary<string, SyntaxTree> trees = Workspace.CheckoutFiles()
            .Where(static file => file.StartsWith("src/", StringComparison.Ordinal) && file.EndsWith(".cs", StringComparison.Ordinal))
            .ToDictionary(static file => file, static file => CSharpSyntaxTree.ParseText(File.ReadAllText(file), path: file));
        var compilation = CSharpCompilation.Create(
            "Product",
            [.. trees.Values, CSharpSyntaxTree.ParseText(ImplicitUsings)],
            Directory.GetFiles(RuntimeEnvironment.GetRuntimeDirectory(), "System*.dll").Select(static file => MetadataReference.CreateFromFile(file)));
        return files.Select(file => compilation.GetSemanticModel(trees[file]));
    }
}
