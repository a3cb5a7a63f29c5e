using System.CommandLine;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Endpoints;

/// <summary>The endpoints that a command asks one by one.</summary>
internal static class EndpointList
{
    public static Option<bool> Cluster() => new("--cluster") { Description = "All members, at their advertised client URLs, not only --endpoints." };

    public static async Task<IReadOnlyList<string>> OfAsync(ClientContext context, Option<bool> cluster, CancellationToken cancellationToken)
    {
        if (!context.Parsed.GetValue(cluster))
        {
            return context.Connection.Settings.Endpoints;
        }

        MemberListResponse list = await context.Connection.ReadAsync(
            static (member, options) => new Cluster.ClusterClient(member).MemberListAsync(new MemberListRequest(), options),
            Need.Root,
            cancellationToken).ConfigureAwait(false);
        return [.. list.Members.SelectMany(static member => member.ClientURLs)];
    }
}
