using System.Globalization;
using Veche.Lab.Worlds;

namespace Veche.Lab.Scripts;

/// <summary>Whom a step is about. Who leads is asked when the step comes, so that a script is the same for every system.</summary>
/// <param name="Text"><c>leader</c>, <c>follower</c> (the first of them), <c>follower2</c> and so on, <c>followers</c>, <c>patroni@leader</c>
/// (the process of that kind on a machine), <c>others</c>, <c>all</c>, <c>everything</c>, <c>it</c>, <c>dc2</c>, <c>dc@leader</c>, a server's number,
/// a process by name, or several of them with commas.</param>
internal sealed record Target(string Text)
{
    private const string DataCentre = "dc";

    public static readonly Target Leader = new("leader");

    public static readonly Target Others = new("others");

    /// <summary>All servers.</summary>
    public static readonly Target All = new("all");

    /// <summary>All servers and what stands beside them.</summary>
    public static readonly Target Everything = new("everything");

    /// <summary>Whom the step before was about.</summary>
    public static readonly Target It = new("it");

    /// <summary>True when it names more than one machine, and not as one data centre.</summary>
    public bool IsSeveral => Text is "followers" or "others" or "all" or "everything" || Text.Contains(',', StringComparison.Ordinal);

    /// <summary>The processes that are meant.</summary>
    public IReadOnlyList<Process> In(ScriptRun run) => [.. Text.Split(',').SelectMany(part => One(part, run)).Distinct()];

    /// <summary>Their machines.</summary>
    public IReadOnlyList<int> SitesIn(ScriptRun run) => [.. In(run).Select(static process => process.Site.Number).Distinct()];

    /// <summary>True when it can be understood, for a system with these processes.</summary>
    public static bool IsKnown(string text, IReadOnlyList<string> names, int servers) => text.Split(',').All(part =>
        part.Split('@') is [{ } kind, { } where]
            ? (kind == DataCentre || names.Any(name => IsOfKind(name, kind))) && IsKnown(where, names, servers)
            : IsOneKnown(part, names, servers));

    private static bool IsOneKnown(string part, IReadOnlyList<string> names, int servers) =>
        part is "leader" or "follower" or "followers" or "others" or "all" or "everything" or "it"
        || names.Any(name => IsNamed(name, part))
        || (NumberAfter(DataCentre, part) is > 0 and { } centre && centre <= servers)
        || (FollowerNumber(part) is > 0 and { } follower && follower < servers)
        || (int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= 1 && number <= servers);

    private static IEnumerable<Process> One(string part, ScriptRun run)
    {
        LabWorld world = run.World;
        IEnumerable<Process> servers = world.Doors.Select(door => world.Processes[door]);

        if (part.Split('@') is [{ } kind, { } where])
        {
            return One(where, run).SelectMany(there => kind == DataCentre
                ? servers.Where(server => server.Site.DataCentre == there.Site.DataCentre)
                : world.Processes.Where(process => process.Site == there.Site && IsOfKind(process.Name, kind)));
        }

        return part switch
        {
            "leader" => [run.Leader()],
            "follower" => servers.Except([run.Leader()]).Take(1),
            _ when FollowerNumber(part) is > 0 and { } follower => servers.Except([run.Leader()]).Skip(follower - 1).Take(1),
            "followers" => servers.Except([run.Leader()]),
            _ when NumberAfter(DataCentre, part) is > 0 and { } centre => servers.Where(server => server.Site.DataCentre == centre),
            "others" => world.Processes.Where(process => process.Site.Number > 0 && !run.Named.Contains(process.Site.Number)),
            "all" => servers,
            "everything" => world.Processes.Where(static process => process.Site.Number > 0),
            "it" => run.It,
            _ when int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int number) => servers.Skip(number - 1).Take(1),
            _ => world.Processes.Where(process => IsNamed(process.Name, part)),
        };
    }

    /// <summary>2 for "follower2"; 0 for what is no such name.</summary>
    private static int FollowerNumber(string part) => NumberAfter("follower", part);

    private static int NumberAfter(string prefix, string part) =>
        part.StartsWith(prefix, StringComparison.Ordinal) && int.TryParse(part[prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : 0;

    /// <summary>"patroni 2" is a patroni.</summary>
    private static bool IsOfKind(string name, string kind) => name.Split(' ')[0] == kind;

    /// <summary>"sentinel 2" is written without the space.</summary>
    private static bool IsNamed(string name, string part) => name.Replace(" ", string.Empty, StringComparison.Ordinal) == part;
}
