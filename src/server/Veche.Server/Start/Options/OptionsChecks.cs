using Veche.Hosting.Archiving;
using Veche.Server.Semantics;
using Veche.Store.Writing;

namespace Veche.Server.Options;

/// <summary>What settings have to be to each other. A mistake is told before anything starts.</summary>
internal static class OptionsChecks
{
    /// <exception cref="OptionException">Two settings do not fit.</exception>
    public static void Run(ServerOptions options)
    {
        CheckTimes(options);
        CheckAudit(options);
        CheckArchive(options);
        CheckBrowserRules(options);
        CheckLocal("--data-dir", options.DataDirectory);
        CheckLocal("--wal-dir", options.WalDirectory);
        CheckLocal("--veche-audit-dir", options.AuditDirectory);
        options.Source.Check();
        if (options.Zone.Length > 64 || !options.Zone.All(static character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_'))
        {
            throw new OptionException($"--veche-zone must be up to 64 letters, digits, dots, dashes and underscores, not '{options.Zone}'");
        }

        if (options is { Witness: true, ForceNewCluster: true })
        {
            throw new OptionException("--force-new-cluster builds a cluster from one member's data, and a --witness has none; use a member with data");
        }

        if (options is { ForceNewClusterAlthoughOthersRun: true, ForceNewCluster: false })
        {
            throw new OptionException("--veche-force-new-cluster-although-others-run needs --force-new-cluster");
        }

        if (options.DiscoverySrv is null && options.Discovery is null)
        {
            CheckOwnPlace(options);
            CheckFounders(options);
        }

        // Parsed where they are used; here, so that a mistake is told before anything starts.
        CheckWriteConcerns(options);
        const string Files = "--cert-file and --key-file";
        CheckScheme("--listen-client-urls", options.ListenClientUrls, options.ClientTls, Files);
        CheckScheme("--listen-client-http-urls", options.ListenClientHttpUrls, options.ClientTls, Files);
        if (options.ClientTls is null && options.ListenMetricsUrls.Any(Urls.IsSecured))
        {
            throw new OptionException("--listen-metrics-urls has https: client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
        }

        CheckScheme("--listen-peer-urls", options.ListenPeerUrls, options.PeerTls, "--peer-cert-file and --peer-key-file");
    }

    /// <summary>Whether so many first members, and such witnesses, can be a cluster. For members that find each other it is known only then.</summary>
    /// <exception cref="OptionException">They cannot.</exception>
    public static void CheckFounders(ServerOptions options)
    {
        if (options.JoinExisting)
        {
            return;
        }

        string[] names = [.. options.InitialCluster.Select(static member => member.Name).Distinct(StringComparer.Ordinal)];
        if (!options.InitialQuorums.Fit(names.Length, out string? reason))
        {
            throw new OptionException($"--veche-election-quorum and --veche-commit-quorum: {reason}");
        }

        if (options.InitialWitnesses.FirstOrDefault(witness => !names.Contains(witness)) is { } unknown)
        {
            throw new OptionException($"--veche-initial-witnesses names '{unknown}', and --initial-cluster has {string.Join(", ", names)}");
        }

        if (options.Witness != options.InitialWitnesses.Contains(options.Name))
        {
            throw new OptionException(options.Witness
                ? $"--witness needs a cluster that knows of it: name '{options.Name}' in --veche-initial-witnesses on every initial member, "
                    + "or add it to a running one (veche member add --witness) and give --initial-cluster-state existing"
                : $"--veche-initial-witnesses names this member, '{options.Name}': start it with --witness");
        }

        if (!options.InitialQuorums.Fit(names.Length, options.InitialWitnesses.Count, out reason))
        {
            throw new OptionException($"--veche-initial-witnesses: {reason}");
        }
    }

    private static void CheckTimes(ServerOptions options)
    {
        if (options.ElectionTimeoutMs < 5 * options.HeartbeatIntervalMs)
        {
            throw new OptionException($"--election-timeout ({options.ElectionTimeoutMs}) should be at least five times --heartbeat-interval "
                + $"({options.HeartbeatIntervalMs})");
        }

        if (options.LeaderStallMs is > 0 and int stall && stall < options.ElectionTimeoutMs)
        {
            throw new OptionException($"--veche-leader-stall-ms ({stall}) should be 0 or at least --election-timeout ({options.ElectionTimeoutMs}): "
                + "a leadership transfer would cost more than the stall");
        }

        if (options.LeaseClockDriftMs >= options.ElectionTimeoutMs)
        {
            throw new OptionException($"--veche-lease-clock-drift-ms ({options.LeaseClockDriftMs}) must be less than --election-timeout "
                + $"({options.ElectionTimeoutMs}): the leader lease lasts for the difference");
        }

        if (options.LeaseClockDriftMs is null && options.ReadRules.Concerns.Any(static concern => concern.Level == ReadLevel.Lease))
        {
            throw new OptionException("lease reads depend on clocks; set --veche-lease-clock-drift-ms, "
                + "the maximum clock drift between members in one election timeout");
        }
    }

    private static void CheckAudit(ServerOptions options)
    {
        if (options.AuditDirectory is not null && (options.Memory || options.Witness || options.AuditDirectory.Length == 0))
        {
            throw new OptionException(options.AuditDirectory.Length == 0 ? "--veche-audit-dir should name a directory"
                : options.Memory ? "--veche-audit-dir needs a member that keeps its log: with --memory there is none to write the trail from after a restart"
                : "--veche-audit-dir is for members with data: a --witness does not see what is written");
        }
    }

    private static void CheckArchive(ServerOptions options)
    {
        if (options.Archive is { Length: 0 })
        {
            throw new OptionException("--veche-archive should name a directory, or s3://BUCKET/FOLDER");
        }

        if (options.Archive is { } archive && ArchiveLocation.ProblemOf(archive) is { } problem)
        {
            throw new OptionException($"--veche-archive {problem}");
        }

        if (options.ArchiveKeyFile is not null && options.Archive is null)
        {
            throw new OptionException("--veche-archive-key-file needs --veche-archive: the key encrypts the archive");
        }
    }

    /// <summary>Both are compared with a header as text, so another form would match no request.</summary>
    private static void CheckBrowserRules(ServerOptions options)
    {
        if (options.Cors.FirstOrDefault(static origin => origin is not ("*" or "null") && origin.Split('/') is not [[_, .., ':'], "", [_, ..]]) is { } url)
        {
            throw new OptionException($"--cors has '{url}'; an origin looks like https://app.example.com, without a path or a final slash");
        }

        if (options.HostWhitelist.FirstOrDefault(static host => host != "*" && Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } name)
        {
            throw new OptionException($"--host-whitelist has '{name}'; give host names or addresses, without scheme, port or pattern");
        }
    }

    /// <summary>A folder that exists under such a name may hold the member's data, and stays in use.</summary>
    private static void CheckLocal(string flag, string? directory)
    {
        if (directory is not null && ArchiveLocation.IsUrl(directory) && !Directory.Exists(directory))
        {
            throw new OptionException($"{flag} must be the path of a directory, not a URL");
        }
    }

    private static void CheckOwnPlace(ServerOptions options)
    {
        List<string> own = Sorted(options.InitialCluster.Where(member => member.Name == options.Name).Select(static member => member.PeerUrl));
        if (own.Count == 0)
        {
            throw new OptionException($"--initial-cluster does not name this member, '{options.Name}'; "
                + $"it has {string.Join(", ", options.InitialCluster.Select(static member => member.Name).Distinct())}");
        }

        if (!options.JoinExisting && !own.SequenceEqual(Sorted(options.AdvertisePeerUrls)))
        {
            throw new OptionException($"--initial-cluster has {string.Join(",", own)} for '{options.Name}', but --initial-advertise-peer-urls has "
                + $"{string.Join(",", options.AdvertisePeerUrls.Select(Urls.Plain))}; they must be the same");
        }
    }

    private static List<string> Sorted(IEnumerable<Uri> urls) => [.. urls.Select(Urls.Plain).Order(StringComparer.Ordinal)];

    private static void CheckScheme(string flag, IReadOnlyList<Uri> urls, TlsFiles? tls, string files)
    {
        if (tls is null && urls.FirstOrDefault(Urls.IsSecured) is { } url)
        {
            throw new OptionException($"{flag} has {url.Scheme}, which needs {files}");
        }
    }

    private static void CheckWriteConcerns(ServerOptions options)
    {
        try
        {
            _ = new WriteSettings(options.Profiles, options.PrefixProfiles, options.WriteConcern);
        }
        catch (FormatException exception)
        {
            throw new OptionException(exception.Message);
        }
    }
}
