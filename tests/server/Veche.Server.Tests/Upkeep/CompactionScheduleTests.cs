using Veche.Server.Options;
using Veche.Server.Upkeep;

namespace Veche.Server.Tests.Upkeep;

public sealed class CompactionScheduleTests
{
    [Theory]
    [InlineData("periodic", "0", 0, 0)]
    [InlineData("periodic", "0s", 0, 0)]
    [InlineData("periodic", "2", 7200, 0)]
    [InlineData("periodic", "90m", 5400, 0)]
    [InlineData("periodic", "1h30m", 5400, 0)]
    [InlineData("revision", "1000", 0, 1000)]
    public void Settings_mean_what_they_mean_in_etcd(string mode, string retention, double seconds, long revisions) =>
        Assert.Equal(new AutoCompaction(TimeSpan.FromSeconds(seconds), revisions), AutoCompaction.Parse(mode, retention));

    [Theory]
    [InlineData("periodic", "soon")]
    [InlineData("periodic", "-1")]
    [InlineData("revision", "1h")]
    [InlineData("periodic", "300000000")]
    [InlineData("periodic", "900000h")]
    public void Others_are_refused(string mode, string retention) => Assert.Throws<OptionException>(() => AutoCompaction.Parse(mode, retention));

    [Fact]
    public void A_period_is_kept_whole_and_then_compacted_once_a_period()
    {
        CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.FromMinutes(10), 0))!;
        Assert.Equal(TimeSpan.FromMinutes(1), schedule.Interval);
        List<(int Minute, long Revision)> compactions = [];
        for (int minute = 1; minute <= 31; minute++)
        {
            var now = TimeSpan.FromMinutes(minute);
            if (schedule.Look(now, 100 + minute, leads: true) is { } revision)
            {
                compactions.Add((minute, revision));
                schedule.Done(now, revision);
            }
        }

        Assert.Equal([(11, 101L), (21, 111L), (31, 121L)], compactions);
    }

    [Fact]
    public void A_long_period_is_compacted_every_hour()
    {
        CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.FromHours(3), 0))!;
        List<double> hours = [];
        for (TimeSpan now = TimeSpan.Zero; now <= TimeSpan.FromHours(6); now += schedule.Interval)
        {
            if (schedule.Look(now, (long)now.TotalSeconds, leads: true) is { } revision)
            {
                hours.Add(now.TotalHours);
                schedule.Done(now, revision);
            }
        }

        Assert.Equal([3, 4, 5, 6], hours);
    }

    [Fact]
    public void Who_does_not_lead_notes_but_does_not_act_and_a_failure_is_tried_again()
    {
        CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.FromMinutes(10), 0))!;
        for (int minute = 1; minute < 30; minute++)
        {
            Assert.Null(schedule.Look(TimeSpan.FromMinutes(minute), minute, leads: false));
        }

        Assert.Equal(20, schedule.Look(TimeSpan.FromMinutes(30), 30, leads: true));
        Assert.Equal(21, schedule.Look(TimeSpan.FromMinutes(31), 31, leads: true));
    }

    [Fact]
    public void A_pause_of_the_process_does_not_shorten_the_period()
    {
        CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.FromMinutes(10), 0))!;
        schedule.Look(TimeSpan.FromMinutes(1), 5, leads: true);
        Assert.Equal(5, schedule.Look(TimeSpan.FromHours(1), 900, leads: true));
    }

    [Fact]
    public async Task A_member_that_restarts_more_often_than_the_period_still_compacts()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            OnDisk = true,
            Configure = static member => member with { AutoCompaction = new AutoCompaction(TimeSpan.FromMinutes(10), 0) },
        });
        TestMember member = cluster.Members[0];
        for (int run = 0; run < 3; run++)
        {
            await new Api.KV.KVClient(member.Connect()).PutAsync(new Api.PutRequest { Key = B("k"), Value = B("v") });
            await member.AdvanceAsync(TimeSpan.FromMinutes(4));
            await member.StopAsync();
            await member.StartAsync();
            await member.Server.Published;
        }

        await member.AdvanceAsync(TimeSpan.FromMinutes(2));
        var kv = new Api.KV.KVClient(member.Connect());
        await UntilAsync(async () => await Record.ExceptionAsync(() => kv.RangeAsync(new Api.RangeRequest { Key = B("k"), Revision = 1 }).ResponseAsync)
            is Grpc.Core.RpcException { StatusCode: Grpc.Core.StatusCode.OutOfRange });
        Assert.Single((await kv.RangeAsync(new Api.RangeRequest { Key = B("k"), Revision = 3 })).Kvs);
    }

    [Fact]
    public void However_looks_are_delayed_a_compaction_takes_the_newest_revision_that_is_a_period_old()
    {
        for (int seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.FromMinutes(10), 0))!;

            // The revision is the minute.
            List<long?> looks = [];
            for (int minute = random.Next(30); minute < 100; minute += random.Next(5) == 0 ? random.Next(1, 30) : 1)
            {
                Assert.Equal(looks.FindLast(look => look <= minute - 10), schedule.Look(TimeSpan.FromMinutes(minute), minute, leads: true));
                looks.Add(minute);
            }
        }
    }

    [Theory]
    [InlineData("60000 5\n120000 9\n", 2)]
    [InlineData("60000 5\n120000", 0)]
    [InlineData("60000 5 7\n", 0)]
    [InlineData("60000 -5\n", 0)]
    [InlineData("\0\0\0", 0)]
    public void Damaged_notes_name_no_revision(string text, int notes)
    {
        string directory = Directory.CreateTempSubdirectory("veche-notes-").FullName;
        File.WriteAllText(Path.Combine(directory, "auto-compaction"), text);
        int found = CompactionNotes.Read(directory)!.Count;
        Directory.Delete(directory, recursive: true);

        Assert.Equal(notes, found);
    }

    [Fact]
    public void Revisions_are_kept_by_number()
    {
        CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.Zero, 100))!;
        Assert.Null(schedule.Look(TimeSpan.FromMinutes(5), 100, leads: true));
        Assert.Equal(50, schedule.Look(TimeSpan.FromMinutes(10), 150, leads: true));
        schedule.Done(TimeSpan.FromMinutes(10), 50);
        Assert.Null(schedule.Look(TimeSpan.FromMinutes(15), 150, leads: true));
    }

    [Fact]
    public void Only_a_leader_compacts_by_revisions()
    {
        CompactionSchedule schedule = CompactionSchedule.Of(new AutoCompaction(TimeSpan.Zero, 10))!;
        Assert.Equal((null, 5), (schedule.Look(TimeSpan.Zero, 15, leads: false), schedule.Look(TimeSpan.Zero, 15, leads: true)));
    }
}
