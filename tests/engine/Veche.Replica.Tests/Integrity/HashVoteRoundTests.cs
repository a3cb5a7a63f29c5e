using Veche.Replica.Integrity;

namespace Veche.Replica.Tests.Integrity;

/// <summary>Member 1 of three counts the reports of checks.</summary>
public sealed class HashVoteRoundTests
{
    private readonly HashVote<int> _vote = new(self: 1, state: 0, first: 0);

    [Fact]
    public void A_member_differs_only_in_what_can_be_compared_with_the_majority()
    {
        (HashReport<int>, HashVerdict, bool)[] cases =
        [
            (Of(1), HashVerdict.Agrees, true),
            (Of(1) with { Stored = 9 }, HashVerdict.Differs, false),
            (Of(1) with { Next = 9 }, HashVerdict.Differs, false),
            (Of(1) with { Applied = 9 }, HashVerdict.Differs, false),
            (Of(1) with { Stored = 9, Format = 9 }, HashVerdict.Agrees, false),
            (Of(1) with { Applied = 9, AppliedFormat = 9 }, HashVerdict.Agrees, true),
            (Of(1) with { Applied = 9, AppliedSince = 9 }, HashVerdict.Agrees, true),
        ];
        foreach ((HashReport<int> own, HashVerdict verdict, bool isCompared) in cases)
        {
            HashFinding<int> finding = Check(Of(2), Of(3), own)!;
            Assert.Equal((verdict, isCompared), (finding.Verdict, finding.IsCompared));
        }
    }

    [Fact]
    public void A_minority_or_other_formats_leave_nothing_in_doubt()
    {
        Assert.Equal(HashVerdict.Agrees, Check(Of(1), Of(2), Of(3) with { Applied = 9 })?.Verdict);
        Assert.Equal(HashVerdict.Agrees, Check(Of(1), Of(2) with { Applied = 9, AppliedFormat = 9 })?.Verdict);
        Assert.Null(Check(Of(1), Of(2) with { Format = 8 }, Of(3) with { Format = 9 }));
    }

    [Fact]
    public void A_difference_without_a_majority_is_told_once()
    {
        Check(Of(1), Of(2));
        Assert.Null(Check(Of(1, index: 2), Of(2, index: 2) with { Stored = 8 }));
        Assert.Equal(2, Assert.Single(_vote.Opened(3, 0)).Index);
        Assert.Null(Count(Of(3, index: 2) with { Stored = 9 }));
    }

    [Fact]
    public void A_path_is_named_only_between_reports_of_one_format_that_both_have_parts()
    {
        HashReport<int> one = Of(1) with { Parts = new Dictionary<string, ulong> { [".A"] = 1 } };
        HashReport<int> other = Of(3) with { Format = 9, Parts = new Dictionary<string, ulong> { [".A"] = 2 } };
        Assert.DoesNotContain("first in", Check(one, Of(2) with { Stored = 9 }, other)!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_late_report_does_not_move_the_cursor_back()
    {
        Check(Of(1));
        Check(Of(1, index: 2) with { Next = 20 }, Of(2, index: 2) with { Next = 20 });
        Count(Of(2));
        Assert.Equal(20, _vote.Next);
    }

    [Fact]
    public void Only_the_latest_checks_and_the_present_state_count()
    {
        for (int index = 1; index <= HashVote<int>.RoundsKept + 1; index++)
        {
            Check(Of(1, index));
        }

        Assert.Null(Count(Of(2, index: 1)));
        Assert.NotNull(Count(Of(2, index: 2)));
        _vote.Renew(1);
        Assert.Null(Count(Of(2, index: 3)));
    }

    private static HashReport<int> Of(ulong member, long index = 1) =>
        new(member, State: 0, index, Format: 2, Stored: 3, Next: 4, AppliedFormat: 5, AppliedSince: 1, Applied: 6);

    private HashFinding<int>? Count(HashReport<int> report) => _vote.Reported(report, [1, 2, 3]);

    private HashFinding<int>? Check(params HashReport<int>[] reports)
    {
        _vote.Opened(reports[0].Index, 0);
        return Array.ConvertAll(reports, Count)[^1];
    }
}
