using Veche.Lab.Assessing;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration;

/// <summary>How many servers there are: as the files say, or as a guess.</summary>
internal sealed partial class Reading
{
    private const int UsualServers = 3;

    /// <summary>From <c>--servers</c>.</summary>
    public int? GivenServers { get; init; }

    /// <summary>The containers that run the program's server.</summary>
    public IReadOnlyList<Document> Containers { get; }

    /// <summary>Null where a variable decides.</summary>
    public static int? CountOf(IEnumerable<Document> containers) =>
        containers.Aggregate((int?)0, static (count, container) => count + container.Service!.Replicas);

    /// <summary>The containers that mount no configuration, and so have all of their settings themselves.</summary>
    public IEnumerable<Document> WholeContainers => Containers.Where(static container => container.Service!.Mounts.Length == 0);

    /// <summary>Takes the number of servers from the files, unless <c>--servers</c> gives it.</summary>
    public void Servers(int count, string reason, Entry? origin = null)
    {
        if (GivenServers is not null || !IsInstallation)
        {
            return;
        }

        Setup.Servers = Math.Clamp(count, 1, Setup.MaxServers);
        if (count > Setup.MaxServers)
        {
            Gap(origin, $"there are {count} servers, and a model has at most {Setup.MaxServers}; judge fewer with --servers");
        }
        else if (origin is null)
        {
            Assume($"--servers {count}, as {reason}");
        }
        else
        {
            Note(reason, Values.Text(count), origin);
        }
    }

    /// <summary>Runs the usual number, and each smaller one that the files allow.</summary>
    public void GuessServers(string fact = "how many servers there are", int atLeast = 1, int atMost = UsualServers)
    {
        int count = Math.Max(atLeast, Math.Min(atMost, UsualServers));
        Servers(count, $"the files do not say {fact}");
        if (GivenServers is null && count > atLeast)
        {
            Guess($"{fact}; give --servers", [.. Enumerable.Range(atLeast, count - atLeast).Select(Assessing.Guess.Servers)]);
        }
    }

    /// <summary>Counts containers. Those that do not replicate are single servers, of which one is judged.</summary>
    public void CountContainers(IReadOnlyList<Document> containers, bool replicate)
    {
        int? count = replicate ? CountOf(containers) : 1;
        if (count is null or 0)
        {
            GuessServers();
            return;
        }

        Servers(count.Value, "servers", containers[0].Service!.Origin);
        Setup.LosesWithAMachine |= Setup.Servers == 1;
    }

    /// <summary>Without files, the user asks about the defaults, and nothing is guessed.</summary>
    public void Guess(string fact, params Func<Comparing.ComparedSystem, Comparing.ComparedSystem>[] others)
    {
        if (IsInstallation && Documents.Any(static document => !document.IsOverride))
        {
            Setup.Guesses.Add(new Guess($"the verdict depends on {fact}", others));
        }
    }
}
