using System.Text;

namespace Veche.Mutants;

/// <summary>
/// All mutants of a sample are compiled in at once. Each asks the switch whether it is the active one, and the switch notes that it was asked.
/// Both are in one array: element 0 is the number of the active mutant, and element N is set when mutant N asks.
/// </summary>
internal static class Switch
{
    /// <summary>The array's name in <see cref="AppContext"/>. A process that a test starts has none, and so no active mutant.</summary>
    public const string DataName = "Veche.Mutants";

    public const int MaxNumber = 65535;

    /// <summary>In a <see cref="Wrap"/>, this stands for the question to the switch.</summary>
    public const string Call = "§mutant§";

    /// <summary>In a <see cref="Wrap"/>, this stands for a local variable of the mutant's own.</summary>
    public const string Local = "§local§";

    private static readonly string Source = $$"""

        file static class MutantSwitch
        {
            private static readonly int[] State = (int[]?)global::System.AppContext.GetData("{{DataName}}") ?? new int[{{MaxNumber + 1}}];

            public static bool IsOn(int number)
            {
                // Threads that only read do not take the cache line from each other.
                if (State[number] == 0)
                {
                    State[number] = 1;
                }

                return State[0] == number;
            }
        }

        """;

    /// <summary>Returns the text of a file with these mutants in it. Every line keeps its number.</summary>
    public static string Insert(string text, IEnumerable<Mutant> mutants)
    {
        // Wraps nest. At one position, those that end come before those that begin, and an outer one goes around an inner one.
        (Wrap Wrap, int Number)[] wraps = [.. mutants.SelectMany(static mutant => mutant.Wraps.Select(wrap => (wrap, mutant.Number)))
            .OrderByDescending(static one => one.wrap.Span.Length)];
        var edits = wraps.Reverse().Select(static one => (At: one.Wrap.Span.End, Text: one.Wrap.After, one.Number))
            .Concat(wraps.Select(static one => (At: one.Wrap.Span.Start, Text: one.Wrap.Before, one.Number)))
            .OrderBy(static edit => edit.At);
        var result = new StringBuilder();
        int copied = 0;
        foreach ((int at, string inserted, int number) in edits)
        {
            result.Append(text, copied, at - copied).Append(inserted.Replace(Call, $"MutantSwitch.IsOn({number})").Replace(Local, $"mutant{number}"));
            copied = at;
        }

        return wraps.Length == 0 ? text : result.Append(text, copied, text.Length - copied).Append(Source).ToString();
    }
}
