using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>Keeps a standby's endpoints in step with the members of its source.</summary>
internal static class SourceMembers
{
    public const int MaxEndpoints = 32;

    /// <summary>
    /// Adds the client URLs that the source advertises, if the standby already uses one of them. Otherwise the operator has named a proxy or another network,
    /// and those URLs may lead elsewhere from here. So may a loopback address.
    /// </summary>
    public static RemoteCluster Learn(RemoteCluster source, IReadOnlyList<string> advertised)
    {
        Uri[] used = [.. source.Endpoints.Intersect(advertised)
            .Select(static endpoint => Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) ? url : null).OfType<Uri>()];
        bool IsAlike(string endpoint) => Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url)
            && Array.Exists(used, one => one.Scheme == url.Scheme && one.IsLoopback == url.IsLoopback);

        string[] added = [.. advertised.Take(MaxEndpoints).Except(source.Endpoints).Where(IsAlike)];
        if (added.Length == 0)
        {
            return source;
        }

        var learned = new RemoteCluster(source);
        learned.Endpoints.Clear();
        learned.Endpoints.AddRange(source.Endpoints.Intersect(advertised.Take(MaxEndpoints)).Concat(added).Union(source.Endpoints).Take(MaxEndpoints));
        return learned;
    }
}
