namespace Veche.Mutants;

internal static class Verdicts
{
    public const string Caught = "caught";
    public const string Survived = "survived";

    /// <summary>The mutant's time ran out before all tests that reach it had run.</summary>
    public const string Undecided = "undecided";

    /// <summary>It does not compile, or shares a member with one that does not.</summary>
    public const string Rejected = "rejected";
}

/// <summary>A line for each attempt, appended at once, so that a run that is interrupted loses nothing. The last line of a mutant counts.</summary>
internal sealed class Results
{
    private readonly string _file;
    private readonly Dictionary<string, string> _verdicts = [];

    public Results(string file)
    {
        _file = file;
        if (!File.Exists(file))
        {
            File.WriteAllLines(file, ["number\tid\tplace\tchange\tverdict\tdetail"]);
        }

        foreach (string[] row in File.ReadLines(file).Skip(1).Select(static line => line.Split('\t')).Where(static row => row.Length >= 6))
        {
            _verdicts[row[1]] = row[4];
        }
    }

    public string? VerdictOf(Mutant mutant) => _verdicts.GetValueOrDefault(mutant.Id);

    public void Add(Mutant mutant, string verdict, string detail)
    {
        _verdicts[mutant.Id] = verdict;
        string place = $"{mutant.File}:{mutant.Line}\t{mutant.Change.Replace('\t', ' ')}";
        File.AppendAllLines(
            _file, [Scope.IsSetAside(mutant) ? $"\t{mutant.Id}\t\t\t{verdict}\t" : $"{mutant.Number}\t{mutant.Id}\t{place}\t{verdict}\t{detail}"]);
    }
}
