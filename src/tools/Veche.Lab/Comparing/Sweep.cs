using System.Globalization;
using Veche.Lab.Scripts;
using Veche.Lab.Worlds;

namespace Veche.Lab.Comparing;

/// <summary>Faults that are enumerated instead of drawn: every split of the machines, and every short sequence of faults of one machine.</summary>
internal sealed class Sweep
{
    public const string Splits = "splits", OneMachine = "one-machine";

    /// <summary>By then every system has a leader.</summary>
    private const int StartSeconds = 15;

    private readonly Experiment _calm;
    private readonly IReadOnlyList<string> _processes;
    private readonly string _clients;

    /// <summary>The leader first.</summary>
    private readonly Machine[] _servers;

    /// <summary>Machines without a server, such as that of Kafka's controller.</summary>
    private readonly Machine[] _services;

    /// <summary>All runs are the same until the first fault, so one says who leads then. Scripts name machines by number, since faults move roles.</summary>
    private Sweep(Experiment calm, string pace)
    {
        (_calm, _processes, _clients) = (calm, calm.System.ProcessNames(calm.Servers), $"clients every {pace}");
        LabWorld world = Under(["heal"]).Begin(null, static () => false).World;
        calm.Guarded(() => world.RunUntil(StartSeconds * 1_000_000_000L));
        _servers = [.. world.Sites.Where(static site => site.DataCentre > 0).OrderBy(site => site != world.Leader?.Site).Select(Server)];
        _services = [.. world.Processes.Where(process => process.Site.Number > calm.Servers).Select(static process => new Machine(process.Name, process.Name))];

        // The first follower is unlike the others: it is the synchronous standby, or the next to lead.
        Machine Server(Site site, int place) => new(
            site.Number.ToString(CultureInfo.InvariantCulture),
            (calm.System.HasLeader, place) switch { (true, 0) => "leader", (true, 1) => "successor", _ => $"dc{site.DataCentre}" });
    }

    /// <summary>Every division of the machines into groups, for a minute. Two groups are also cut in one direction, and of three one may reach both.</summary>
    public static IEnumerable<Experiment> EverySplit(Experiment calm)
    {
        var sweep = new Sweep(calm, "1s");
        return from groups in Partitions([.. sweep._servers, .. sweep._services]).DistinctBy(Shape).OrderBy(static groups => groups.Length).Skip(1)
               from cuts in Cuts([.. groups.Select(Names)])
               select sweep.Under([.. cuts, "after 60s heal"]);

        static string Shape(Machine[][] groups) => Sorted('/', groups.Select(static machines => Sorted(',', machines.Select(static one => one.Role))));

        static string Sorted(char separator, IEnumerable<string> parts) => string.Join(separator, parts.Order(StringComparer.Ordinal));
    }

    /// <summary>Every sequence of up to so many faults of the leader or of a follower, with gaps above and below the failure detectors' timeouts.</summary>
    public static IEnumerable<Experiment> EverySequence(Experiment calm, int depth) =>
        from tempo in ((string Gap, string Pace)[])[("after 45s", "2s"), ("after 700ms", "500ms")]
        let sweep = new Sweep(calm, tempo.Pace)
        from victim in sweep._servers.Take(2).DistinctBy(static server => server.Role)
        from length in Enumerable.Range(1, depth)
        from steps in Sequences(sweep.FaultsOf(victim, tempo.Gap), length, tempo.Gap)
        select sweep.Under(steps);

    private static string Names(IEnumerable<Machine> machines) => string.Join(',', machines.Select(static machine => machine.Name));

    /// <summary>The last machine joins a group of a partition of the others, or is alone.</summary>
    private static IEnumerable<Machine[][]> Partitions(Machine[] machines) => machines is not [.. var others, var last]
        ? [[]]
        : Partitions(others).SelectMany(groups => groups
            .Select(joined => groups.Select(some => some == joined ? [.. some, last] : some).ToArray())
            .Append([.. groups, [last]]));

    private static string[][] Cuts(string[] groups)
    {
        string[] complete = [.. groups.SkipLast(1).Select(static some => $"cut {some} from others")];
        return groups switch
        {
            [var a, var b] => [complete, [$"cut {a} to {b}"], [$"cut {b} to {a}"]],
            [var a, var b, var c] => [complete, [$"cut {a} from {b}"], [$"cut {a} from {c}"], [$"cut {b} from {c}"]],
            _ => [complete],
        };
    }

    /// <summary>A fault of one step lasts until the end, so it is not repeated. Nothing more can happen to a machine that is lost.</summary>
    private static IEnumerable<string[]> Sequences(string[][] faults, int length, string gap) => length == 0
        ? [["heal"]]
        : from first in faults
          where length == 1 || !first[^1].StartsWith("lose-disk", StringComparison.Ordinal)
          from rest in Sequences(first.Length == 1 ? [.. faults.Except([first])] : faults, length - 1, gap)
          select (string[])[.. first, $"{gap} {rest[0]}", .. rest[1..]];

    private string[][] FaultsOf(Machine victim, string gap)
    {
        string it = victim.Name;
        Machine[] peers = [.. _servers.Except([victim]), .. _services];
        IEnumerable<string> unreachable = peers.Select((_, last) => Names(peers[..(last + 1)])).Union(_services.Select(static service => service.Name));
        string[][] links = peers.Length == 0 ? [] : [[$"cut {it} to others"], [$"cut {Names(peers)} to {it}"], [$"slow-link {it} others by 2s"]];
        return
        [
            .. unreachable.Select(some => (string[])[$"cut {it} from {some}"]),
            .. links,
            [$"slow-disk {it} by 10s"],
            [$"shift-clock {it} by 5s"],
            [$"pause {it}", $"{gap} resume {it}"],
            [$"kill {it}", $"{gap} start {it}"],
            [$"power-off {it}", $"after 100ms start {it}"],
            [$"lose-disk {it}"],
            [$"lose-disk {it}", $"after 100ms start {it}"],
        ];
    }

    private Experiment Under(string[] steps) =>
        _calm with { Script = ScriptReader.ReadSteps([_clients, $"at {StartSeconds}s {steps[0]}", .. steps[1..]], _processes, _calm.Servers) };

    /// <summary>Machines with the same role are interchangeable.</summary>
    private sealed record Machine(string Name, string Role);
}
