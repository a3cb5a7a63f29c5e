using Veche.Api.Members;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class SpaceUsageTests
{
    [Fact]
    public void The_list_has_20_groups_by_default_and_1000_at_most()
    {
        WriterHarness store = With(string.Join(' ', Enumerable.Range(0, 1001)));
        int[] limits = [-1, 0, 1, 21, 5000];
        Assert.Equal([20, 20, 1, 21, 1000], limits.Select(limit => Measure(store, new() { Limit = limit }).Largest.Count));
        Assert.Throws<OperationCanceledException>(() => SpaceUsage.Measure(store.Engine.OpenView(), new(), new CancellationToken(canceled: true)));
    }

    [Theory]
    [InlineData(0, "a/:2 b:0 :0")]
    [InlineData(2, "a/x/:2 b:0 :0")]
    [InlineData(int.MaxValue, "b:0 a/x/1:1 a/x/2:1 :0")]
    public void Deleted_keys_and_the_mark_of_skipped_revisions_take_space_but_are_no_keys(int depth, string expected)
    {
        WriterHarness store = With("a/x/2 a/x/1 b -b");
        store.Writer.Bump(5);
        UsageReply usage = Measure(store.Commit(), new() { Depth = depth });
        Assert.Equal(expected, string.Join(' ', usage.Largest.Select(static group => $"{group.Prefix.ToStringUtf8()}:{group.Keys}")));
        Assert.Equal(store.Meta.HistoryBytes, usage.Total.CurrentBytes + usage.Total.HistoryBytes);

        store.DropIndexedLengths();
        Assert.Equal(usage, Measure(store, new() { Depth = depth }));
    }

    private static UsageReply Measure(WriterHarness store, UsageRequest request) =>
        SpaceUsage.Measure(store.Engine.OpenView(), request, CancellationToken.None);
}
