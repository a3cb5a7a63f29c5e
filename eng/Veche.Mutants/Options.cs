namespace Veche.Mutants;

/// <summary>The options that eng/mutants describes.</summary>
internal sealed record Options
{
    public int Seed { get; init; } = 1;

    public int Count { get; init; } = 200;

    public int Minutes { get; init; } = 60;

    public int SecondsEach { get; init; } = 60;

    public int Jobs { get; init; } = 1;

    public int MinPercent { get; init; } = 100;

    public string? ChangedSince { get; init; }

    public string[] Paths { get; init; } = [""];

    public string[] TestProjects { get; init; } = Scope.TestProjects;

    public HashSet<int>? Only { get; init; }

    public bool Again { get; init; }

    public bool List { get; init; }

    public bool SetAside { get; init; }

    public string Checkout { get; init; } = ".";

    public string Work { get; init; } = "artifacts/mutants";

    public static Options Parse(ReadOnlySpan<string> words) => words switch
    {
        [] => new(),
        ["--again", .. var rest] => Parse(rest) with { Again = true },
        ["--list", .. var rest] => Parse(rest) with { List = true },
        ["--set-aside", .. var rest] => Parse(rest) with { SetAside = true },
        ["--checkout", var value, .. var rest] => Parse(rest) with { Checkout = value },
        ["--seed", var value, .. var rest] => Parse(rest) with { Seed = Number(value, int.MaxValue) },
        ["--count", var value, .. var rest] => Parse(rest) with { Count = Number(value, Switch.MaxNumber) },
        ["--minutes", var value, .. var rest] => Parse(rest) with { Minutes = Number(value, int.MaxValue) },
        ["--seconds-each", var value, .. var rest] => Parse(rest) with { SecondsEach = Number(value, int.MaxValue) },
        ["--jobs", var value, .. var rest] => Parse(rest) with { Jobs = Number(value, 64) },
        ["--min-percent", var value, .. var rest] => Parse(rest) with { MinPercent = Number(value, 100) },
        ["--changed", var value, .. var rest] => Parse(rest) with { ChangedSince = value },
        ["--in", var value, .. var rest] => Parse(rest) with { Paths = value.Split(',') },
        ["--tests", var value, .. var rest] => Parse(rest) with { TestProjects = [.. value.Split(',').Distinct().Select(TestProject)] },
        ["--only", var value, .. var rest] => Parse(rest) with { Only = [.. value.Split(',').SelectMany(Numbers)] },
        ["--work", var value, .. var rest] => Parse(rest) with { Work = value },
        _ => throw new StageException($"{words[0]} is not an option, or lacks its value; see eng/mutants --help"),
    };

    private static string TestProject(string name) => Array.Find(Scope.TestProjects, project => project == $"Veche.{name}.Tests")
        ?? throw new StageException($"Veche.{name}.Tests is not one of {string.Join(", ", Scope.TestProjects)}");

    private static IEnumerable<int> Numbers(string range) => range.Split("..", 2).Select(static end => Number(end, Switch.MaxNumber)).ToArray() switch
    {
        [int one] => [one],
        [int first, int last] when first <= last => Enumerable.Range(first, last - first + 1),
        _ => throw new StageException($"the range {range} is empty"),
    };

    private static int Number(string text, int max) =>
        int.TryParse(text, out int number) && number >= 1 && number <= max ? number : throw new StageException($"'{text}' is not a number from 1 to {max}");
}

/// <summary>The stage cannot run. The message says why.</summary>
internal sealed class StageException(string message) : Exception(message);
