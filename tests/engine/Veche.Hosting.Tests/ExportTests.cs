using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>A backup and an archive's base are taken only of a state that could be served.</summary>
public sealed class ExportTests : IAsyncDisposable
{
    private readonly HostCluster _cluster = new(3);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_witness_has_no_state_to_keep()
    {
        var witness = new MemberId(3);
        _cluster.Configure = options => options with { InitialWitnesses = [witness], IsWitness = options.Id == witness };
        Array.ForEach([1, 2, 3], number => _cluster.Start(number));
        await _cluster.CampaignAsync();
        await _cluster[1].ProposeAsync(Adder.Add(1));

        Assert.True(await _cluster[2].ExportAsync(Stream.Null) >= 2);
        Assert.Null(await _cluster[3].CaptureTrustedAsync(default));
    }

    [Fact]
    public async Task A_state_that_is_distrusted_is_not_kept()
    {
        Array.ForEach([1, 2], number => _cluster.Start(number));
        await _cluster.ElectAsync();
        await _cluster.StopAsync(1);

        _cluster[2].Distrust("a block is damaged");
        await UntilAsync(() => _cluster[2].Status.Trust != StateTrust.Trusted);

        Assert.Null(await _cluster[2].CaptureTrustedAsync(default));
    }
}
