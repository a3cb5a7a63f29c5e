using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Standby;

namespace Veche.Store.Tests.Standby;

public sealed class PromotionChecksTests
{
    [Fact]
    public void The_probe_changes_nothing_and_is_refused_like_a_put()
    {
        using StoreHarness harness = StoreHarness.InMemory();
        Assert.Equal(1, Assert.IsType<TxnResponse>(harness.Txn(PromotionChecks.ProbeWrite())).Header.Revision);
        harness.Do(new Command { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 1 } });
        Assert.Same(StoreErrors.NoSpace, harness.Txn(PromotionChecks.ProbeWrite()));
    }

    [Fact]
    public void A_full_disk_takes_a_gateways_hold_and_an_abort_but_no_data()
    {
        using StoreHarness harness = StoreHarness.InMemory();
        StandbyCommand[] commands = [new() { SetGateway = new() }, new() { AbortTakeover = new() }, new() { Changes = new() }, new() { Load = new() }];
        Assert.Equal([true, true, false, false], commands.Select(command => harness.Store.MayUseReserve(new Command { Standby = command }.ToByteArray())));
    }

    [Fact]
    public void Each_gateway_must_poll_some_member_without_a_problem()
    {
        Gateway[] gateways = [new() { Name = "fine" }, new() { Name = "dead" }, new() { Name = "lost" }];
        var state = new StandbyState { Source = new() { Kind = RemoteCluster.Types.Kind.Etcd }, Gateways = { gateways } };
        MemberReadiness[] members =
        [
            new() { Gateways = { new GatewayPoll { Gateway = gateways[2], Problem = "no etcd" } } },
            new() { Gateways = { new GatewayPoll { Gateway = gateways[0] } } },
        ];
        Assert.Equal(["dead", "lost"], PromotionChecks.OfGateways(state, members).Select(static problem => problem.Split(' ')[1]));
    }

    [Fact]
    public void Leases_users_and_roles_that_differ_are_named()
    {
        var own = new SourceReport
        {
            Leases = { new SourceLease { Id = 1, TtlSeconds = 5 }, new SourceLease { Id = 2, TtlSeconds = 5 } },
            Users = new() { Users = { new User { Name = ByteString.CopyFromUtf8("u") } }, Roles = { new Api.Role { Name = ByteString.CopyFromUtf8("r") } } },
        };
        SourceReport source = own.Clone();
        Assert.Empty(PromotionChecks.Differences(own, source));

        (source.Leases[1].TtlSeconds, source.Users.Users[0].Password, source.Users.IsEnabled) = (6, ByteString.CopyFrom(1), true);
        source.Users.Roles.Clear();
        Assert.Equal(["lease 2", "user u", "role r", "whether authentication is on"], PromotionChecks.Differences(own, source));

        own.State = new StandbyState { Source = new() { Kind = RemoteCluster.Types.Kind.Etcd } };
        Assert.DoesNotContain("user u", PromotionChecks.Differences(own, source));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_leases_with_keys_from_a_lenient_etcd_accept_any_keep_alive(bool wasLenient)
    {
        List<Site> sites = [];
        using Site etcd = new(sites), veche = new(sites);
        long[] leases = [1, 2, 3];
        etcd.Harness.DoAll([.. leases.Select(static id => new Command { LeaseGrant = new() { ID = id, TTL = 10 } })]);
        etcd.Harness.Put("old", "1", lease: 1);
        etcd.Harness.Put("also old", "1", lease: 2);
        Assert.Null(veche.Follow(etcd));
        veche.Run();
        Assert.Null(veche.BeginTakeover() ?? veche.Do(new() { Promote = new() { EpochId = 9, Revision = 3, AcceptsAnyKeepAlive = wasLenient } }));
        veche.Harness.Put("new", "1", lease: 2);
        AuthCommand[] users =
        [
            new() { UserAdd = new() { Name = "root", Options = new() { NoPassword = true } } },
            new() { UserGrantRole = new() { User = "root", Role = "root" } },
            new() { Enable = new() },
        ];
        veche.Harness.DoAll([.. users.Select(static auth => new Command { Auth = auth })]);
        Assert.Equal([wasLenient, false, false], leases.Select(veche.Store.AcceptsAnyKeepAlive));
    }
}
