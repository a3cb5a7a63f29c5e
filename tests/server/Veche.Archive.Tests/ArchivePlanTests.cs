namespace Veche.Archive.Tests;

public sealed class ArchivePlanTests
{
    private static readonly ArchivePolicy Policy = new() { PatienceMs = 100, BaseEveryMs = 10_000, BaseEveryEntries = 1000 };

    [Fact]
    public void The_leader_begins_goes_on_and_writes_whole_states_when_they_are_due()
    {
        var plan = new ArchivePlan(Policy, 1);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(10, 0)));
        Assert.Equal(new ArchiveStep.Begin(null), plan.Next(Leader(10, 0)));
        plan.Add([Names.State(10)]);
        plan.Begun(Names.First);
        Assert.Equal(10, plan.ArchivedThrough);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Leader(10, 0)));
        Assert.Equal(new ArchiveStep.Append(Names.First, 11), plan.Next(Leader(15, 0)));
        plan.Add([Names.Segment(11, 15)]);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Leader(15, 0)));
        Assert.Equal(new ArchiveStep.AddBase(Names.First), plan.Next(Leader(15, 0) with { WallMs = 11_000 }));
        Assert.Equal(new ArchiveStep.AddBase(Names.First), plan.Next(Leader(1010, 0)));
    }

    [Fact]
    public void Another_member_writes_when_the_leader_has_not_for_a_while()
    {
        var plan = new ArchivePlan(Policy, 2);
        plan.Add([Names.State(10), Names.Segment(11, 20)]);
        plan.Compared(Assert.IsType<ArchiveStep.Compare>(plan.Next(Follower(25, 0))).End, isSame: true);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(25, 99)));
        Assert.Equal(new ArchiveStep.Append(Names.First, 21), plan.Next(Follower(25, 100)));
        plan.Add([Names.Segment(21, 22)]);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(25, 110)));
        plan.Compared(Assert.IsType<ArchiveStep.Compare>(plan.Next(Follower(25, 110) with { Stops = true })).End, isSame: true);
        Assert.Equal(new ArchiveStep.Append(Names.First, 23), plan.Next(Follower(25, 110) with { Stops = true }));
    }

    [Fact]
    public void A_follower_that_takes_over_writes_the_whole_backlog_and_then_waits_for_the_leader_again()
    {
        var plan = new ArchivePlan(Policy, 2);
        plan.Add([Names.State(10)]);
        plan.Compared(Assert.IsType<ArchiveStep.Compare>(plan.Next(Follower(30, 0))).End, isSame: true);
        Assert.Equal(new ArchiveStep.Append(Names.First, 11), plan.Next(Follower(30, 100)));
        plan.Add([Names.Segment(11, 20, writer: 2)]);
        Assert.Equal(new ArchiveStep.Append(Names.First, 21), plan.Next(Follower(35, 101)));
        plan.Add([Names.Segment(21, 30, writer: 2)]);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(40, 102)));
    }

    [Fact]
    public void A_timeline_that_the_other_side_of_a_fork_has_continued_is_left_to_it()
    {
        var plan = new ArchivePlan(Policy, 1);
        plan.Add([Names.State(10)]);
        plan.Begun(Names.First);
        plan.Add([Names.Segment(11, 15, writer: 2)]);
        Assert.Equal(15, plan.ListedThrough);
        plan.Compared(Assert.IsType<ArchiveStep.Compare>(plan.Next(Leader(20, 0))).End, isSame: false);
        Assert.Equal((0, 0), (plan.ArchivedThrough, plan.ListedThrough));
        Assert.Equal(new ArchiveStep.Begin(null), plan.Next(Leader(20, 0)));
    }

    [Fact]
    public void A_gap_is_made_only_when_nobody_has_filled_it()
    {
        var plan = new ArchivePlan(Policy, 2);
        plan.Add([Names.State(10), Names.Segment(11, 20)]);
        LogView log = Leader(60, 0) with { FirstIndex = 31 };
        Assert.IsType<ArchiveStep.Wait>(plan.Next(log));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(log with { NowMs = 199 }));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(log with { NowMs = 200, Leads = false }));
        Assert.Equal(new ArchiveStep.Begin((21, 59)), plan.Next(log with { NowMs = 200 }));
        plan.Add([Names.Segment(21, 30, writer: 3)]);
        Assert.IsType<ArchiveStep.Compare>(plan.Next(log with { NowMs = 201 }));
    }

    [Fact]
    public void The_archive_of_another_life_of_the_cluster_is_not_gone_on_with()
    {
        var plan = new ArchivePlan(Policy, 2);
        plan.Add([Names.State(10), Names.Segment(11, 20)]);
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(5, 0)));
        Assert.Equal(new ArchiveStep.Begin(null), plan.Next(Leader(5, 0)));

        // A leader that has not applied everything yet is none of that.
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Leader(5, 0) with { LastIndex = 20 }));
        plan.Compared(Assert.IsType<ArchiveStep.Compare>(plan.Next(Leader(30, 0))).End, isSame: false);
        Assert.Equal(new ArchiveStep.Begin(null), plan.Next(Leader(30, 0)));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(30, 1000)));
        Assert.Equal(0, plan.ArchivedThrough);
    }

    [Fact]
    public void A_new_stretch_is_the_latest_also_when_the_clock_went_back()
    {
        var plan = new ArchivePlan(Policy, 2);
        plan.Add([Names.State(10), Names.State(90, stretch: Names.Second)]);
        string began = plan.NewStretch(0xf0);
        plan.Add([Names.State(200, stretch: began)]);
        Assert.Equal(began, plan.Catalog.Latest!.Id);
        Assert.Equal(ArchiveName.NewStretch(0x100, 2), began);
        Assert.Equal(ArchiveName.NewStretch(0x200, 2), plan.NewStretch(0x200));
    }

    [Fact]
    public void Only_a_leader_adds_a_base_to_its_own_timeline_and_only_of_a_new_state()
    {
        var plan = new ArchivePlan(Policy, 1);
        LogView due = Leader(20, 0) with { WallMs = 11_000 };
        plan.Reload(ArchiveCatalog.Of([Names.State(10), Names.Segment(11, 20)]));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(due));
        plan.Begun(Names.First);
        Assert.IsType<ArchiveStep.AddBase>(plan.Next(due));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(due with { WallMs = 10_999 }));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(due with { Leads = false }));
        Assert.IsType<ArchiveStep.Append>(plan.Next(Follower(2000, 0) with { Stops = true }));
        plan.Reload(ArchiveCatalog.Of([Names.State(20)]));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(due));
    }

    [Theory]
    [InlineData(20, 20, true)]
    [InlineData(21, 20, false)]
    [InlineData(1, 19, false)]
    public void Another_writers_end_is_compared_before_a_base_where_it_is_applied_and_in_the_log(long firstIndex, long applied, bool compares)
    {
        var plan = new ArchivePlan(Policy, 2);
        plan.Reload(ArchiveCatalog.Of([Names.State(10), Names.Segment(11, 20)]));
        plan.Begun(Names.First);
        ArchiveStep expected = compares ? new ArchiveStep.Compare(Names.Segment(11, 20)) : new ArchiveStep.AddBase(Names.First);
        Assert.Equal(expected, plan.Next(new LogView(true, firstIndex, applied, 20, 0, 11_000)));
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(15, 10)]
    public void Patience_counts_from_when_the_follower_last_came_to_have_more_than_the_archive(long appliedFirst, long appliedThen)
    {
        var plan = new ArchivePlan(Policy, 1);
        plan.Reload(ArchiveCatalog.Of([Names.State(10)]));
        plan.Begun(Names.First);
        plan.Next(Follower(appliedFirst, 0));
        plan.Next(Follower(appliedThen, 1));
        Assert.IsType<ArchiveStep.Wait>(plan.Next(Follower(15, 500)));
        Assert.IsType<ArchiveStep.Append>(plan.Next(Follower(15, 600)));
    }

    [Theory]
    [InlineData(Names.First, true)]
    [InlineData(Names.OfClone, false)]
    public void Confirmed_and_unconfirmed_owners_never_share_a_timeline(string timeline, bool isUnconfirmed)
    {
        var plan = new ArchivePlan(Policy, 1) { IsUnconfirmed = isUnconfirmed };
        plan.Reload(ArchiveCatalog.Of([Names.State(10, stretch: timeline)]));
        plan.Begun(timeline);
        Assert.Equal(new ArchiveStep.Begin(null), plan.Next(Leader(15, 0)));
        Assert.Equal(isUnconfirmed, ArchiveName.IsUnconfirmed(ArchiveName.Parse(Names.State(15, stretch: plan.NewStretch(1000)).ToString())!.Stretch));
    }

    private static LogView Leader(long applied, long nowMs) => new(true, 1, applied, applied, nowMs, 1000);

    private static LogView Follower(long applied, long nowMs) => Leader(applied, nowMs) with { Leads = false };
}
