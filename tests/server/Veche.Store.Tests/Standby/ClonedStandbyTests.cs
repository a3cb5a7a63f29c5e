using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>A source gives way to the standby that it has registered, so only an operator lets a cluster at other addresses take that place.</summary>
public sealed class ClonedStandbyTests
{
    [Theory]
    [InlineData("a", "x", false)]
    [InlineData("a b c", "x", false)]
    [InlineData("a b c", "x y c", false)]
    [InlineData("a b c", "x b c", true)]
    [InlineData("a b", "a x", true)]
    [InlineData("a", "a x y", true)]
    [InlineData("a b c", "a", true)]
    [InlineData("http://a", "https://a", true)]
    public void A_standby_updates_its_registration_only_while_it_keeps_half_of_its_addresses(string registered, string own, bool registers)
    {
        using ScriptedStandby site = RegisteredAs(At(registered), () => At(own));
        site.Round();
        site.NowMs += 5000;
        Assert.Equal(registers, Registers(site));
        Assert.Equal(registers, site.Driver.Problem is null);

        // A forced promotion names it when the source no longer answers.
        site.Round(loses: "Fetch");
        Assert.Equal(registers, site.Driver.StaleRegistration is null);
    }

    [Fact]
    public void A_clone_whose_members_publish_their_addresses_one_by_one_never_registers()
    {
        RemoteCluster self = At("a b c");
        using ScriptedStandby site = RegisteredAs(self, () => self);
        foreach (string own in new[] { "a b c", "x b c", "x y c", "x y z" })
        {
            self = At(own);
            Assert.False(Registers(site));
            site.NowMs += 3000;
        }
    }

    [Fact]
    public void A_standby_that_has_moved_goes_on_following_and_registers_once_the_source_has_forgotten_it()
    {
        using ScriptedStandby site = RegisteredAs(At("a"), () => At("x"));
        ScriptedStandby.PutTwoKeys(site.Source);
        site.Round();
        Assert.Equal(site.Source.Store.CurrentRevision, site.Own.Store.CurrentRevision);
        AssertSays("run 'veche standby forget --standby 2' at the source", site.Driver.Problem);

        site.SourceState = Primary();
        Assert.True(Registers(site));
        Assert.Equal(At("x"), site.Last<StandbyStep.Attach>().Standby);
    }

    [Fact]
    public void An_old_primary_that_was_followed_through_a_proxy_registers_at_once()
    {
        using ScriptedStandby site = RegisteredAs(new RemoteCluster(At("proxy")) { IsAdvertised = false }, () => At("a"));
        Assert.True(Registers(site));
    }

    [Fact]
    public void A_promoted_clone_leaves_the_primary_alone_and_names_both_ways_out()
    {
        using ScriptedStandby site = RegisteredAs(At("a"), () => At("x"), Primary(Forced(9, 3)).Knowing(Remote(1)));
        Assert.False(Registers(site));
        Assert.Matches("forget --standby 1' here.*follow --source x' there", site.Driver.Problem);
    }

    private static RemoteCluster At(string endpoints) => new() { ClusterId = OwnId, IsAdvertised = true, Endpoints = { endpoints.Split(' ') } };

    private static ScriptedStandby RegisteredAs(RemoteCluster registered, Func<RemoteCluster> self, StandbyState? state = null) =>
        new(state, options: usual => usual with { Self = self }) { SourceState = Primary().Knowing(registered) };

    private static bool Registers(ScriptedStandby site) => site.Round().Contains(nameof(StandbyStep.Attach), StringComparison.Ordinal);
}
