using Veche.Server.Upkeep;
using Veche.Store;

namespace Veche.Server.Tests.Upkeep;

public sealed class ReclaimWaitersTests
{
    [Fact]
    public async Task Exactly_the_physical_compactions_up_to_the_reclaimed_revision_return()
    {
        using var store = KeyValueStore.Open(new StoreOptions());
        using var gone = new CancellationTokenSource();
        var waiters = new ReclaimWaiters(store);
        ILookup<bool, Task> waits = new Random(1).GetItems([2, 3, 4, 5], 20).ToLookup(at => at <= 3, at => waiters.WaitAsync(at, gone.Token));

        waiters.Reached(3);
        await Task.WhenAll(waits[true]);
        await gone.CancelAsync();

        await Assert.AllAsync(waits[false], static wait => Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait));
    }
}
