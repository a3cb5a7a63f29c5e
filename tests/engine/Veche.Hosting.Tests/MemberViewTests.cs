using Veche.Replica;
using Veche.Replica.Autopilot;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>What a member tells autopilot and its peers about itself.</summary>
public sealed class MemberViewTests
{
    [Fact]
    public async Task A_view_tells_committed_entries_from_those_that_may_be_later_writes()
    {
        await using var cluster = new HostCluster(2);
        ReplicaHost host = cluster.Start(1);
        Assert.True(host.View(Expulsion.None) is { HasEntries: false, IsCommitted: true });
        Assert.Matches("^the state of entry 0, and the voters 127.0.0.1:.* without a log$", host.View(Expulsion.None).Summary);
        Assert.Equal((null, false, null), (host.ConnectedFor(Two), host.IsConnectedAtFirstAddress(Two), host.KnownAddressOf(Four)));
        cluster.Start(2);
        await cluster.ElectAsync();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => host.ProposeAsync(Adder.Add(1)).AsTask()));
        await UntilAsync(() => host.ConnectedFor(Two) is not null);
        await ManualHosts.AdvanceAsync(host, TimeSpan.FromMilliseconds(7));
        Assert.Equal((TimeSpan.FromMilliseconds(7), true), (host.ConnectedFor(Two), host.IsConnectedAtFirstAddress(Two)));
        await cluster.StopAsync(2);
        await host.ProposeAsync(Adder.Add(1), new ProposalTerms { AwaitsResult = false });
        await UntilAsync(() => host.Status.LastIndex == 5);

        MemberView view = host.View(Expulsion.Removed);
        Assert.Equal((One, host.Status.Term, 4, 4, 4, 5), (view.Leader, view.Term, view.AppliedIndex, view.CommitIndex, view.SettledIndex, view.LastIndex));
        Assert.True(view is { HasEntries: true, IsCommitted: true, IsSuspended: false, HasMetFork: false, Expulsion: Expulsion.Removed });
        Assert.Equal([new(One, host.KnownAddressOf(One)!), new(Two, host.KnownAddressOf(Two)!)], view.Members);
        Assert.StartsWith("the state of entry 4 plus 1 log entries", view.Summary, StringComparison.Ordinal);
        Assert.Equal(3, host.ReadLog(2, long.MaxValue, []));
        host.Expel(PeerVerdict.Removed);
        Assert.Equal(-1, host.View(Expulsion.None).AppliedIndex);
    }

    [Fact]
    public async Task A_member_notes_every_address_that_autopilot_has_found_and_is_suspended_as_it_says()
    {
        await using var cluster = new HostCluster(2);
        ReplicaHost host = cluster.Start(1);
        foreach (bool suspends in new[] { true, true, false })
        {
            // They are in no configuration, so they are not dialed.
            MemberAddress[] moved = [new(Two, "no port"), new(Three, "three.invalid:3"), new(Four, "::1:4")];
            await host.FollowAutopilotAsync(host.View(Expulsion.None), new(new(AutopilotActivity.Idle, "idle")) { Moved = moved, Suspends = suspends });
            await cluster.SettleAsync(1);
            Assert.Equal(("three.invalid:3", "[::1]:4"), (host.KnownAddressOf(Three), host.KnownAddressOf(Four)));
            Assert.Equal(suspends, host.View(Expulsion.None).IsSuspended);
        }
    }

    [Fact]
    public async Task Autopilot_keeps_its_last_good_settings_and_logs_each_trouble_and_status_once()
    {
        using var cancel = new CancellationTokenSource();
        var log = new RecordedLog();
        int reads = 0;
        AutopilotOptions Read()
        {
            (++reads == 6 ? cancel : null)?.Cancel();
            return reads <= 2 ? new("here:1", "token", Size: 1 + (2 * reads), ["no port"], Never) : throw new InvalidDataException(reads < 5 ? "one" : "two");
        }

        var runner = new AutopilotRunner(Read, Defaults with { Clock = HostCluster.StillClock }, new AutopilotFiles(null), log);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => runner.FindPlaceAsync(static _ => null, cancel.Token));
        Assert.Equal((5, AutopilotActivity.Waiting), (runner.WantedSize, runner.Status.Activity));
        Assert.Equal([$"autopilot is {runner.Status}", "autopilot keeps its earlier settings: one", "autopilot keeps its earlier settings: two"], log.Warnings);
    }

    [Fact]
    public async Task A_survey_names_the_seeds_that_are_no_host_and_port_and_no_silent_member()
    {
        string[] seeds = ["nonsense", "unix://nowhere"];
        var surveyor = new Surveyor(Defaults with { ElectionTimeoutMs = (int)Never.TotalMilliseconds });
        Survey survey = await surveyor.AskSeedsAsync(new Survey([]), seeds, [new MemberAddress(Two, "no seed")], default);
        Assert.Equal(seeds.Select(static seed => $"{seed} (not a host and a port)"), survey.SilentSeeds);
        Assert.Equal(seeds, survey.Seeded);
    }
}
