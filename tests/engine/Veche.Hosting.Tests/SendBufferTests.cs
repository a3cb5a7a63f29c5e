using Veche.Hosting.Peers;

namespace Veche.Hosting.Tests;

/// <summary>A buffer is not made anew for each burst, and not kept when they have ended.</summary>
public sealed class SendBufferTests
{
    private const int Burst = 3 << 20;

    [Fact]
    public void Bursts_with_heartbeats_between_them_allocate_once()
    {
        var buffer = new SendBuffer();
        Send(buffer, Burst);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 100; i++)
        {
            Send(buffer, 30);
            Send(buffer, Burst);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Burst / 2);
    }

    [Theory]
    [InlineData(Burst, 100)]
    [InlineData(20 << 20, 0)]
    public void The_memory_is_given_back_when_only_heartbeats_follow_or_a_peer_was_stuck(int bytes, int heartbeats)
    {
        var buffer = new SendBuffer();
        Send(buffer, bytes);
        for (int i = 0; i < heartbeats; i++)
        {
            Send(buffer, 30);
        }

        Assert.InRange(buffer.GetSpan().Length, 1, 64 << 10);
    }

    private static void Send(SendBuffer buffer, int bytes)
    {
        buffer.GetSpan(bytes);
        buffer.Advance(bytes);
        buffer.Clear();
    }
}
