using Veche.Replica.Autopilot;
using Veche.Server.Options.Sources;

namespace Veche.Server.Options.Binding;

/// <summary>The settings of autopilot, from the flags and from its own file.</summary>
internal sealed class AutopilotBinder(IReadOnlyDictionary<string, GivenValue> given, List<string> warnings)
{
    private const string Size = "veche-autopilot-size";
    private const string Seeds = "veche-autopilot-seeds";
    private const string ReplaceAfter = "veche-autopilot-replace-after";
    private const string Insecure = "veche-autopilot-insecure";
    private const string Generation = "veche-autopilot-generation";
    private const string File = "veche-autopilot-file";

    private readonly SettingValues _flags = new(given);

    /// <exception cref="OptionException">One is missing, or does not fit the other settings.</exception>
    public ServerOptions Bind(ServerOptions options)
    {
        if (!new[] { Size, Seeds, ReplaceAfter, File, Generation }.Any(_flags.Has))
        {
            return options;
        }

        string[] others = ["discovery-srv", "discovery-endpoints", "veche-initial-witnesses", "veche-election-quorum", "veche-commit-quorum"];
        if ((options.Witness ? "witness" : others.FirstOrDefault(_flags.Has)) is { } other)
        {
            throw new OptionException($"autopilot chooses the members itself, and makes no witnesses or flexible quorums; leave out {_flags.Shown(other)}");
        }

        if (options.Memory && _flags.Has(Generation))
        {
            throw new OptionException($"{_flags.Shown(Generation)} needs a data directory; leave out --memory");
        }

        if (_flags.Has("initial-cluster"))
        {
            warnings.Add($"{_flags.Shown("initial-cluster")} has no effect with autopilot");
        }

        // So that all members can have the same settings.
        string name = _flags.Has("name") ? options.Name : options.AdvertisePeerUrls[0].Authority;
        return options with
        {
            Autopilot = Read(options) with { Reload = _flags.Has(File) ? () => Read(options) : null },
            Name = name,
            InitialCluster = [.. options.AdvertisePeerUrls.Select(url => (name, url))],
        };
    }

    private AutopilotSettings Read(ServerOptions options)
    {
        SettingValues values = _flags.Path(File) is { } path ? WithFile(path) : _flags;
        if (!values.Has(Size) || !values.Has(Seeds))
        {
            throw new OptionException($"autopilot needs --{Size}, the number of voters, and --{Seeds}, the peer URLs at which members are found");
        }

        IReadOnlyList<Uri> seeds = values.Urls(Seeds, []);
        Uri own = options.AdvertisePeerUrls[0];
        if (seeds.Count is 0 or > AutopilotOptions.MaxSeeds || seeds.Any(seed => seed.Scheme != own.Scheme))
        {
            throw new OptionException($"{values.Shown(Seeds)} must have 1 to {AutopilotOptions.MaxSeeds} URLs with the scheme of {Urls.Plain(own)}");
        }

        var settings = new AutopilotSettings((int)values.Number(Size, 0, 1, AutopilotOptions.MaxSize), seeds)
        {
            AllowsUnauthenticatedPeers = values.Switch(Insecure),
            Generation = values.Has(Generation) ? (int)values.Number(Generation, 0, 0, Generations.Max) : null,
        };
        TimeSpan after = values.Duration(ReplaceAfter, settings.ReplaceAfter);
        return after.TotalMilliseconds >= 3 * options.ElectionTimeoutMs && after.TotalDays <= 365
            ? settings with { ReplaceAfter = after }
            : throw new OptionException($"{values.Shown(ReplaceAfter)} goes from three election timeouts to a year");
    }

    private SettingValues WithFile(string path)
    {
        List<string> unknown = [];
        var merged = new Dictionary<string, GivenValue>(given, StringComparer.Ordinal);
        foreach ((string name, GivenValue value) in FileSource.Read(path, unknown).Values)
        {
            if (name is not (Size or Seeds or ReplaceAfter) || !merged.TryAdd(name, value))
            {
                unknown.Add($"{path} has {name}");
            }
        }

        return unknown.Count == 0 ? new SettingValues(merged) : throw new OptionException(
            $"{unknown[0].Replace(" and is ignored", string.Empty, StringComparison.Ordinal)}. That file takes {Size}, {Seeds} and {ReplaceAfter}, unless they are set elsewhere");
    }
}
