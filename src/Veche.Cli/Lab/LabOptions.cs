using System.CommandLine;
using Veche.Lab.Configuration;
using Veche.Cli.Simulate;
using Veche.Lab;
using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Cli.Lab;

/// <summary>Options that the laboratory's commands share, and the limits on them.</summary>
internal sealed class LabOptions
{
    public const int MaxServers = Setup.MaxServers;

    private const ulong MaxSeeds = 100_000;
    private const int MaxRoundTripMs = 1000;
    private const int MaxScriptChars = 32 << 20;

    private readonly Option<int> _servers = new("--servers") { Description = $"Number of servers, 1 to {MaxServers}.", DefaultValueFactory = static _ => 3 };

    private readonly Option<int> _dataCentres = new("--data-centres", "--data-centers")
    {
        Description = "Number of data centres. Servers are assigned round-robin.",
        DefaultValueFactory = static _ => 1,
    };

    private readonly Option<int> _roundTrip = new("--round-trip")
    {
        Description = "The round trip between two data centres, in milliseconds.",
        DefaultValueFactory = static _ => Experiment.DefaultRoundTripMs,
    };

    private readonly Option<int> _jobs = new("--jobs") { Description = "Runs in parallel.", DefaultValueFactory = static _ => Environment.ProcessorCount };

    public LabOptions(Command command)
    {
        foreach (Option option in (Option[])[_servers, _dataCentres, _roundTrip, _jobs])
        {
            command.Options.Add(option);
        }

        // An option whose value is forgotten takes the next argument, and its error would repeat the password.
        foreach (Option option in command.Options.Where(static option => option.Name is not ("--set" or "--step")))
        {
            option.Validators.Add(static result =>
            {
                if (result.Tokens.Any(static token => token.Value.Contains("://", StringComparison.Ordinal)))
                {
                    result.AddError($"{result.Option.Name} needs its own value before the connection string");
                }
            });
        }
    }

    public static ulong[] Seeds(string text) =>
        !SeedRange.TryParse(text, out SeedRange range) ? throw new LabException($"--seeds {text}: write 7, or a range such as 1..200")
        : range.Last - range.First >= MaxSeeds ? throw new LabException($"--seeds {text}: a range has at most {MaxSeeds} seeds")
        : [.. Enumerable.Range(0, (int)(range.Last - range.First + 1)).Select(offset => range.First + (ulong)offset)];

    public static IEnumerable<LabSystem> Systems(string? only) =>
        only?.Split(',', StringSplitOptions.TrimEntries).Select(Catalogue.Find).Distinct() ?? Catalogue.All;

    /// <summary>Reads a script, also from a pipe.</summary>
    public static string ReadScript(string path)
    {
        using var reader = new StreamReader(FileName("--script", path));
        char[] text = new char[MaxScriptChars + 1];
        int length = reader.ReadBlock(text);
        return length <= MaxScriptChars ? new string(text, 0, length) : throw new LabException($"{path} is too long: a script has at most 32 MiB");
    }

    public static string FileName(string option, string path) =>
        path.Length == 0 ? throw new LabException($"{option} needs the name of a file")
        : Directory.Exists(path) ? throw new LabException($"{option} needs the name of a file, and {path} is a directory")
        : Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent && !Directory.Exists(parent)
            ? throw new LabException($"{option} {path}: there is no directory {parent}")
        : path;

    public static Argument<string[]> FilesArgument()
    {
        var files =
            new Argument<string[]>(
                "files") { Description = "Configuration files, - for standard input, or connection strings.", Arity = ArgumentArity.ZeroOrMore };
        files.Validators.Add(static result =>
        {
            if (result.Tokens.FirstOrDefault(static token => token.Value is ['-', _, ..]) is { } option)
            {
                result.AddError($"Unrecognized command or argument '{option.Value.Split('=')[0]}'.");
            }
        });
        return files;
    }

    public static int? Given(ParseResult parsed, Option<int> option) => parsed.GetResult(option) is { Implicit: false } ? parsed.GetValue(option) : null;

    public void TakeServersFromFiles() =>
        (_servers.DefaultValueFactory, _servers.Description) = (null, $"How many servers, 1 to {MaxServers}. By default, as the files say.");

    public int? GivenServers(ParseResult parsed) => Given(parsed, _servers);

    /// <summary>With so many servers, or else those of <c>--servers</c>.</summary>
    public Topology Topology(ParseResult parsed, int? servers = null) =>
        Checked(new Topology(servers ?? parsed.GetValue(_servers), parsed.GetValue(_dataCentres), parsed.GetValue(_roundTrip)));

    /// <exception cref="LabException">The system does not start like this.</exception>
    public ComparedSystem Row(ParseResult parsed, Setup setup)
    {
        Topology topology = Topology(parsed, setup.Servers);
        setup.System.Deployed(setup.Settings, topology.Servers, topology.DataCentres);
        return new ComparedSystem(setup.System, Variation.Of($"yours, with --servers {setup.Servers}"), setup.Settings) { Topology = topology };
    }

    private static Topology Checked(Topology topology) => topology switch
    {
        { Servers: < 1 or > MaxServers } => throw new LabException($"--servers is 1 to {MaxServers}"),
        { } given when given.DataCentres < 1 || given.DataCentres > given.Servers => throw new LabException($"--data-centres is 1 to {given.Servers}, the number of servers"),
        { RoundTripMs: < 0 or > MaxRoundTripMs } => throw new LabException($"--round-trip is 0 to {MaxRoundTripMs} ms"),
        { } given => given,
    };

    /// <summary>The rows of some systems.</summary>
    public IReadOnlyList<ComparedSystem> Rows(ParseResult parsed, string? only, long? detectionMs) =>
        Topology(parsed) is { Servers: >= 3 } topology
            ? ComparedSystem.Rows(Systems(only), detectionMs, topology)
            : throw new LabException($"--servers is 3 to {MaxServers} here; 'veche lab run' takes fewer");

    /// <summary>Does the work in parallel and shows progress. The results are in the order of the items.</summary>
    public TResult[] InParallel<TItem, TResult>(
        ParseResult parsed, string what, IReadOnlyList<TItem> items, Func<TItem, TResult> work, CancellationToken cancellationToken)
    {
        using var progress = new Progress(what, items.Count);
        return InParallel(items, work, Parallelism(parsed, cancellationToken), progress);
    }

    public ParallelOptions Parallelism(ParseResult parsed, CancellationToken cancellationToken) =>
        new() { MaxDegreeOfParallelism = Math.Max(1, parsed.GetValue(_jobs)), CancellationToken = cancellationToken };

    public static TResult[] InParallel<TItem, TResult>(IReadOnlyList<TItem> items, Func<TItem, TResult> work, ParallelOptions options, Progress progress)
    {
        var results = new TResult[items.Count];
        try
        {
            Parallel.For(0, items.Count, options, index =>
            {
                results[index] = work(items[index]);
                progress.Next();
            });
        }
        catch (AggregateException exception) when (exception.InnerExceptions[0] is LabException first)
        {
            throw first;
        }

        return results;
    }
}
