using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Standby;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Standby;

/// <summary>Compactions while several standbys fetch.</summary>
public sealed class HistoryHoldTests : IDisposable
{
    private readonly ScriptedCluster _cluster = new();
    private readonly LaggingMember _member;
    private readonly HistoryHold _hold;

    public HistoryHoldTests()
    {
        (_member, _hold) = (_cluster.Member, _cluster.Member.Hold);
        for (int i = 0; i < 9; i++)
        {
            _member.Do(new() { Put = new PutRequest { Key = B("a") } });
        }

        _member.Do(new() { Compact = new CompactionRequest { Revision = 10 } });
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void History_is_kept_for_the_slowest_standby_until_it_falls_silent()
    {
        _hold.Fetches("slow", after: 3);
        Pass(seconds: 2);
        _hold.Fetches("fast", after: 10);
        Assert.Equal(3, _member.Store.KeepsHistoryAfter);
        Pass(seconds: 2);
        Assert.Equal(10, _member.Store.KeepsHistoryAfter);
    }

    [Fact]
    public void A_standby_that_fetches_and_never_advances_holds_history_for_a_minute()
    {
        for (int second = 0; second <= 60; second++)
        {
            _hold.Fetches("stuck", after: 3);
            Assert.Equal(3, _member.Store.KeepsHistoryAfter);
            Pass(seconds: 1);
        }

        Assert.Equal(long.MaxValue, _member.Store.KeepsHistoryAfter);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task History_is_kept_for_a_minute_while_a_standby_compares_hashes(bool hashesKeys)
    {
        var call = new LaggingMember.CallContext("test", []);
        await _cluster.NewService().Fetch(new FetchRequest { After = 10, WantsKeysHash = hashesKeys }, call);
        if (!hashesKeys)
        {
            await _member.Maintenance.HashKV(new HashKVRequest(), call);
        }

        Pass(seconds: 60);
        Assert.Equal(10, _member.Store.KeepsHistoryAfter);
        Pass(seconds: 1);
        Assert.Equal(long.MaxValue, _member.Store.KeepsHistoryAfter);
    }

    [Fact]
    public void The_next_fetch_ends_the_wait_for_a_hash_and_the_hash_of_another_caller_begins_none()
    {
        _hold.Fetches("standby", after: 3);
        _hold.Hashes("standby");
        _hold.Fetches("standby", after: 3);
        _hold.Hashes("etcdctl");
        Pass(seconds: 4);
        Assert.Equal(long.MaxValue, _member.Store.KeepsHistoryAfter);
    }

    private void Pass(int seconds) => _member.Context.Options.Advance(TimeSpan.FromSeconds(seconds));
}
