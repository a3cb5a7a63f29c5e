using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;
using Veche.Mutants;

namespace Veche.Analyzers.Tests;

/// <summary>A mutant does what its description says, only while it is active, and asks the switch when it makes a difference.</summary>
public sealed class MutantTests
{
    private const string Source = """
        public static class Sample
        {
            public static int Run(int a, int b)
            {
                int sum = 0;
                foreach (int x in new[] { 10, 20 }) sum += x;
                if (a < b && b >= 3) { return sum + 1; }
                return a == 7 || Same(b) > 8 ? -1 : sum;
            }

            private static int Same(int x) => x;
        }
        """;

    [Fact]
    public void Each_mutant_changes_the_result_as_it_says()
    {
        (string Change, int A, int B, int Unchanged, int Changed)[] expected =
        [
            ("end after one pass: foreach (int x in new[] { 10, 20 })", 0, 0, 30, 10),
            ("drop the statement: sum += x;", 0, 0, 30, 0),
            ("never true: if (a < b && b >= 3)", 1, 4, 31, 30),
            ("drop the term: && a < b", 5, 4, 30, 31),
            ("<= instead: a < b", 4, 4, 30, 31),
            ("drop the term: && b >= 3", 1, 2, 30, 31),
            ("> instead: b >= 3", 1, 3, 31, 30),
            ("drop the + 1: sum + 1", 1, 4, 31, 30),
            ("drop the term: || a == 7", 7, 0, -1, 30),
            ("drop the term: || Same(b) > 8", 9, 9, -1, 30),
            (">= instead: Same(b) > 8", 8, 8, 30, -1),
        ];
        Mutant[] mutants = [.. Numbered(MutantsOf(Source).Where(static mutant => !mutant.IsWrongName))];
        Assert.Equal(expected.Select(static row => row.Change), mutants.Select(static mutant => mutant.Change));
        int[] state = new int[mutants.Length + 1];
        AppContext.SetData(Switch.DataName, state);
        Func<int, int, int> run = Compile(Switch.Insert(Source, mutants));

        foreach ((Mutant mutant, var row) in mutants.Zip(expected))
        {
            Array.Clear(state);
            Assert.Equal((row.Change, row.Unchanged, 1), (row.Change, run(row.A, row.B), state[mutant.Number]));
            state[0] = mutant.Number;
            Assert.Equal((row.Change, row.Changed), (row.Change, run(row.A, row.B)));
        }

        Array.Clear(state);
        run(1, 4);
        Assert.Equal([0, 0, 0, 0], state[4..8]);
    }

    [Fact]
    public void A_mutant_keeps_its_identity_when_lines_move_and_equal_changes_differ()
    {
        const string Twice = "class C { int _n; void M() { _n++; _n++; } }";
        string[] ids = [.. MutantsOf(Twice).Select(static mutant => mutant.Id)];
        Assert.Equal(2, ids.Distinct().Count());
        Assert.Equal(ids, MutantsOf("\n\n" + Twice).Select(static mutant => mutant.Id));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_wrong_name_has_the_same_type_and_can_be_read_there()
    {
        const string Names = """
            public static class Sample
            {
                class Pair { public int Low; public long Wide; private int _hidden; public int High { get; set; } }

                public static int Run(int a, int b)
                {
                    var pair = new Pair { Low = a, High = b };
                    System.Func<int, int> same = static x => x;
                    return pair.Low + nameof(a).Length;
                }

                static int Scopes(int a) { { int gone = 1; Run(gone, 1); } int late; if (Run(1, 1) > 0) { late = 1; return late; } return a; }
            }
            """;
        Mutant[] mutants = [.. Numbered(MutantsOf(Names).Where(static mutant => mutant.IsWrongName))];
        Assert.Equal(["wrong name: a for b", "wrong name: pair.High for pair.Low"], mutants.Select(static mutant => mutant.Change));
        int[] state = new int[mutants.Length + 1];
        AppContext.SetData(Switch.DataName, state);
        Func<int, int, int> run = Compile(Switch.Insert(Names, mutants));
        Assert.Equal(11, run(10, 20));
        state[0] = 2;
        Assert.Equal(21, run(10, 20));
    }

    [Fact]
    public void A_fifth_is_chosen_by_identity()
    {
        Mutant[] mutants = [.. MutantsOf($"class C {{ int _n; void M() {{ {string.Concat(Enumerable.Repeat("_n++;", 1000))} }} }}")];
        Assert.InRange(mutants.Count(static mutant => mutant.IsInFifth), 160, 240);
        Assert.All(mutants, static mutant => Assert.Equal(mutant.IsInFifth, (mutant with { Line = 7, Number = 9 }).IsInFifth));
    }

    private static IEnumerable<Mutant> Numbered(IEnumerable<Mutant> mutants) => mutants.Select(static (mutant, i) => mutant with { Number = i + 1 });

    private static IEnumerable<Mutant> MutantsOf(string source)
    {
        CSharpCompilation compilation = CompilationOf(source);
        return Generator.MutantsOf(compilation.GetSemanticModel(compilation.SyntaxTrees[0]));
    }

    private static CSharpCompilation CompilationOf(string source) => CSharpCompilation.Create(
        "Sample", [CSharpSyntaxTree.ParseText(source)], [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)],
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));

    private static Func<int, int, int> Compile(string source)
    {
        using var image = new MemoryStream();
        EmitResult result = CompilationOf(source).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return Assembly.Load(image.ToArray()).GetType("Sample")!.GetMethod("Run")!.CreateDelegate<Func<int, int, int>>();
    }
}
