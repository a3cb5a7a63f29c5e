using Veche.Api;
using Veche.Server.Services;

namespace Veche.Server.Tests;

public sealed class RedirectedCallsTests
{
    private readonly RedirectedCalls _calls = new();

    [Fact]
    public void The_first_retry_after_a_backoff_is_served()
    {
        var random = new Random(1);
        for (int call = 0; call < 5000; call++)
        {
            int deadlineMs = random.Next(3000, 60_000);
            Assert.True(Redirects($"{call}", deadlineMs, 0));
            Assert.False(Redirects($"{call}", deadlineMs + random.Next(-8, 9), random.Next(22, 1000)));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(25)]
    public void Equal_calls_in_a_loop_are_not_taken_for_retries(int everyMs) =>
        Assert.All(Enumerable.Range(0, 2000), call => Assert.True(Redirects("k", (call * everyMs) + 5000, call * everyMs)));

    [Theory]
    [InlineData(50)]
    [InlineData(300)]
    [InlineData(900)]
    public void A_call_behind_a_slow_proxy_is_served_within_a_few_attempts(int maxDelayMs)
    {
        var random = new Random(1);
        for (int call = 0; call < 1000; call++)
        {
            // A proxy passes the timeout on unchanged, so its delay shifts the deadline.
            int sentMs = 0;
            Assert.Contains(Enumerable.Range(0, 6), _ =>
            {
                int delayMs = random.Next(maxDelayMs), arrivedMs = sentMs + delayMs;
                sentMs = arrivedMs + 25;
                return !Redirects($"{call}", 10_000 + delayMs, arrivedMs);
            });
        }
    }

    [Theory]
    [InlineData(30_000)]
    [InlineData(5025)]
    public void Equal_calls_with_another_timeout_are_not_taken_for_retries(int otherMs) =>
        Assert.All(Enumerable.Range(0, 200), call => Assert.True(Redirects("k", (call * 100) + (call % 2 == 0 ? otherMs : 5000), call * 100)));

    [Fact]
    public void A_call_with_a_short_deadline_is_served() => Assert.False(Redirects("k", 999, 0));

    [Fact]
    public void A_call_that_cannot_be_remembered_is_served() =>
        Assert.Equal(16 << 10, Enumerable.Range(0, 20_000).Count(call => Redirects("k", 5000 + (call * 100), 0)));

    private bool Redirects(string key, int deadlineMs, int nowMs) =>
        _calls.TryRedirect(new RangeRequest { Key = B(key) }, DateTime.UnixEpoch.AddMilliseconds(deadlineMs), DateTime.UnixEpoch.AddMilliseconds(nowMs));
}
