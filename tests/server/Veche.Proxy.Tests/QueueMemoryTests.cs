using Veche.Api;
using Veche.Proxy.Watching;

namespace Veche.Proxy.Tests;

public sealed class QueueMemoryTests
{
    [Fact]
    public async Task Slow_clients_share_one_bound_and_a_prompt_one_is_served_beside_them()
    {
        var memory = new QueueMemory(1_000_000);
        ClientStream first = new(memory), second = new(memory), prompt = new(memory);
        static int Fill(ClientStream stream) => Enumerable.Range(0, 50).Count(_ => stream.TryPost(new WatchResponse(), 100_000));
        Assert.Equal((10, 0), (Fill(first), Fill(second)));
        Assert.True(prompt.TryPost(new WatchResponse(), 100) && prompt.TryPost(new WatchResponse(), 100));

        // A response that is being sent still counts.
        Assert.True(first.TryTake(out _, out _));
        Assert.Equal((0, true, false), (Fill(second), first.CrowdsOutOthers, prompt.CrowdsOutOthers));
        Assert.True(second.Signal.TryRead(out _));
        Assert.Equal((false, true), (second.MayResume(CancellationToken.None), prompt.MayResume(CancellationToken.None)));

        first.ReleaseShared();
        await second.Signal.ReadAsync(CancellationToken.None);
        Assert.True(second.MayResume(CancellationToken.None));
        Assert.Equal(10, Fill(second));
    }
}
