using Veche.Checking.Revisions;
using Veche.Checking.Sessions;

namespace Veche.Checking.Tests.Rules;

public sealed class PromiseTests
{
    [Fact]
    public void Sessions_that_never_go_back_are_valid() => Assert.Equal(
        Verdict.Valid,
        SessionChecker.Check([new(1, true, 2), new(2, false, 1), new(1, false, 2), new(2, false, 1), new(1, true, 3), new(2, false, 3)]).Verdict);

    [Theory]
    [InlineData("read-your-writes", true, 5, false, 4)]
    [InlineData("monotonic-reads", false, 5, false, 4)]
    [InlineData("monotonic-writes", true, 5, true, 5)]
    [InlineData("monotonic-writes", true, 5, true, 4)]
    [InlineData("writes-follow-reads", false, 5, true, 5)]
    public void A_session_that_goes_back(string rule, bool isFirstWrite, long first, bool isSecondWrite, long second)
    {
        CheckReport report = SessionChecker.Check([new(7, isFirstWrite, first), new(8, false, 1), new(7, isSecondWrite, second)]);
        Assert.Equal([rule], report.Violations.Select(static violation => violation.Rule));
        Assert.Equal(Verdict.Invalid, report.Verdict);
    }

    [Fact]
    public void Acknowledged_writes_are_kept()
    {
        StoredChange[] stored = [new(2, "a", "1"), new(3, "b", "2"), new(3, "c", null), new(4, "a", "3")];
        Assert.Equal(Verdict.Valid, AcknowledgedWrites.Check([new(2, "a", "1"), new(3, "c", null)], stored).Verdict);
        Assert.Equal(["lost-write"], Rules(AcknowledgedWrites.Check([new(5, "a", "9")], stored)));
        Assert.Equal(["lost-write"], Rules(AcknowledgedWrites.Check([new(3, "a", "1")], stored)));
        Assert.Equal(["altered-write"], Rules(AcknowledgedWrites.Check([new(4, "a", "1")], stored)));
        Assert.Equal(["altered-write"], Rules(AcknowledgedWrites.Check([new(4, "a", null)], stored)));
    }

    private static IEnumerable<string> Rules(CheckReport report) => report.Violations.Select(static violation => violation.Rule);
}
