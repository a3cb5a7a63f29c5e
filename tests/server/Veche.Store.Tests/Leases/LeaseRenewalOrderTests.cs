using Veche.Store.Leases;
using Veche.Store.Tests.Auth;

namespace Veche.Store.Tests.Leases;

/// <summary>The complete steps of a keep-alive in a cluster with users. None can follow the last.</summary>
public sealed class LeaseRenewalOrderTests : IDisposable
{
    private readonly StoreHarness _store = AuthCommands.Enabled();
    private readonly Lessor _lessor = new();

    public LeaseRenewalOrderTests()
    {
        _lessor.Promote(0, 0, term: 1);
        _lessor.Reset([new LeaseRecord(1, 10, 10), new LeaseRecord(2, 10, 4)], term: 1);
    }

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(1, "Confirm Promise Answer")]
    [InlineData(2, "Confirm Promise Record")]
    public void The_cluster_itself_waits_for_no_judgement(long lease, string steps) => AssertSteps(steps, new(_lessor, _store.Store, lease, judge: null));

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_lessor_that_has_stopped_counting_sends_the_holder_to_the_leader(int stepsBefore)
    {
        var renewal = new LeaseRenewal(_lessor, _store.Store, 1, judge: null);
        for (int i = 0; i < stepsBefore; i++)
        {
            renewal.Next(0, 1);
        }

        _lessor.Demote();
        Assert.Equal(new LeaseRenewalStep.Answer(null), renewal.Next(0, 1));
    }

    private static void AssertSteps(string steps, LeaseRenewal renewal)
    {
        Assert.All(steps.Split(' '), step => Assert.Equal(step, renewal.Next(0, 1).GetType().Name));
        Assert.Throws<InvalidOperationException>(() => renewal.Next(0, 1));
    }
}
