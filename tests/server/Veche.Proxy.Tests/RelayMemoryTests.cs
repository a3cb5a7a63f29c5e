using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Veche.Proxy.Calls;

namespace Veche.Proxy.Tests;

public sealed class RelayMemoryTests
{
    private const int AllBytes = 1_000_000;

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Only_a_large_call_that_has_had_no_effect_is_refused_and_only_while_the_memory_is_used_up()
    {
        var memory = new RelayMemory(AllBytes, _time);
        await using RelayMemory.Claim later = memory.Begin(() => Assert.Fail("reset"));
        await using (RelayMemory.Claim holder = memory.Begin(() => Assert.Fail("reset")))
        {
            holder.Hold(AllBytes);
            later.Hold(RelayMemory.SmallBytes);
            Assert.Equal("etcdserver: too many requests", Assert.Throws<RpcException>(() => later.Hold(RelayMemory.SmallBytes + 1)).Status.Detail);
            holder.MayRefuse = false;
            holder.Hold(2 * AllBytes);
        }

        later.Hold(3 * AllBytes);
    }

    [Fact]
    public async Task The_whole_response_to_a_write_waits_for_memory_and_a_stalled_client_gives_it_up()
    {
        var memory = new RelayMemory(AllBytes, _time);
        bool wasReset = false;
        await using RelayMemory.Claim first = memory.Begin(() => wasReset = true);
        await using RelayMemory.Claim second = memory.Begin(() => Assert.Fail("reset"));
        (first.MayRefuse, second.MayRefuse) = (false, false);
        await first.HoldWholeAsync(3 * AllBytes, CancellationToken.None);
        await second.HoldWholeAsync(RelayMemory.SmallBytes, CancellationToken.None);
        _ = first.AwaitClientAsync(new ValueTask<int>(new TaskCompletionSource<int>().Task)).AsTask();
        _time.Advance(2 * RelayMemory.MaxStall);
        Assert.False(wasReset);

        Task waiting = second.HoldWholeAsync(AllBytes / 2, CancellationToken.None).AsTask();
        _time.Advance(RelayMemory.MaxStall);
        Assert.Equal((false, true), (waiting.IsCompleted, wasReset));
        first.EndMessage();
        await waiting;
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public async Task A_call_is_reset_only_when_its_client_stalls_while_others_are_refused(bool stalls, bool refusesOthers, bool isReset)
    {
        var memory = new RelayMemory(AllBytes, _time);
        bool wasReset = false;
        await using RelayMemory.Claim holder = memory.Begin(() => wasReset = true);
        holder.Hold(AllBytes);
        _ = holder.AwaitClientAsync(new ValueTask<int>(stalls ? new TaskCompletionSource<int>().Task : Task.FromResult(0))).AsTask();
        _time.Advance(RelayMemory.MaxStall);
        if (refusesOthers)
        {
            Assert.Throws<RpcException>(() => memory.Begin(() => Assert.Fail("reset")).Hold(AllBytes));
        }

        _time.Advance(RelayMemory.MaxStall);
        Assert.Equal(isReset, wasReset);
    }
}
