using System.Globalization;
using System.Net.Security;
using Veche.Client;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Server.Discovery;

/// <summary>
/// The first members by a running etcd or Veche, as etcd 3.6 does it. Under <c>/_etcd/registry/TOKEN</c> stands how many there are to be
/// (<c>_config/size</c>), and each writes there who it is (<c>members/ID</c>). The first so many are the cluster.
/// </summary>
internal sealed class Registry : IAsyncDisposable
{
    /// <summary>Between two looks at who has come.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ServerOptions _options;
    private readonly DiscoveryService _service;
    private readonly ServerLog _log;
    private readonly VecheClient _client;
    private readonly string _members;
    private readonly string _own;

    private Registry(ServerOptions options, DiscoveryService service, ServerLog log)
    {
        _options = options;
        _service = service;
        _log = log;
        _members = $"/_etcd/registry/{service.Token}/members/";
        ServerOptions alone = options with { InitialQuorums = default, InitialWitnesses = [], InitialClusterToken = service.Token };
        _own = _members + ClusterIdentity.Of(alone).Self;
        _client = new VecheClient(new VecheClientOptions
        {
            Endpoints = [.. service.Endpoints.Select(Urls.Plain)],
            Timeout = service.RequestTimeout,
            AttemptTimeout = service.RequestTimeout,
            ConnectTimeout = service.DialTimeout,
            PreferLeader = false,
            User = service.User,
            Password = service.Password,
            Tls = Tls(service),
        });
    }

    /// <summary>Registers this member and waits for the others.</summary>
    /// <exception cref="ServerStartException">The registry does not know the cluster, is full, or refuses.</exception>
    public static async Task<ServerOptions> FindAsync(ServerOptions options, ServerLog log, CancellationToken cancellationToken)
    {
        var registry = new Registry(options, options.Discovery!, log);
        await using (registry.ConfigureAwait(false))
        {
            IReadOnlyList<(string Name, Uri PeerUrl)> found = await registry.GatherAsync(cancellationToken).ConfigureAwait(false);
            return options with { InitialCluster = found, InitialClusterToken = options.Discovery!.Token };
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private async Task<IReadOnlyList<(string Name, Uri PeerUrl)>> GatherAsync(CancellationToken cancellationToken)
    {
        int size = await SizeAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyList<Item> present = await PresentAsync(size, cancellationToken).ConfigureAwait(false);
        if (present.All(item => item.Key != _own))
        {
            string value = string.Join(',', _options.AdvertisePeerUrls.Select(url => $"{_options.Name}={Urls.Plain(url)}"));
            await AskAsync(() => _client.PutAsync(_own, value, cancellationToken: cancellationToken), cancellationToken).ConfigureAwait(false);
        }

        int told = -1;
        while (present.Count < size)
        {
            present = await PresentAsync(size, cancellationToken).ConfigureAwait(false);
            if (present.Count < size && present.Count != told)
            {
                told = present.Count;
                _log.WaitsForMembers(told, size);
            }

            await (present.Count < size ? Task.Delay(Pause, TimeProvider.System, cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
        }

        List<(string Name, Uri PeerUrl)> members = [.. present.SelectMany(Parse)];
        return members.Select(static member => member.Name).Distinct(StringComparer.Ordinal).Count() == size
            ? members
            : throw new ServerStartException("members of the new cluster have the same name "
                + $"({string.Join(", ", members.Select(static member => member.Name))}): "
                + $"give each a unique --name, and delete the keys under {_members} before they start again");
    }

    private async Task<int> SizeAsync(CancellationToken cancellationToken)
    {
        string key = $"/_etcd/registry/{_service.Token}/_config/size";
        Item? size = await AskAsync(() => _client.GetAsync(key, cancellationToken: cancellationToken), cancellationToken).ConfigureAwait(false);
        return int.TryParse(size?.Value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0
            ? count
            : throw new ServerStartException("the discovery service does not say how many members the cluster has: "
                + $"{key} is {(size is null ? "missing" : $"'{size.Value}'")}. Write it there before the first member starts: etcdctl put {key} 3");
    }

    /// <summary>The first so many that have come, this member among them or still to come.</summary>
    private async Task<IReadOnlyList<Item>> PresentAsync(int size, CancellationToken cancellationToken)
    {
        Task<RangeResult> Ask() => _client.RangeAsync(KeyRange.Prefix(_members), cancellationToken: cancellationToken);
        RangeResult all = await AskAsync(Ask, cancellationToken).ConfigureAwait(false);
        List<Item> first = [.. all.Items.OrderBy(static item => item.CreateRevision).Take(size)];
        return first.Count < size || first.Any(item => item.Key == _own)
            ? first
            : throw new ServerStartException($"the new cluster already has its {size} members: {string.Join(", ", first.Select(static item => item.Value))}. "
                + "To add this one, start it with --initial-cluster-state=existing after 'etcdctl member add'");
    }

    private static IEnumerable<(string Name, Uri PeerUrl)> Parse(Item item)
    {
        foreach (string part in item.Value.ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            yield return equals > 0 && Urls.TryParse(part[(equals + 1)..], out Uri? url)
                ? (part[..equals], url)
                : throw new ServerStartException($"the discovery service has '{item.Value}' at {item.Key}; it should look like name=http://10.0.0.1:2380");
        }
    }

    /// <summary>Asks until there is an answer: the service may start later than its users.</summary>
    private async Task<T> AskAsync<T>(Func<Task<T>> ask, CancellationToken cancellationToken)
    {
        bool isTold = false;
        while (true)
        {
            try
            {
                return await ask().ConfigureAwait(false);
            }
            catch (VecheRefusedException exception)
            {
                string places = string.Join(", ", _service.Endpoints.Select(Urls.Plain));
                throw new ServerStartException($"the discovery service at {places} refused the request: {exception.Message}", exception);
            }
            catch (VecheException exception)
            {
                if (!isTold)
                {
                    isTold = true;
                    _log.DiscoveryFails(exception.Message);
                }
            }

            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    private static SslClientAuthenticationOptions? Tls(DiscoveryService service)
    {
        if (service.Endpoints.All(static url => url.Scheme != Uri.UriSchemeHttps))
        {
            return null;
        }

        SslClientAuthenticationOptions tls = ClientTls.Load(
            service.TrustedCaFile, service.CertificateFile, service.KeyFile, service.AcceptAnyCertificate,
            static (_, cause) => new ServerStartException($"--discovery-cacert, --discovery-cert or --discovery-key: {cause.Message}", cause));
        tls.TargetHost = service.ServerName;
        return tls;
    }
}
