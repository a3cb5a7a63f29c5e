using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Options;
using Veche.Store.Standby;

namespace Veche.Server.Standby.Etcd;

/// <summary>A running etcd. All calls go to one member until it fails, so that a linearizable read there vouches for its local answers.</summary>
/// <param name="endpoints">The client URLs of etcd's members.</param>
/// <param name="credentials">Who the standby is there.</param>
/// <param name="standby">The cluster that follows.</param>
internal sealed partial class EtcdSource(IEnumerable<string> endpoints, SourceOptions credentials, EtcdSource.Follower standby) : ISource
{
    private static readonly TimeSpan HashLimit = TimeSpan.FromMinutes(10);

    private readonly EtcdMember[] _members = [.. endpoints.Select(url => new EtcdMember(url, credentials))];
    private int _current;
    private long _compactRevision;

    public async Task<RemoteCluster> CheckAsync(CancellationToken cancellationToken)
    {
        ulong clusterId = await OnAnyAsync(
            async member =>
            {
                await member.CallAsync(
                    static (invoker, options) => new Api.Auth.AuthClient(invoker).UserListAsync(new AuthUserListRequest(), options).ResponseAsync,
                    cancellationToken).ConfigureAwait(false);
                return (await ReadPositionAsync(member, cancellationToken).ConfigureAwait(false)).ClusterId;
            },
            cancellationToken).ConfigureAwait(false);

        // A member that is down now is judged when it is used: each report names its cluster.
        foreach ((string url, StatusResponse? status, _) in await OnEachAsync(member => member.StatusAsync(cancellationToken)).ConfigureAwait(false))
        {
            if (status is not null && status.Header.ClusterId != clusterId)
            {
                throw new SourceException($"{url} and {_members[_current].Url} are members of different clusters; name the members of one");
            }

            if (status is not null && EtcdVersions.Problem(url, status.Version) is { } problem)
            {
                throw new SourceException(problem);
            }
        }

        await OnAnyAsync(member => Users.RevisionAsync(member, cancellationToken), cancellationToken).ConfigureAwait(false);
        return new RemoteCluster { Kind = RemoteCluster.Types.Kind.Etcd, ClusterId = clusterId, Endpoints = { _members.Select(static member => member.Url) } };
    }

    public Task DownloadAsync(Stream destination, Action<long, long> progress, CancellationToken cancellationToken) => OnAnyAsync(
        async member =>
        {
            // A member that is cut off would send an old state.
            await ReadPositionAsync(member, cancellationToken).ConfigureAwait(false);
            return await member.DownloadAsync(destination, progress, cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    public Task<(uint Hash, long CompactRevision)> HashAsync(long revision, CancellationToken cancellationToken) => OnAnyAsync(
        async member =>
        {
            // At the compacted revision 3.4 refuses, and 3.5 answers with the hash from before the compaction. Both hash it when asked for the newest.
            EtcdPosition position = await ReadPositionAsync(member, cancellationToken).ConfigureAwait(false);
            var request = new HashKVRequest { Revision = revision == position.CompactRevision ? 0 : revision };
            HashKVResponse hash = await member.CallAsync(
                (invoker, options) => new Maintenance.MaintenanceClient(invoker).HashKVAsync(request, options).ResponseAsync, HashLimit, cancellationToken)
                .ConfigureAwait(false);
            if (request.Revision == 0 && hash.Header.Revision != revision)
            {
                throw new SourceException($"etcd has been compacted at revision {revision}, and cannot hash it any more; try again");
            }

            // Only a hash shows a compaction at revision 1.
            _compactRevision = Math.Max(_compactRevision, hash.CompactRevision);
            return (hash.Hash, Math.Max(0, hash.CompactRevision));
        },
        cancellationToken);

    public Task ProbeWriteAsync(CancellationToken cancellationToken) => OnAnyAsync(
        member => member.CallAsync(
            static (invoker, options) => new KV.KVClient(invoker).TxnAsync(PromotionChecks.ProbeWrite(), options).ResponseAsync, cancellationToken),
        cancellationToken);

    public Task AttachAsync(RemoteCluster standby, CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync()
    {
        DropWatch();
        Array.ForEach(_members, static member => member.Dispose());
        return ValueTask.CompletedTask;
    }

    private async Task<EtcdPosition> ReadPositionAsync(EtcdMember member, CancellationToken cancellationToken)
    {
        EtcdPosition position = await EtcdPosition.ReadAsync(
            async revision => (await member.CountAsync(allKeys: false, revision, cancellationToken).ConfigureAwait(false)).Header, _compactRevision)
            .ConfigureAwait(false);
        _compactRevision = position.CompactRevision;
        return position;
    }

    /// <summary>Runs the work at the member in use, and from its start at each other one while it fails.</summary>
    private async Task<T> OnAnyAsync<T>(Func<EtcdMember, Task<T>> work, CancellationToken cancellationToken)
    {
        List<string> failures = [];
        while (failures.Count < _members.Length)
        {
            cancellationToken.ThrowIfCancellationRequested();
            EtcdMember member = _members[_current];
            try
            {
                return await work(member).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is SourceException { InnerException: null } or RpcException)
            {
                failures.Add(exception is RpcException ended ? $"{member.Url}: {ended.Status.Detail}" : exception.Message);
                _needsFragments |= exception is RpcException { StatusCode: StatusCode.ResourceExhausted };
                DropWatch();
                _current = (_current + 1) % _members.Length;

                // The next member may be of a restored etcd.
                _compactRevision = 0;
            }
        }

        throw new SourceException(string.Join("; ", failures.Distinct()));
    }

    /// <summary>Asks all members at once. Each has an answer or a problem.</summary>
    private Task<(string Url, T? Answer, string? Problem)[]> OnEachAsync<T>(Func<EtcdMember, Task<T>> work) =>
        Task.WhenAll(_members.Select(async Task<(string, T?, string?)> (member) =>
        {
            try
            {
                return (member.Url, await work(member).ConfigureAwait(false), null);
            }
            catch (SourceException exception)
            {
                return (member.Url, default, exception.Message);
            }
        }));

    /// <summary>What an etcd source needs of the member that uses it.</summary>
    /// <param name="ClusterId">The standby's.</param>
    /// <param name="State">The state that the member has applied.</param>
    /// <param name="NewFile">Makes an empty file, which is deleted when it is closed.</param>
    /// <param name="Time">The clock.</param>
    internal sealed record Follower(ulong ClusterId, Func<StandbyState> State, Func<Stream> NewFile, TimeProvider Time);
}
