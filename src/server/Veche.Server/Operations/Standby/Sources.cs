using Grpc.Core;
using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Server.Options;
using Veche.Server.Standby.Archive;
using Veche.Server.Standby.Etcd;
using Veche.Store.Standby;
using Kind = Veche.Api.Replication.RemoteCluster.Types.Kind;

namespace Veche.Server.Standby;

/// <summary>Opens the right kind of source.</summary>
internal sealed class Sources(MemberContext member)
{
    public const int MaxEndpoints = SourceMembers.MaxEndpoints;
    public const int MaxEndpointLength = 512;

    /// <summary>For a question whose answer is welcome, but not needed.</summary>
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    private SourceOptions Credentials => member.Options.Source.OrOwn(member.Options.ClientTls);

    /// <summary>Connects at the first call.</summary>
    /// <param name="remote">Which.</param>
    /// <param name="restoring">Told the progress while an archive is restored: the bytes read, and of what.</param>
    public ISource Open(RemoteCluster remote, Action<long, string>? restoring = null) => remote.Kind switch
    {
        Kind.Veche => new VecheSource(remote, new SourceChannels(remote.Endpoints, Credentials) { Clock = member.Clock }, member.Identity.ClusterId),
        Kind.Archive => new ArchiveSource(remote, member.Options, restoring),
        Kind.Etcd => new EtcdSource(
            remote.Endpoints, Credentials,
            new EtcdSource.Follower(member.Identity.ClusterId, () => member.Store.Standby, () => Limits.ScratchFile.Create(member.Options), TimeProvider.System)),
        _ => throw new SourceException($"this version cannot follow a source of kind {remote.Kind}"),
    };

    /// <summary>Asks all members of a cluster at once, so that a silent one does not use up the time. Returns the first report, or why there is none.</summary>
    /// <param name="remote">Veche or etcd.</param>
    /// <param name="then">More that has to succeed at the same member; null for nothing.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    public async Task<(SourceReport? Report, string Problem)> ProbeAsync(
        RemoteCluster remote, Func<ISource, SourceReport, CancellationToken, Task>? then, CancellationToken cancellationToken)
    {
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using Deadline limit = member.Clock.Limit(ProbeTimeout, answered.Token);
        (SourceReport? Report, string Problem)[] answers = await Task.WhenAll(remote.Endpoints.Select(async Task<(SourceReport?, string)> (endpoint) =>
        {
            try
            {
                await using ISource source = Open(new RemoteCluster { Kind = remote.Kind, ClusterId = remote.ClusterId, Endpoints = { endpoint } });
                SourceReport report = await source.FetchAsync(new FetchRequest(), limit.Token).ConfigureAwait(false);
                if (report.ClusterId != remote.ClusterId)
                {
                    return (null, $"cluster {report.ClusterId:x} answers at its endpoints");
                }

                await (then?.Invoke(source, report, limit.Token) ?? Task.CompletedTask).ConfigureAwait(false);
                await answered.CancelAsync().ConfigureAwait(false);
                return (report, string.Empty);
            }
            catch (Exception exception) when (exception is SourceException or OperationCanceledException)
            {
                return (null, exception is SourceException ? exception.Message : $"{endpoint}: no answer in time");
            }
        })).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return answers.FirstOrDefault(static one => one.Report is not null, (null, string.Join("; ", answers.Select(static one => one.Problem).Distinct())));
    }

    /// <summary>Asks all related clusters. Returns one to which this cluster has to give way, with the command for that; null for none.</summary>
    public async Task<(ulong ClusterId, StandbyCommand Command)?> FindSuccessorAsync(
        StandbyState state, Action<RemoteCluster, string>? silent, CancellationToken cancellationToken) =>
        (await Task.WhenAll(state.Standbys.Select(async Task<(ulong, StandbyCommand)?> (other) =>
        {
            (SourceReport? report, string problem) = await ProbeAsync(other, then: null, cancellationToken).ConfigureAwait(false);
            if (report is null)
            {
                silent?.Invoke(other, problem);
                return null;
            }

            return RelatedClusters.GiveWay(state, member.Identity.ClusterId, other, report) is { } command ? (other.ClusterId, command) : null;
        })).ConfigureAwait(false)).FirstOrDefault(static found => found is not null);

    /// <summary>Finds out what is at the operator's endpoints, and checks it. A cluster without the Standby service is followed as etcd.</summary>
    /// <exception cref="SourceException">It cannot be followed.</exception>
    public async Task<RemoteCluster> IdentifyAsync(FollowRequest request, CancellationToken cancellationToken)
    {
        var remote = new RemoteCluster { Kind = request.IsArchive ? Kind.Archive : Kind.Veche, ClusterId = request.ClusterId };
        remote.Endpoints.AddRange(request.IsArchive ? request.Endpoints : request.Endpoints.Select(WithScheme));
        if (Refusal(remote) is { } refusal)
        {
            throw new SourceException(refusal);
        }

        RemoteCluster found;
        try
        {
            found = await CheckAsync(remote, cancellationToken).ConfigureAwait(false);
        }
        catch (SourceException exception) when (exception.InnerException is RpcException { StatusCode: StatusCode.Unimplemented } && !request.IsArchive)
        {
            found = await CheckAsync(new RemoteCluster(remote) { Kind = Kind.Etcd }, cancellationToken).ConfigureAwait(false);
        }

        return request.ClusterId == 0 || request.ClusterId == found.ClusterId
            ? found
            : throw new SourceException($"the source is cluster {found.ClusterId:x}, not {request.ClusterId:x}; check the endpoints");
    }

    /// <summary>Why the endpoints of a cluster cannot be stored; null when they can. They are shown to every user, so they must hold no password.</summary>
    public static string? Refusal(RemoteCluster? remote) => remote switch
    {
        null or { Endpoints.Count: 0 or > MaxEndpoints } => $"name 1 to {MaxEndpoints} client URLs of the other cluster",
        _ when remote.Endpoints.Any(static endpoint => endpoint.Length is 0 or > MaxEndpointLength) => $"an endpoint has 1 to {MaxEndpointLength} characters",
        { Divergence.Length: > MaxEndpointLength } => $"the reason of a divergence has at most {MaxEndpointLength} characters",
        { Kind: Kind.Archive } => remote.Endpoints.Count == 1 ? null : "name one archive",
        _ when !remote.Endpoints.All(IsClientUrl) => "an endpoint must look like https://host:2379, without a user, a password or a path",
        _ => null,
    };

    public static bool IsClientUrl(string endpoint) =>
        Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/", Fragment: "" };

    private string WithScheme(string endpoint) =>
        endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"{(Credentials is { CaFile: null, CertificateFile: null } ? "http" : "https")}://{endpoint}";

    private async Task<RemoteCluster> CheckAsync(RemoteCluster remote, CancellationToken cancellationToken)
    {
        await using ISource source = Open(remote);
        return await source.CheckAsync(cancellationToken).ConfigureAwait(false);
    }
}
