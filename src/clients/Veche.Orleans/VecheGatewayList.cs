using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Veche.Orleans;

/// <summary>Tells clients of Orleans which silos take them in.</summary>
internal sealed class VecheGatewayList(IMembershipTable table, IOptions<GatewayOptions> options) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => options.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways() => [.. (await table.ReadAllAsync().ConfigureAwait(false)).Members
        .Select(static row => row.Item1)
        .Where(static silo => silo is { Status: SiloStatus.Active, ProxyPort: not 0 })
        .Select(static silo => SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation).ToGatewayUri())];
}
