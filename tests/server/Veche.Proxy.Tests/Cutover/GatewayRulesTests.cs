using Veche.Api.Replication;
using Veche.Proxy.Cutover;
using static Veche.Proxy.Tests.Cutover.States;

namespace Veche.Proxy.Tests.Cutover;

public sealed class GatewayRulesTests
{
    [Fact]
    public void AnEmptyPrimaryThatDoesNotFollowYetGetsNoClients() => Assert.Equal(Order.SendToEtcd, Decide(new StandbyState()));

    [Fact]
    public void AFollowingStandbyGetsNoClients() => Assert.Equal(Order.SendToEtcd, Decide(Following()));

    [Fact]
    public void ATakeoverHoldsClients() => Assert.Equal(Order.Hold, Decide(TakingOver()));

    [Fact]
    public void AGatewayThatDoesNotKnowItsEtcdHoldsButDoesNotConfirm() => Assert.Equal(Order.HoldUnconfirmed, Decide(TakingOver(), etcdId: null));

    [Fact]
    public void AfterAnAbortClientsWaitForTheAlarmToGoButNotWithoutEnd()
    {
        Assert.Equal(Order.HoldUnconfirmed, Decide(TakingOver(isAborting: true)));
        Assert.Equal(Order.SendToEtcd, GatewayRules.Decide(TakingOver(isAborting: true), EtcdId, GatewayRules.DisarmWait));
    }

    [Theory]
    [InlineData(ClusterRole.Primary, EtcdId)]
    [InlineData(ClusterRole.Primary, null)]
    [InlineData(ClusterRole.Standby, EtcdId)]
    internal void AClusterThatWasPromotedKeepsTheClientsAlsoWhenItIsFencedOrEtcdIsGone(ClusterRole role, ulong? etcdId) =>
        Assert.Equal(Order.SendToVeche, Decide(Promoted(role), etcdId));

    [Fact]
    public void TheStandbyOfAnotherEtcdNeverGetsClients() =>
        Assert.All([Following(), TakingOver(), Promoted()], static state => Assert.Equal(Order.IgnoreStandby, Decide(state, EtcdId + 1)));

    private static Order Decide(StandbyState state, ulong? etcdId = EtcdId) => GatewayRules.Decide(state, etcdId, TimeSpan.Zero);
}
