using Veche.Lab.Play;
using Veche.Lab.Scripts;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

public sealed class LiveRunTests
{
    private const long Millisecond = 1_000_000;
    private const long Second = 1000 * Millisecond;

    public static TheoryData<string> Systems => [.. Catalogue.All.Select(static system => system.Name)];

    [Theory]
    [MemberData(nameof(Systems))]
    [Trait("Category", "Slow")]
    public void What_was_clicked_does_the_same_again_as_a_script(string name)
    {
        LiveRun live = Begin(name);
        live.Advance(10 * Second);
        live.Do("cut 1 from others");
        for (int i = 0; i < 100; i++)
        {
            live.Advance((7 * Millisecond) + 123_457);
        }

        live.AdvanceToMessage();
        live.Do("power-off all");
        live.Do("start all");
        live.Advance(3 * Second);
        live.Do("heal");
        live.Do("kill leader");
        live.Advance(20 * Second);

        // The same world up to this moment, and the same verdict as from 'veche lab run'.
        LiveRun again = Begin(name, live.SavedScript);
        Assert.Equal(live.NowNs, again.NowNs);
        Assert.Equal(live.EventHash, again.EventHash);
        LabSystem system = Catalogue.Find(name);
        ExperimentResult run = new Experiment
        {
            System = system,
            Settings = system.With([]),
            Script = ScriptReader.Read("saved", live.SavedScript, system.ProcessNames(3), 3),
            Seed = 7
        }.Run();
        ExperimentResult judged = live.Judge();
        Assert.Equal(run.EventHash, judged.EventHash);
        Assert.Equal(run.Findings.Lost, judged.Findings.Lost);
        Assert.True(judged.Acknowledged > 0);
    }

    [Theory]
    [MemberData(nameof(Systems))]
    [Trait("Category", "Slow")]
    public void What_is_shown_as_lost_is_what_the_last_question_misses(string name)
    {
        LiveRun live = Begin(name);
        live.Advance(20 * Second);
        live.Do("cut leader from others");
        live.Advance(20 * Second);
        live.Do("heal");
        live.Advance(20 * Second);
        live.Do("power-off all");
        live.Advance(1 * Second);
        live.Do("start all");
        live.Advance(60 * Second);
        live.Advance(60 * Second);
        ExperimentResult judged = live.Judge();
        IReadOnlyList<string> lost = judged.Findings.Lost;
        BrokenView broken = live.View().Broken;
        Assert.Equal(judged.Findings.Undone.Count, broken.Undone);
        Assert.Equal(lost.Count, broken.Lost);
        Assert.Subset(lost.ToHashSet(), broken.Gone.Where(static write => write.State == "lost").Select(static write => write.Key).ToHashSet());
    }

    [Fact]
    public void Clients_keep_the_pace_that_a_script_sets()
    {
        LiveRun slow = Begin("raft", "clients every 1s"), none = Begin("raft", "clients none");
        slow.Advance(30 * Second);
        none.Advance(30 * Second);
        Assert.All(slow.View().Clients, static client => Assert.Equal(31, client.Done + client.Refused + client.Unknown + client.Waiting));
        Assert.All(none.View().Clients, static client => Assert.Equal(0, client.Done + client.Refused + client.Unknown + client.Waiting));
        Assert.Equal(
            "script, line 1: after 'clients' stands 'none', or 'every' with a time of 5ms or more",
            Assert.Throws<LabException>(static () => Begin("raft", "clients every 1ms")).Message);
    }

    [Fact]
    public void A_write_of_ones_own_is_shown_like_any_other()
    {
        LiveRun live = Begin("kafka", "clients none");
        live.Advance(10 * Second);
        live.Do("write x 1 through leader with acks=1");
        live.Advance(100 * Millisecond);
        WriteView write = Assert.Single(live.View().Writes);
        Assert.Equal(("x", "done", string.Empty), (write.Key, write.Answer, write.State));
        live.Do("power-off all");
        Assert.Equal("lost", Assert.Single(live.View().Broken.Gone).State);
        Assert.Equal("lost", Assert.Single(Begin("kafka", live.SavedScript).View().Broken.Gone).State);
    }

    private static LiveRun Begin(string name, string script = "")
    {
        LabSystem system = Catalogue.Find(name);
        return new LiveRun(system, system.With([]), 3, 7, script);
    }
}
