using Microsoft.Extensions.Time.Testing;
using Veche.Raft;

namespace Veche.Hosting.Tests;

public sealed class StatusTests
{
    [Fact]
    public async Task An_answered_command_is_in_the_status_and_the_log_while_the_loop_is_busy()
    {
        using var clock = new HoldingClock();
        await using var cluster = new HostCluster(1) { Configure = options => options with { TimeProvider = clock } };
        var adder = new Adder();
        ReplicaHost host = cluster.Start(1, adder);
        await cluster.ElectAsync();
        long before = host.Status.AppliedIndex;
        adder.Applying = _ => clock.HoldLoopOf(host);
        try
        {
            await host.ProposeAsync(Adder.Add(1));
            Assert.Equal((before + 1, before + 1), (host.Status.AppliedIndex, host.Status.CommitIndex));
            Assert.Equal(1, host.ReadLog(before + 1, 1, new List<Entry>()));
        }
        finally
        {
            clock.Release();
        }
    }

    /// <summary>A turn of the loop begins by reading the clock.</summary>
    private sealed class HoldingClock : FakeTimeProvider, IDisposable
    {
        private readonly ManualResetEventSlim _held = new();
        private readonly ManualResetEventSlim _released = new();
        private Thread? _holder;

        public void HoldLoopOf(ReplicaHost host)
        {
            _holder = new Thread(() =>
            {
                // The turn is this thread's only when no other thread runs the loop.
                while (!_held.IsSet)
                {
                    host.TakeTurnAsync().Wait();
                }
            });
            _holder.Start();
            _held.Wait();
        }

        public void Release()
        {
            _released.Set();
            _holder?.Join();
        }

        public override long GetTimestamp()
        {
            if (Thread.CurrentThread == _holder)
            {
                _held.Set();
                _released.Wait();
            }

            return base.GetTimestamp();
        }

        public void Dispose()
        {
            _held.Dispose();
            _released.Dispose();
        }
    }
}
