using Veche.Api;
using Veche.Api.Replication;

namespace Veche.Server.Standby.Etcd;

/// <summary>etcd lists only the ids of its leases, and tells each TTL in a call of its own. So the TTLs are remembered.</summary>
internal sealed class EtcdLeases
{
    /// <summary>So many are asked for at once, and so many are asked for again with each list: a client may use an id again, with another TTL.</summary>
    private const int Batch = 32;

    private readonly Dictionary<long, long> _ttlSeconds = [];
    private int _turn;

    /// <summary>
    /// Whether the leases are all that exist at the last of the revisions. One that was revoked only after it is missing, and would lose its keys too early.
    /// </summary>
    public static bool AreComplete(IEnumerable<SourceLease> leases, IEnumerable<RevisionChange> revisions)
    {
        HashSet<long> found = [0, .. leases.Select(static lease => lease.Id)];
        return revisions.SelectMany(static change => change.Events).Reverse().DistinctBy(static told => told.Kv.Key).All(told => found.Contains(told.Kv.Lease));
    }

    /// <summary>The member must have answered a linearizable read before, since its list is local.</summary>
    public async Task<long[]> ListAsync(EtcdMember member, CancellationToken cancellationToken)
    {
        LeaseLeasesResponse list = await member.LeasesAsync(cancellationToken).ConfigureAwait(false);
        long[] ids = [.. list.Leases.Select(static lease => lease.ID).Order()];
        _turn = _turn + Batch < ids.Length ? _turn + Batch : 0;
        foreach (long id in _ttlSeconds.Keys.Except(ids).Concat(ids.Skip(_turn).Take(Batch)).ToArray())
        {
            _ttlSeconds.Remove(id);
        }

        return [.. (await FindAsync(member, ids, cancellationToken).ConfigureAwait(false)).Select(static lease => lease.Id)];
    }

    /// <summary>Those of the leases that exist, or did at the last list.</summary>
    public async Task<List<SourceLease>> FindAsync(EtcdMember member, IEnumerable<long> ids, CancellationToken cancellationToken)
    {
        long[] wanted = [.. ids.Where(static id => id != 0).Distinct()];
        foreach (long[] batch in wanted.Where(id => !_ttlSeconds.ContainsKey(id)).Chunk(Batch))
        {
            LeaseTimeToLiveResponse[] answers = await Task.WhenAll(batch.Select(id => member.CallAsync(
                (invoker, options) => new Lease.LeaseClient(invoker).LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = id }, options).ResponseAsync,
                cancellationToken))).ConfigureAwait(false);
            foreach (LeaseTimeToLiveResponse answer in answers.Where(static answer => answer.GrantedTTL > 0))
            {
                _ttlSeconds[answer.ID] = answer.GrantedTTL;
            }
        }

        return [.. wanted.Where(_ttlSeconds.ContainsKey).Select(id => new SourceLease { Id = id, TtlSeconds = _ttlSeconds[id] })];
    }
}
