using Veche.Api;
using Veche.Server.Services;

namespace Veche.Server.Tests;

public sealed class RedirectedCallsTests
{
    private readonly RedirectedCalls _calls = new();

    [Fact]
    public void The_first_retry_after_a_backoff_is_served_however_long_a_proxy_holds_each_attempt()
    {
        var random = new Random(1);
        for (int call = 0; call < 5000; call++)
        {
            // A proxy passes the timeout on unchanged, so its delay moves the deadline.
            (int deadlineMs, int firstDelayMs, int secondDelayMs) = (random.Next(4000, 60_000), random.Next(1000), random.Next(1000));
            Assert.True(Redirects($"{call}", deadlineMs + firstDelayMs, firstDelayMs));
            Assert.False(Redirects($"{call}", deadlineMs + secondDelayMs, firstDelayMs + random.Next(22, 1000) + secondDelayMs));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(25)]
    public void Equal_calls_in_a_loop_are_not_taken_for_retries(int everyMs) =>
        Assert.All(Enumerable.Range(0, 2000), call => Assert.True(Redirects("k", (call * everyMs) + 5000, call * everyMs)));

    [Fact]
    public void A_call_with_a_short_deadline_is_served() => Assert.False(Redirects("k", 999, 0));

    [Fact]
    public void A_call_that_cannot_be_remembered_is_served() =>
        Assert.Equal(16 << 10, Enumerable.Range(0, 20_000).Count(call => Redirects($"{call}", 5000, 0)));

    private bool Redirects(string key, int deadlineMs, int nowMs) =>
        _calls.TryRedirect(new RangeRequest { Key = B(key) }, DateTime.UnixEpoch.AddMilliseconds(deadlineMs), DateTime.UnixEpoch.AddMilliseconds(nowMs));
}
