using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Store.Tests.Engine;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>A batch that fails half way, wherever that is: nothing of it is shown, and nothing that is done later takes half of it along.</summary>
public sealed class HalfDoneTests
{
    [Fact]
    public void Of_a_batch_that_fails_half_way_nothing_is_shown_and_nothing_is_done_after_it()
    {
        string whole = Everything(Filled(out _));
        bool failed = true;
        int operations = 0;
        for (; failed; operations++)
        {
            using StoreHarness store = Filled(out FailingEngine engine);
            long applied = store.Store.AppliedIndex;
            engine.OperationsUntilFailure = operations;
            failed = Fails(() => store.DoAll(Batch()));
            engine.OperationsUntilFailure = -1;
            if (!failed)
            {
                Assert.NotEqual(whole, Everything(store));
                continue;
            }

            Assert.True(Fails(() => store.Put("later", "1")), $"something was done after a batch that failed at operation {operations}");
            Assert.True(Fails(store.Store.Tidy), $"something was cleared away after a batch that failed at operation {operations}");
            Assert.Equal((applied, whole), (store.Store.AppliedIndex, Everything(store)));
        }

        Assert.InRange(operations, 10, 1000);
    }

    [Fact]
    public void Of_clearing_away_that_fails_half_way_nothing_is_committed_later()
    {
        string whole = Everything(Filled(out _));
        bool failed = true;
        int operations = 0;
        for (; failed; operations++)
        {
            using StoreHarness store = Filled(out FailingEngine engine);
            engine.OperationsUntilFailure = operations;
            failed = Fails(store.Store.Tidy);
            engine.OperationsUntilFailure = -1;
            if (failed)
            {
                Assert.True(Fails(() => store.Put("later", "1")), $"something was done after clearing away failed at operation {operations}");
                Assert.Equal(whole, Everything(store));
            }
        }

        Assert.InRange(operations, 5, 1000);
    }

    [Fact]
    public void A_state_that_takes_its_place_goes_on()
    {
        using StoreHarness source = Filled(out _);
        using StoreHarness store = Filled(out FailingEngine engine);
        engine.OperationsUntilFailure = 3;
        Assert.True(Fails(() => store.DoAll(Batch())));
        using var image = new MemoryStream();
        using (IStateImage captured = source.Store.Capture())
        {
            captured.WriteTo(image);
        }

        image.Position = 0;
        store.Store.Restore(image, source.Store.Applied);
        var other = new StoreHarness(store.Store);
        other.DoAll(Batch());
        source.DoAll(Batch());
        Assert.Equal(Everything(source), Everything(other));
        Assert.Equal(source.Store.Leases(), other.Store.Leases());
    }

    private static List<Command> Batch() =>
    [
        PutOf("a", "new"),
        PutOf("c", "3"),
        new() { DeleteRange = new DeleteRangeRequest { Key = B("a"), RangeEnd = B("c") } },
        new() { LeaseGrant = new LeaseGrantRequest { ID = 6, TTL = 60 } },
        new() { LeaseRevoke = new LeaseRevokeRequest { ID = 5 } },
        PutOf("d", "4", lease: 6),
    ];

    private static StoreHarness Filled(out FailingEngine engine)
    {
        var home = new FailingHome();
        engine = home.Engine;
        using (var before = new StoreHarness(KeyValueStore.Open(home)))
        {
            before.Do(new Command { LeaseGrant = new LeaseGrantRequest { ID = 5, TTL = 60 } });
            before.Put("a", "1");
            before.Put("b", "1");
            before.Put("b", "2", lease: 5);
            before.Put("e", "1", lease: 5);
            before.Delete("e");
            before.Compact(5);
        }

        // Opened anew, so that what was written last is read from the engine and not from memory.
        return new StoreHarness(KeyValueStore.Open(home));
    }

    private static string Everything(StoreHarness store)
    {
        RangeResponse range = store.Range("\0", "\0");
        return $"{range} {store.Store.HashHistory(0, out long revision, out long compacted)} {revision} {compacted}";
    }

    private static bool Fails(Action action)
    {
        try
        {
            action();
            return false;
        }
        catch (StateDamagedException)
        {
            return true;
        }
    }
}
