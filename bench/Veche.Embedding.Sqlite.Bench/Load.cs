using System.Diagnostics;
using Veche.Hosting;

namespace Veche.Embedding.Sqlite.Bench;

/// <summary>Callers in the member's process, each of which transfers again as soon as it has its answer.</summary>
internal static class Load
{
    private const int Accounts = 1000;

    /// <summary>Returns the answers a second. The failing transfers overdraw, and so violate a constraint.</summary>
    public static async Task<double> RunAsync(IReplica<Bank> replica, int callers, double seconds, int failingPercent)
    {
        var clock = Stopwatch.StartNew();
        long count = 0;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                bool overdraws = Interlocked.Increment(ref count) * failingPercent % 100 < failingPercent;
                var transfer = new Transfer(1 + Random.Shared.Next(Accounts), 0, overdraws ? int.MaxValue : 1);
                if (await FailsAsync(replica, transfer with { To = 1 + (transfer.From % Accounts) }) != overdraws)
                {
                    throw new InvalidOperationException($"A transfer of {transfer.Amount} has the wrong outcome.");
                }
            }
        }));
        return count / clock.Elapsed.TotalSeconds;
    }

    private static async ValueTask<bool> FailsAsync(IReplica<Bank> replica, Transfer transfer)
    {
        try
        {
            await replica.ProposeAsync(transfer);
            return false;
        }
        catch (CommandFailedException)
        {
            return true;
        }
    }
}
