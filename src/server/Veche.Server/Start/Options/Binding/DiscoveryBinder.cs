namespace Veche.Server.Options.Binding;

/// <summary>Ways to find the first members other than a list of them.</summary>
internal sealed class DiscoveryBinder(SettingValues values)
{
    private const string Instead = "list the members in --initial-cluster, or discover them with --discovery-srv (DNS), "
        + "or with --discovery-endpoints and --discovery-token (a running etcd or Veche)";

    /// <exception cref="OptionException">Two ways at once, half of one, or one that is gone.</exception>
    public ServerOptions Bind(ServerOptions options)
    {
        if (values.Has("discovery"))
        {
            throw new OptionException($"{values.Shown("discovery")} needs etcd's v2 discovery service, which is not supported; {Instead}");
        }

        string[] ways = [.. new[] { "initial-cluster", "discovery-srv", "discovery-endpoints" }.Where(values.Has).Select(values.Shown)];
        if (ways.Length > 1)
        {
            throw new OptionException($"{string.Join(" and ", ways)} are different ways to name the initial members; set only one");
        }

        if (values.Has("discovery-srv-name") && !values.Has("discovery-srv"))
        {
            throw new OptionException($"{values.Shown("discovery-srv-name")} needs --discovery-srv, the domain to query");
        }

        return options with
        {
            DiscoverySrv = values.Optional("discovery-srv")?.Trim().TrimEnd('.'),
            DiscoverySrvName = values.Optional("discovery-srv-name"),
            Discovery = Service(),
        };
    }

    private DiscoveryService? Service()
    {
        if (values.Has("discovery-endpoints") != values.Has("discovery-token"))
        {
            throw new OptionException("--discovery-endpoints and --discovery-token must be set together");
        }

        if (values.Optional("discovery-token") is not { } token)
        {
            return null;
        }

        if (values.Has("discovery-cert") != values.Has("discovery-key"))
        {
            throw new OptionException("--discovery-cert and --discovery-key must be set together");
        }

        // As in etcd: NAME, or NAME:PASSWORD.
        string[] user = values.Text("discovery-user", string.Empty).Split(':', 2);
        string? password = values.Optional("discovery-password") ?? (user.Length > 1 ? user[1] : null);
        if (user[0].Length > 0 != password is not null)
        {
            throw new OptionException("--discovery-user and --discovery-password must be set together, or use --discovery-user=NAME:PASSWORD");
        }

        bool isPlain = values.Switch("discovery-insecure-transport", otherwise: true) && !values.Has("discovery-cacert") && !values.Has("discovery-cert");
        return new DiscoveryService([.. values.List("discovery-endpoints", []).Select(text => Endpoint(text, isPlain))], token)
        {
            DialTimeout = Timeout("discovery-dial-timeout", TimeSpan.FromSeconds(2)),
            RequestTimeout = Timeout("discovery-request-timeout", TimeSpan.FromSeconds(5)),
            TrustedCaFile = values.Path("discovery-cacert"),
            ServerName = values.Optional("discovery-server-name"),
            CertificateFile = values.Path("discovery-cert"),
            KeyFile = values.Path("discovery-key"),
            AcceptAnyCertificate = values.Switch("discovery-insecure-skip-tls-verify"),
            User = user[0].Length > 0 ? user[0] : null,
            Password = password,
        };
    }

    private TimeSpan Timeout(string name, TimeSpan otherwise) =>
        values.Timeout(name, otherwise) is { Ticks: > 0 } time ? time : throw new OptionException($"{values.Shown(name)} must be greater than 0");

    /// <summary>As etcdctl takes it: with a scheme, or as HOST:PORT.</summary>
    private Uri Endpoint(string text, bool isPlain)
    {
        string full = text.Contains("://", StringComparison.Ordinal) ? text : $"{(isPlain ? "http" : "https")}://{text}";
        return values.Url("discovery-endpoints", full) is { Scheme: "http" or "https" } url
            ? url
            : throw new OptionException($"{values.Shown("discovery-endpoints")} has '{text}'; it should look like http://10.0.0.1:2379");
    }
}
