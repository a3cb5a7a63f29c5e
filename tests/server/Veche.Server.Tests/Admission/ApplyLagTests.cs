using System.Text;
using Google.Protobuf;
using Veche.Api;
using Veche.Hosting;
using Veche.Server.Admission;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Admission;

public sealed class ApplyLagTests
{
    private readonly ApplyLag _lag = new(1000);

    [Fact]
    public void An_entry_may_wait_until_the_bound()
    {
        Assert.False(_lag.IsOverBound(commitIndex: 9000, appliedIndex: 0, nowMs: 5000));
        Assert.False(_lag.IsOverBound(commitIndex: 20_000, appliedIndex: 8000, nowMs: 5999));
        Assert.True(_lag.IsOverBound(commitIndex: 20_000, appliedIndex: 8999, nowMs: 6000));
    }

    [Fact]
    public void A_later_pause_is_timed_from_its_own_start()
    {
        Assert.False(_lag.IsOverBound(commitIndex: 9000, appliedIndex: 0, nowMs: 5000));
        Assert.False(_lag.IsOverBound(commitIndex: 20_000, appliedIndex: 9000, nowMs: 60_000));
        Assert.True(_lag.IsOverBound(commitIndex: 20_000, appliedIndex: 9000, nowMs: 61_000));
    }

    [Fact]
    public async Task A_member_that_has_just_fallen_behind_accepts_writes()
    {
        using var member = new LaggingMember { Unapplied = 50_000 };
        Assert.Equal(2, (await PutAsync(member)).Header.Revision);
    }

    [Fact]
    public async Task A_member_that_stays_behind_refuses_writes_once_the_bound_has_passed()
    {
        using var member = new LaggingMember(static options => options with { WriteDelayBoundMs = 1 }) { Unapplied = 1_000_000 };
        await UntilAsync(async () => await Record.ExceptionAsync(() => PutAsync(member)) is not null);
        await AssertCountAsync(member, 2);
    }

    [Fact]
    public async Task A_refusal_for_unapplied_entries_is_counted()
    {
        using var member = new LaggingMember(static options => options with { WriteDelayBoundMs = 0 }) { Unapplied = 5001 };
        await AssertCountAsync(member, 1);
    }

    [Theory]
    [InlineData(RefusalReason.TooBusy, 1)]
    [InlineData(RefusalReason.NoSpace, 0)]
    public async Task A_refusal_of_the_replica_is_counted_if_it_is_for_load(RefusalReason reason, int count)
    {
        using var member = new LaggingMember { Held = new() };
        member.Held.SetException(new RefusedException(reason, "refused"));
        await AssertCountAsync(member, count);
    }

    private static async Task AssertCountAsync(LaggingMember member, int count)
    {
        await LaggingMember.RefusedAsync(() => PutAsync(member));
        var metrics = new StringBuilder();
        AdmissionMetrics.Append(metrics, member.Admission);
        Assert.Contains($"veche_writes_shed_total{{reason=\"backlog\"}} {count}\n", metrics.ToString(), StringComparison.Ordinal);
    }

    private static Task<PutResponse> PutAsync(LaggingMember member) =>
        member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("k") }, member.Keys.Put);
}
