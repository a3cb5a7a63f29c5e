using Veche.Api;
using Veche.Server.Services;

namespace Veche.Server.Tests;

public sealed class ReturningClientsTests
{
    private const long Ms = 1_000_000;

    private readonly ReturningClients _clients = new();

    [Theory]
    [InlineData(25)]
    [InlineData(300)]
    public void A_connection_whose_call_keeps_coming_back_is_served_for_a_while(int everyMs)
    {
        int sentAway = Enumerable.Range(0, 100).TakeWhile(attempt => !Calls("a", "k", deadlineMs: 5050 + (attempt % 3), attempt * everyMs)).Count();
        Assert.Equal(7, sentAway);
        Assert.True(Calls("a", "other", 9000, 4000));
        Assert.False(Calls("b", "other", 9000, 4000));
        Assert.False(Calls("a", "other", 45_000, 40_000));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(25)]
    public void Equal_calls_in_a_loop_are_not_taken_for_one(int everyMs) =>
        Assert.DoesNotContain(true, Enumerable.Range(0, 2000).Select(call => Calls("a", "k", (call * everyMs) + 5000, call * everyMs)));

    private bool Calls(string connection, string key, int deadlineMs, int nowMs) =>
        _clients.KeepsReturning(connection, new RangeRequest { Key = B(key) }, DateTime.UnixEpoch.AddMilliseconds(deadlineMs), nowMs * Ms);
}
