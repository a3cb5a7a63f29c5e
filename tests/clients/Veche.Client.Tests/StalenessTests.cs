using Veche.Api;

namespace Veche.Client.Tests;

/// <summary>Watches, leases and locks at a member that lags, answers late, or breaks off at the worst moment.</summary>
public sealed class StalenessTests
{
    [Theory]
    [InlineData(3, 0, 3)]
    [InlineData(0, 0, 9)]
    [InlineData(3, 9, 10)]
    public async Task A_watch_that_breaks_before_its_first_change_resumes_where_it_was_also_at_a_member_that_lags(long from, long progress, long resumes)
    {
        await using FakeMember member = await FakeMember.StartAsync();
        static WatchResponse At(long revision, bool created) => new() { Header = new ResponseHeader { Revision = revision }, Created = created };
        member.Watches.Script = (start, streams) => streams == 0
            ? [At(8, created: true), .. progress > 0 ? [At(progress, created: false)] : (WatchResponse[])[]]
            : [At(2, created: true), new WatchResponse { Events = { new Event { Kv = new KeyValue { ModRevision = start } } } }];
        using var client = new VecheClient(OptionsOf(member));
        await using IAsyncEnumerator<WatchBatch> watch = client.WatchAsync("k", new WatchOptions { FromRevision = from }).GetAsyncEnumerator();

        Assert.True(await watch.MoveNextAsync());
        Assert.Equal(resumes, watch.Current.Revision);
        Assert.Equal(["linearizable"], member.Calls.Select(static call => call["veche-read-concern"]).Distinct());
    }

    [Theory]
    [InlineData("grant")]
    [InlineData("keep-alive")]
    public async Task A_lease_counts_from_the_request_so_a_late_answer_does_not_prolong_it(string late)
    {
        await using FakeMember member = await FakeMember.StartAsync();
        var clock = new ManualClock();
        member.Leases.Answering = call => clock.Advance(call == late ? FakeLeases.TimeToLiveSeconds : 0);
        using var client = new VecheClient(OptionsOf(member) with { TimeProvider = clock });

        await using VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromSeconds(FakeLeases.TimeToLiveSeconds));
        await Task.Delay(Never, lease.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.True(lease.IsLost);
    }

    [Fact]
    public async Task A_lock_is_decided_by_linearizable_reads_whatever_the_default_and_not_taken_when_its_key_is_gone()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        using var client = new VecheClient(OptionsOf(member) with { Defaults = new CallSettings { ReadConcern = ReadConcern.Stale } });
        await using var lease = new VecheLease(1, Never);

        await Assert.ThrowsAsync<LeaseLostException>(() => client.LockAsync("lock", lease));
        Assert.Equal("linearizable", member.Calls[1]["veche-read-concern"]);
    }

    private static VecheClientOptions OptionsOf(FakeMember member) => new() { Endpoints = [member.Address], Timeout = Never, AttemptTimeout = Never };

    /// <summary>Stands still unless it is advanced. Timers run as usual.</summary>
    private sealed class ManualClock : TimeProvider
    {
        private long _seconds;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Interlocked.Read(ref _seconds);

        public void Advance(int seconds) => Interlocked.Add(ref _seconds, seconds);
    }
}
