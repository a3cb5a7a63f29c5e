using System.Globalization;
using Veche.Replica.Forks;

namespace Veche.Replica.Autopilot;

/// <summary>
/// The rules of a recovery. Each recovery begins a generation: a new cluster that replaces the one before. The setting only keeps older data from serving.
/// Nothing but an operator's command founds the new cluster, so a setting that stays never repeats a recovery.
/// </summary>
/// <param name="token">Of the settings.</param>
/// <param name="wanted">The generation of the settings, or that of the data if it is later.</param>
internal sealed class Generations(string token, int wanted)
{
    /// <summary>Keeps revisions below 2^53, which JSON clients can still count.</summary>
    public const int Max = 1000;

    private const string Separator = "/generation-";
    private const long RevisionsEach = 1_000_000_000_000;
    private const long MinBump = 1_000_000_000;

    public int Wanted => wanted;

    /// <summary>Autopilot adds no spare with another token, so generations never mix.</summary>
    public static string TokenOf(string token, int generation) =>
        generation == 0 ? token : string.Create(CultureInfo.InvariantCulture, $"{token}{Separator}{generation}");

    /// <summary>Each generation has revisions of its own, even if two are restored from one backup.</summary>
    public long BumpFrom(long revision) => Math.Max(MinBump, (wanted * RevisionsEach) - revision);

    /// <summary>The latest generation of which a member answers; 0 without any.</summary>
    public int Latest(Survey survey) => survey.Reports.Where(static report => report.HasEntries).Max(GenerationOf) ?? 0;

    /// <summary>Whether the process becomes a spare of <see cref="Latest"/>. Data gives way only to the generation that its own settings name.</summary>
    public bool MayJoin(RecoveryReport own, Survey survey)
    {
        int latest = Latest(survey);
        List<AutopilotReport> members = [.. survey.Reports.Where(report => report.HasEntries && GenerationOf(report) == latest)];
        if (members.TrueForAll(static member => member.IsLeaderless) || members.DistinctBy(static member => member.State.ClusterId).Count() > 1)
        {
            return false;
        }

        return own.HasData ? latest == wanted && own.Generation < wanted : latest >= wanted;
    }

    /// <summary>Why the new cluster may not be founded here; null if it may.</summary>
    /// <param name="own">This process, which has said that it is recovering since before the survey. So of two at once, at least one sees the other.</param>
    /// <param name="survey">Of the seeds.</param>
    /// <param name="usesOwnData">The cluster continues from this process's data, and not from a backup.</param>
    /// <param name="without">Hosts that the operator has given up.</param>
    /// <param name="revisionBefore">This process's revision before an entry that begins one of its terms.</param>
    public string? WhyNotRecover(AutopilotReport own, Survey survey, bool usesOwnData, IReadOnlyList<string> without, Func<long?, long?>? revisionBefore = null)
    {
        bool Counts(string address) => address != own.Address && !without.Any(host => Names(host, address));
        if (wanted == 0 || (own.Recovery!.HasData && own.Recovery.Generation == wanted))
        {
            return "the cluster has gone on to a later generation. Raise the generation, and restart this process";
        }

        List<AutopilotReport> others = [.. survey.Reports.Where(report => report.Address != own.Address)];
        if (others.Find(report => report.HasEntries && GenerationOf(report) >= wanted) is { } member)
        {
            return $"generation {GenerationOf(member)} was recovered already, and {member.Address} has its data. To recover again, raise the generation";
        }

        if (others.Find(report => report.Recovery is null || report.Token != own.Token) is { } running)
        {
            return $"{running.Address} does not wait for generation {wanted}. Restart it with that generation, and try again";
        }

        if (others.Find(static report => report.Recovery!.IsRecovering) is { } rival)
        {
            return $"a recovery is running at {rival.Address}";
        }

        if (usesOwnData && !own.Recovery.HasData)
        {
            string holders = AutopilotStep.List(others.Where(static report => report.Recovery!.HasData).Select(static report => report.Address));
            return $"this process has no data. {(holders.Length > 0 ? $"Run the command at {holders}" : "Nor has any that answers: restore a backup")}";
        }

        if (survey.SilentSeeds.Where(silence => Counts(silence.Split(' ')[0])).ToList() is [_, ..] silent)
        {
            return $"these do not answer, and may have later data: {AutopilotStep.List(silent)}. Try again, or name each that is lost with --without";
        }

        if (usesOwnData && others.Find(other => Counts(other.Address) && IsFork(other, own)) is { } fork)
        {
            long shared = HistoryOf(own).SharedIndex(HistoryOf(fork));
            long? revision = shared > 0 ? revisionBefore?.Invoke(HistoryOf(own).ForkIndex(HistoryOf(fork))) : null;
            return $"this process and {fork.Address} each have log entries that the other lacks. Both have the first {shared}. "
                + $"This one has {Describe(own)}, and the other has {Describe(fork)}. Unless a volume was reverted or a member forced, the later term has "
                + "every committed write. Run the command on the side that you keep, and give up the other with --without. Its data stays as a copy: "
                + (revision is null
                    ? "extract that with the --fork-revision that this command shows at the other side, or else without one"
                    : $"extract that with --fork-revision {revision}");
        }

        return usesOwnData && others.Find(other => Counts(other.Address) && MayHaveMore(other, own)) is { } better
            ? $"{better.Address} may have writes that this process lacks: it has {Describe(better)}, and this one has {Describe(own)}. "
                + "Run the command there, or give its data up with --without"
            : null;
    }

    public static string Describe(AutopilotReport waiting) => waiting.Recovery! switch
    {
        { HasData: false } => "no data",
        { Last: { } last } held => $"cluster {waiting.State.ClusterId:x} of generation {held.Generation} up to entry {last.Index} of term {last.Term}",
        var held => $"data of generation {held.Generation} without an intact log",
    };

    private static History HistoryOf(AutopilotReport waiting) => new(waiting.Lineage, waiting.Recovery!.Last?.Index ?? 0);

    /// <summary>A stopped log does not show how far it was committed, so an end that a later leader has replaced counts too.</summary>
    private static bool IsFork(AutopilotReport other, AutopilotReport own) => other.State.ClusterId == own.State.ClusterId && HistoryOf(own).IsForkOf(HistoryOf(other));

    /// <summary>Within one history this is the rule of an election (Raft §5.4.1).</summary>
    private static bool MayHaveMore(AutopilotReport other, AutopilotReport own)
    {
        RecoveryReport theirs = other.Recovery!;
        RecoveryReport ours = own.Recovery!;
        if (!theirs.HasData || theirs.Generation < ours.Generation)
        {
            return false;
        }

        if (theirs.Last is not { } last || ours.Last is not { } ownLast)
        {
            return true;
        }

        return other.State.ClusterId != own.State.ClusterId || last.CompareTo(ownLast) > 0;
    }

    /// <summary>By the whole address, the host, or the host's first labels, which in Kubernetes are the pod's name.</summary>
    public static bool Names(string host, string address) =>
        address == host || address.StartsWith(host + ":", StringComparison.Ordinal)
        || (host.Any(char.IsAsciiLetter) && address.StartsWith(host + ".", StringComparison.Ordinal));

    private int? GenerationOf(AutopilotReport report) =>
        report.Token.StartsWith(token + Separator, StringComparison.Ordinal)
        && int.TryParse(report.Token.AsSpan(token.Length + Separator.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int generation)
        && generation <= Max
            ? generation
            : null;
}
