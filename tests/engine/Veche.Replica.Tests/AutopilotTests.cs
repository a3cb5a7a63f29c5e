using Veche.Raft;
using Veche.Replica.Autopilot;

namespace Veche.Replica.Tests;

/// <summary>
/// Autopilot's rules, one decision each. A word stands for a process at the address a, b, c and so on: "up" keeps up, "slow" lags, "down" is silent, "gone" has
/// been for long, "empty" has lost its data, "off" runs without autopilot, "learner" and "new" are learners that keep up and lag, and "spare" is no member.
/// A "twin" has the leader's id, and a learner that is "starting" is silent.
/// </summary>
public sealed class AutopilotTests
{
    private const ulong Cluster = 77;

    private static readonly AutopilotStatus Status = new(AutopilotActivity.Idle, string.Empty);

    [Theory]
    [InlineData(3, "up up up spare", "the cluster has the wanted size")]
    [InlineData(3, "up up empty", "removing c, which has returned without its data")]
    [InlineData(3, "up down empty", "no healthy majority")]
    [InlineData(3, "up slow empty", "no healthy majority")]
    [InlineData(3, "up twin spare", "b has this member's id")]
    [InlineData(3, "up off empty", "autopilot is not on at b")]
    [InlineData(3, "up up down spare", "c does not answer or keep up")]
    [InlineData(3, "up up gone", "c is gone, and no spare answers")]
    [InlineData(3, "up up gone spare", "adding d as a learner")]
    [InlineData(3, "up up gone new", "the learner d is catching up")]
    [InlineData(3, "up up gone learner", "replacing c with d")]
    [InlineData(3, "up up up learner", "removing the learner d, which is not needed")]
    [InlineData(5, "up up up new spare", "the learner d is catching up")]
    [InlineData(5, "up up up starting spare", "the learner d has not answered yet")]
    [InlineData(5, "up up up learner spare", "promoting d")]
    [InlineData(3, "up up up up up", "removing e")]
    [InlineData(3, "up gone up up up", "removing b")]
    public void The_leader_takes_one_safe_step(int size, string processes, string decision)
    {
        AutopilotStep step = Lead(size, processes);
        Assert.StartsWith(decision, step.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(decision.Split(' ')[0] is "removing" or "adding" or "promoting" or "replacing", step.Change is not null);
    }

    [Fact]
    public void A_healthy_voter_is_not_removed_while_one_that_stays_is_down() =>
        Assert.StartsWith("e is to be removed, but is needed", Lead(3, "up down up up up", seeded: "abc").Status.Detail, StringComparison.Ordinal);

    [Fact]
    public void Nothing_changes_before_the_last_change_is_committed() => Assert.Null(Lead(3, "up up empty", isCommitted: false).Change);

    [Theory]
    [InlineData("nothing", "founding a cluster of a, b, c")]
    [InlineData("a silent seed", "no cluster is founded: every seed must answer")]
    [InlineData("one has seen a cluster", "no cluster is founded: d know of one")]
    [InlineData("this one has seen a cluster", "no cluster is founded: this process has seen one")]
    [InlineData("the settings", "no cluster is founded: the settings say that one exists")]
    [InlineData("a promise to others", "no cluster is founded: d is founding one with other members")]
    [InlineData("another token", "no cluster is founded: d are set up for another cluster")]
    public void A_cluster_is_founded_only_when_none_can_exist(string against, string decision)
    {
        AutopilotReport[] spares = [.. Enumerable.Range(0, 4).Select(static i => Spare(i, 3))];
        AutopilotState last = spares[3].State;
        spares[3] = against switch
        {
            "one has seen a cluster" => spares[3] with { State = last with { KnowsCluster = true } },
            "a promise to others" => spares[3] with { State = last with { Phase = AutopilotPhase.Promised, ClusterId = Cluster } },
            "another token" => spares[3] with { Token = "other" },
            _ => spares[3],
        };
        AutopilotStep step = Bootstrap.OfSpare(
            spares[0].State with { KnowsCluster = against == "this one has seen a cluster" },
            Options(3) with { MayFound = against != "the settings" },
            new Survey(spares) { SilentSeeds = against == "a silent seed" ? ["e"] : [] });
        Assert.StartsWith(decision, step.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(against == "nothing" ? AutopilotPhase.Promised : null, step.State?.Phase);
    }

    [Fact]
    public void A_founder_begins_only_when_all_have_promised()
    {
        AutopilotReport[] founders = [.. Enumerable.Range(0, 3).Select(static i => Spare(i, 3))];
        AutopilotReport[] promised = [.. founders.Select(founder =>
            founder with { State = Bootstrap.OfSpare(founder.State, Options(3) with { Address = founder.Address }, new Survey(founders)).State! })];
        Assert.Null(Bootstrap.OfFounder(promised[0].State, new Survey([promised[0], promised[1], founders[2]])).State);
        Assert.Equal(AutopilotPhase.Member, Bootstrap.OfFounder(promised[0].State, new Survey(promised)).State!.Phase);
    }

    private static AutopilotOptions Options(int size) => new("a", "token", size, [], TimeSpan.FromMinutes(10));

    private static AutopilotReport Spare(int i, int size) =>
        new(new AutopilotState(new MemberId(100 + (ulong)i)), "token", $"{(char)('a' + i)}", size, Status) { MayFound = true };

    private static AutopilotStep Lead(int size, string processes, string seeded = "abcde", bool isCommitted = true)
    {
        string[] words = processes.Split(' ');
        string WordOf(MemberId id) => words[id.Value - 1];
        MemberAddress[] all = [.. words.Select(static (_, i) => new MemberAddress(new MemberId((ulong)i + 1), $"{(char)('a' + i)}"))];
        MemberId[] Those(Func<string, bool> are) => [.. all.Select(static one => one.Id).Where(id => are(WordOf(id)))];
        var configuration = Configuration.Of(
            Those(static word => word is not ("learner" or "new" or "starting" or "spare" or "twin")),
            Those(static word => word is "learner" or "new" or "starting"));
        AutopilotReport[] reports = [.. all.Where(one => WordOf(one.Id) is not ("down" or "gone" or "off" or "starting")).Select(one =>
            Spare((int)one.Id.Value - 1, size) is var spare && WordOf(one.Id) is "empty" or "spare" ? spare : spare with
            {
                State = new AutopilotState(WordOf(one.Id) == "twin" ? all[0].Id : one.Id) { Phase = AutopilotPhase.Member, ClusterId = Cluster },
                HasEntries = true,
                AppliedIndex = WordOf(one.Id) is "slow" or "new" ? 1 : 10,
            })];
        var view = new MemberView(configuration, [.. all.Where(one => configuration.Contains(one.Id))], all[0].Id, 1, 10) { IsCommitted = isCommitted };
        var survey = new Survey(reports) { Seeded = [.. seeded.Select(static name => $"{name}")], WithoutAutopilot = Those(static word => word == "off") };
        return new Reconciler(reports[0].State, Options(size), view, survey, 10, id => WordOf(id) == "gone", new LearnerProgress()).Next();
    }
}
