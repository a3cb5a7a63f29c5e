using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Leases;
using Veche.Store.Tests.Standby;

namespace Veche.Store.Tests.Leases;

public sealed class LeaseAgesTests
{
    /// <summary>The lease is read at revision 20. The second read is of an empty engine, so only a remembered answer finds a key.</summary>
    [Theory]
    [InlineData(8, 20, 30, true)]
    [InlineData(7, 20, 30, false)]
    [InlineData(8, 21, 30, false)]
    [InlineData(8, 20, 19, false)]
    public void The_newest_key_of_a_large_lease_is_remembered_for_states_with_the_same_keys(int keys, long changedAt, long askedAt, bool isRemembered)
    {
        var home = new StandbyHome();
        using StoreHarness store = home.Open();
        using var empty = new MemoryEngine();
        ScriptedStandby.GrantLeases(store, 1);
        store.DoAll([.. Enumerable.Range(0, keys).Select(static i => StoreHarness.PutOf($"key {9 - i}", "1", lease: 1))]);
        var ages = new LeaseAges();
        long? Newest(IKeyValueEngine engine, long revision)
        {
            using var state = new OpenState(engine.OpenView(), revision, 0, AuthView.Empty, null!);
            return ages.NewestKey(state, 1);
        }

        ages.Change(1, changedAt);
        Assert.Equal(keys + 1L, Newest(home.Engine, 20));
        Assert.Equal(isRemembered ? keys + 1L : (long?)null, Newest(empty, askedAt));
    }
}
