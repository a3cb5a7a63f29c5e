using Veche.Checking.Revisions;
using Veche.Checking.Sessions;
using Veche.Checking.Watching;
using static Veche.Checking.Tests.Rules.RevisionTests;

namespace Veche.Checking.Tests.Rules;

/// <summary>A report has each broken rule once, under its own name, up to a limit.</summary>
public sealed class ViolationListTests
{
    private static readonly TrueLog Log = new([new(2, "a", "1"), new(3, "b", null), new(4, "a", "2"), new(5, "c", "1"), new(6, "a", "3")]);
    private static readonly WatchedEvent First = new(2, "a", "1", true);

    [Fact]
    public void Every_acknowledged_write_is_compared() => AssertReport(
        AcknowledgedWrites.Check([new(2, "a", "1"), new(3, "b", null), new(4, "c", "2")], [new(2, "a", "1"), new(4, "c", null)]),
        "lost-write: deletion of b was acknowledged at revision 3 and is gone",
        "altered-write: c = 2 was acknowledged at revision 4, where a deletion is");

    [Fact]
    public void A_session_is_judged_by_its_highest_revisions() => AssertReport(
        SessionChecker.Check([new(1, true, 5), new(1, false, 7), new(1, true, 2), new(1, false, 3), new(1, false, 6)]),
        "monotonic-writes: session 1 writes revision 2 after it had written revision 5",
        "writes-follow-reads: session 1 writes revision 2 after it had read revision 7",
        "read-your-writes: session 1 reads revision 3 after it had written revision 5",
        "monotonic-reads: session 1 reads revision 3 after it had read revision 7",
        "monotonic-reads: session 1 reads revision 6 after it had read revision 7");

    [Theory]
    [InlineData(4, Verdict.Unknown)]
    [InlineData(2, Verdict.Invalid)]
    internal void A_missing_revision_is_unknown_unless_a_rule_is_broken(long revision, Verdict verdict) =>
        Assert.Equal(verdict, Revisions(Put(1, 2, 3, "a"), Put(3, 4, revision, "b"), Put(5, 6, 9, "c"), Put(1, RevisionOperation.NotReturned, 0, "d")).Verdict);

    [Fact]
    public void A_stale_read_names_the_first_operation_that_saw_the_newer_revision() => AssertReport(
        Revisions(Put(1, 2, 2, "a"), AsRead(Put(3, 4, 2, "a")), AsRead(Put(5, 6, 1, ""))),
        "stale-read: process 0's Read  at revision 1 [5, 6] was invoked after revision 2 had been seen by process 0's Write a at revision 2 [1, 2]");

    [Fact]
    public void A_report_ends_after_100_violations()
    {
        Assert.Equal(100, Revisions([.. Enumerable.Range(0, 150).Select(static i => Put(i, i, 2, "a"))]).Violations.Count);
        Assert.Equal(100, Watch(0, [.. Enumerable.Repeat(First, 150)]).Violations.Count);
    }

    [Fact]
    public void An_invented_event_is_reported() =>
        AssertReport(Watch(0, First, First with { Key = "b" }), "Reliable: watch w: a put of b at revision 2 never happened");

    [Fact]
    public void After_the_first_delivery_each_missing_event_of_the_range_breaks_reliability() => AssertReport(
        Watch(6, First, new(3, "b", null, false)),
        "Reliable: watch w: a at revision 4 was not delivered",
        "Reliable: watch w: a at revision 6 was not delivered");

    private static Timed AsRead(Timed put) => put with { Operation = put.Operation with { Kind = RevisionOperationKind.Read } };

    private static CheckReport Revisions(params Timed[] timed) => RevisionChecker.Check([.. timed.Select(static one => one.Operation)], new OneKey(timed));

    private static CheckReport Watch(long through, params WatchedEvent[] events) => WatchChecker.Check(
        new WatchRecord { Name = "w", Key = "a", RangeEnd = "c", StartRevision = 2, ExpectedThrough = through, Responses = [new(6, events)] }, Log);

    private static void AssertReport(CheckReport report, params string[] violations) =>
        Assert.Equal(violations, report.Violations.Select(static violation => violation.ToString()));
}
