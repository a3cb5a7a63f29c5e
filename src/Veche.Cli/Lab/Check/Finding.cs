using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Lab.Configuration.Repositories;

namespace Veche.Cli.Lab.Check;

/// <summary>Something that a requirement does not allow.</summary>
/// <param name="Kind">"lost", "down" or "unknown".</param>
/// <param name="Failure">Under which; null for a cluster that was not judged.</param>
internal sealed record Risk(string Kind, FailureAnswer? Failure)
{
    /// <summary>As the file of accepted risks has it.</summary>
    public string Name => Failure is null ? Kind : $"{Kind}-{Failure.Name}";

    /// <summary>Why the team accepts it; null if it does not.</summary>
    public string? Reason { get; init; }
}

/// <summary>What was found about one cluster.</summary>
/// <param name="Cluster">Its name.</param>
/// <param name="Answer">Null when there is a <see cref="Trouble"/>.</param>
/// <param name="Trouble">Why it was not judged.</param>
internal sealed record Finding(string Cluster, CheckAnswer? Answer, string? Trouble)
{
    /// <summary>Where its servers are defined.</summary>
    internal (string File, int Line) Origin { get; init; } = (Cluster.Split(':')[0], 1);

    internal string[] Servers { get; init; } = [];

    public Risk[] RisksFor(DataKind data, bool allowsOutage, AcceptedRisks accepted)
    {
        IEnumerable<Risk> risks = Answer is null ? [new Risk("unknown", null)] :
            from failure in Answer.Failures
            where Failure.All.Single(known => known.Name == failure.Name).MattersFor(data)
            let kind = failure switch
            {
                { LosesWrites: true } => "lost",
                { LosesWrites: null } => "unknown",
                { StaysDown: false } => null,
                _ when allowsOutage => null,
                _ => failure.StaysDown == true ? "down" : "unknown",
            }
            where kind is not null
            select new Risk(kind, failure);
        return [.. risks.Select(risk => risk with { Reason = accepted.ReasonFor(Cluster, Servers, risk.Name) })];
    }

    /// <summary>The verdict in one line, with the likeliest failure or the first thing that is unknown.</summary>
    public string Summary(DataKind data)
    {
        if (Answer is null)
        {
            return $"unknown: {Trouble}";
        }

        VerdictAnswer verdict = Answer.Verdicts.Single(one => one.Data == data.Name);
        string? why = verdict.Holds switch
        {
            true => null,
            false => Answer.Failures.Where(failure => verdict.LosesWrites == true ? failure.LosesWrites == true : failure.StaysDown == true)
                .Select(static failure => $" (first when {failure.Text})").FirstOrDefault(),
            null => $": {Answer.Unknown.FirstOrDefault()}",
        };
        return $"{CheckOutput.Subject(Answer)}: {CheckOutput.Verdict(verdict)}{why}";
    }
}
