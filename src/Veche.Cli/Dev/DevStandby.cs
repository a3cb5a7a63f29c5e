using Grpc.Core;
using Veche.Api.Replication;
using Veche.Cli.Standby;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Dev;

/// <summary>The two sites of <c>veche dev --standby</c>. Makes the second follow the first, once: after that their roles are the user's to change.</summary>
internal sealed class DevStandby(IReadOnlyList<DevMember> members) : IDisposable
{
    private static readonly TimeSpan FollowTimeout = TimeSpan.FromSeconds(30);

    private readonly DevMember _first = members[0];
    private readonly DevMember _second = members.First(static member => member.IsOfSecondSite);
    private readonly Connection _connection = new(new ConnectionSettings { Endpoints = [.. members.Select(static member => member.ClientUrl)] });
    private string? _refusal;

    /// <summary>Commands to try.</summary>
    public IReadOnlyList<string> Commands =>
    [
        $"veche put hello world --endpoints {_first.Endpoint}",
        $"veche get hello --consistency stale --endpoints {_second.Endpoint}",
        $"veche standby status --verify --endpoints {_second.Endpoint}",
        $"veche standby promote --endpoints {_second.Endpoint}   # switch over",
        $"veche standby promote --endpoints {_first.Endpoint}   # and back",
    ];

    /// <summary>Starts the following when it is due.</summary>
    /// <returns>Each site's role, with its lag or without.</returns>
    public async Task<IReadOnlyList<(string Role, string Detail)>> LookAsync(IReadOnlyList<DevMemberState> states, CancellationToken cancellationToken)
    {
        EndpointStatus[][] sites = [.. states.GroupBy(static state => state.Member.IsOfSecondSite)
            .Select(static site => site.Select(static state => state.Status).ToArray())];
        if (states.All(static state => state.IsHealthy) && Array.TrueForAll(sites[1], static status => status.More is { Standby: null }))
        {
            await FollowAsync(cancellationToken).ConfigureAwait(false);
        }

        return [Describe("site m", sites[0], null), Describe("site s", sites[1], _refusal)];
    }

    public void Dispose() => _connection.Dispose();

    private static (string Role, string Detail) Describe(string name, EndpointStatus[] site, string? refusal)
    {
        StandbyStatus? status = EndpointStatus.StandbyOf(site);
        string role = Array.TrueForAll(site, static member => member.More is null) ? "role unknown"
            : status is null && refusal is not null ? $"does not follow: {refusal}"
            : status.RoleName() == "standby" && status.WhyNotFollowing() is not null ? "standby, not following"
            : status.RoleName();
        return ($"{name}: {role}", $"{name}: {(status is null ? role : StandbyLines.Summary(status))}");
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        var request = new FollowRequest { Endpoints = { members.Where(static member => !member.IsOfSecondSite).Select(static member => member.ClientUrl) } };
        try
        {
            await _connection.AskAsync(
                _second.ClientUrl,
                (member, options) => new Api.Replication.Standby.StandbyClient(member).FollowAsync(request, options),
                FollowTimeout,
                cancellationToken).ConfigureAwait(false);
            _refusal = null;
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _refusal = Advice.WithoutName(CallFailure.Describe(exception));
        }
    }
}
