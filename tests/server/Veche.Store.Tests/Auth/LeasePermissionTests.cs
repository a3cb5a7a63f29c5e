using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Tests.Cost;
using static Veche.Store.Tests.Auth.AuthCommands;

namespace Veche.Store.Tests.Auth;

/// <summary>A lease is searched only where a user has no permission. The verdict is that of checking every key.</summary>
public sealed class LeasePermissionTests
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(2, -1)]
    [InlineData(40, long.MaxValue)]
    public void A_lease_is_refused_exactly_when_one_of_its_keys_is(int permissions, long lease)
    {
        var random = new Random(permissions);
        int refused = 0;
        for (int round = 0; round < 100; round++)
        {
            using StoreHarness store = Enabled();
            for (int i = 0; i < permissions; i++)
            {
                store.Auth(Grant("writer", (Permission.Types.Type)random.Next(3), RangeModel.Key(random), i == 0 ? RangeModel.End(random) : ""), "root");
            }

            store.As("root", new Command { LeaseGrant = new LeaseGrantRequest { ID = lease, TTL = 10 } });
            Command[] puts = [.. Enumerable.Range(0, 3).Select(_ => new Command(StoreHarness.PutOf(RangeModel.Key(random), "v", lease)) { Caller = store.By("root") })];
            store.DoAll(puts[..2]);
            Caller alice = store.By("alice");
            StoreError? expected = puts.Select(put => store.Store.Auth.CheckWrite(alice, put.Put.Key, B(""))).OfType<StoreError>().FirstOrDefault();
            bool mayRead = puts.All(put => store.Store.Auth.CheckRead(alice, put.Put.Key, B("")) is null);

            // One key is attached in the same batch.
            Assert.Equal(expected, store.DoAll([puts[2], new Command(StoreHarness.PutOf("k", "v", lease)) { Caller = alice }])[1].Error());
            Assert.Equal(expected, store.Store.CheckKeep(alice, lease));
            Assert.Equal(mayRead, store.Store.CheckLeaseVisible(alice, lease) is null);
            Assert.Equal(Veche.Store.Auth.AuthErrors.OldRevision, store.Store.CheckKeep(new Caller(alice) { Revision = 1 }, lease));
            refused += expected is null ? 0 : 1;
        }

        Assert.InRange(refused, 5, 95);
    }
}
