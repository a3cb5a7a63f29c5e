namespace Veche.Server.Options.Binding;

/// <summary>Where a member listens and what it tells others. Nobody can call 0.0.0.0 or [::], so nobody is told them.</summary>
internal sealed class AddressBinder(SettingValues values, List<string> warnings)
{
    private static readonly ServerOptions Defaults = new();

    /// <exception cref="OptionException">A URL makes no sense, or there is nothing to tell clients.</exception>
    public ServerOptions Bind(ServerOptions options)
    {
        IReadOnlyList<Uri> listenClient = values.Urls("listen-client-urls", Defaults.ListenClientUrls);
        IReadOnlyList<Uri> listenPeer = values.Urls("listen-peer-urls", Defaults.ListenPeerUrls);
        IReadOnlyList<Uri> advertisePeer = AdvertisePeer(listenPeer);
        return options with
        {
            ListenClientUrls = listenClient,
            AdvertiseClientUrls = AdvertiseClient(listenClient),
            ListenClientHttpUrls = values.Urls("listen-client-http-urls", []),
            ListenPeerUrls = listenPeer,
            AdvertisePeerUrls = advertisePeer,
            InitialCluster = Cluster(options.Name, advertisePeer),
            SocketReusePort = values.Switch("socket-reuse-port"),
            SocketReuseAddress = values.Switch("socket-reuse-address"),
            Cors = values.List("cors", Defaults.Cors),
            HostWhitelist = values.List("host-whitelist", Defaults.HostWhitelist),
        };
    }

    /// <summary>
    /// etcd refuses every --listen-client-urls without --advertise-client-urls. Here only what would mislead clients is refused: what a member can be
    /// called by, it may tell.
    /// </summary>
    private IReadOnlyList<Uri> AdvertiseClient(IReadOnlyList<Uri> listen)
    {
        IReadOnlyList<Uri> told = values.Urls("advertise-client-urls", []);
        if (told.Count == 0)
        {
            return listen.FirstOrDefault(MachineAddress.IsWildcard) is not { } wildcard ? listen : throw new OptionException(
                $"{values.Shown("listen-client-urls")} has {Urls.Plain(wildcard)}, a wildcard address, which clients cannot connect to. "
                + $"Set the address that clients use: --advertise-client-urls={wildcard.Scheme}://HOST:{wildcard.Port}");
        }

        if (!told.Any(MachineAddress.IsWildcard))
        {
            return told;
        }

        IReadOnlyList<Uri> callable = [.. told.Select(MachineAddress.InPlaceOfWildcard)];
        warnings.Add($"{values.Shown("advertise-client-urls")} has {Plain(told)}, which clients cannot connect to; advertising {Plain(callable)} instead");
        return callable;
    }

    private IReadOnlyList<Uri> AdvertisePeer(IReadOnlyList<Uri> listen)
    {
        IReadOnlyList<Uri> told = values.Urls("initial-advertise-peer-urls", []);
        if (told.Count == 0 && !values.Has("initial-cluster"))
        {
            return [.. listen.Select(MachineAddress.InPlaceOfWildcard)];
        }

        // The ids of the members are made of these, the same by all of them: what was written down is not replaced.
        told = told.Count == 0 ? listen : told;
        if (told.Any(MachineAddress.IsWildcard))
        {
            warnings.Add($"advertising {Plain(told)}, which peers cannot connect to: fine for a single member; "
                + "to add members, set --initial-advertise-peer-urls to another address");
        }

        return told;
    }

    private List<(string Name, Uri PeerUrl)> Cluster(string name, IReadOnlyList<Uri> advertisePeer)
    {
        if (!values.Has("initial-cluster"))
        {
            return [.. advertisePeer.Select(url => (name, url))];
        }

        List<(string Name, Uri PeerUrl)> members = [];
        foreach (string part in values.List("initial-cluster", []))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                throw new OptionException($"{values.Shown("initial-cluster")} has '{part}'; "
                    + "it should be a list such as a=http://10.0.0.1:2380,b=http://10.0.0.2:2380");
            }

            members.Add((part[..equals], values.Url("initial-cluster", part[(equals + 1)..])));
        }

        return members;
    }

    private static string Plain(IEnumerable<Uri> urls) => string.Join(',', urls.Select(Urls.Plain));
}
