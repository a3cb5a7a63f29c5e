using System.Globalization;
using Veche.Api.Replication;

namespace Veche.Store.Tests.Standby;

/// <summary>
/// Whatever an operator does around a restore of the first primary, no cluster drops a key that its source lacks without saving it.
/// A step names the sites that it acts on: "follow 0 1" makes site 0 follow site 1.
/// </summary>
public sealed class OperatorSequenceTests : IDisposable
{
    private static readonly string[] s_actions =
        ["force", "force", "force", "follow", "follow", "copy", "copy", "copy", "run", "run", "run", "run", "run", "step", "switch", "restore"];

    private readonly List<Site> _sites = [];
    private int _keys;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 20)];

    public void Dispose()
    {
        _sites.ForEach(static site => site.Dispose());
        _sites.Clear();
    }

    /// <summary>The simulator found this with the standby scenario's seed 4004.</summary>
    [Theory]
    [InlineData("force 1, restore, follow 0 1, force 0, copy 1 0, run 1")]
    [InlineData("restore, force 1, follow 0 1, force 0, copy 0 1, run 0")]
    public void A_restored_primary_that_gave_way_and_was_promoted_again_shares_no_revision_with_its_standby(string steps) =>
        Assert.Equal(1, Play(sources: [0], steps));

    [Theory]
    [InlineData(0, "force 1, restore, run 2, follow 0 1, run 0")]
    [InlineData(1, "restore, run 1, force 2, follow 0 2, run 0")]
    [InlineData(0, "force 1, restore, run 2, copy 2 0, run 2, follow 2 1, run 2, force 2, run 0")]
    public void A_restored_primary_saves_all_its_writes_although_another_standby_has_registered_again(int sourceOfThird, string steps) =>
        Assert.InRange(Play(sources: [0, sourceOfThird], steps), 1, 3);

    [Fact]
    public void A_standby_of_the_restored_primary_that_gave_way_and_was_promoted_saves_all_its_revisions() =>
        Assert.Equal(2, Play(sources: [0, 0], "force 2, restore, copy 1 0, run 1, follow 1 2, force 1, copy 1 2, run 1"));

    [Theory]
    [InlineData("restore, copy 2 0, run 2, copy 2 1, run 2, force 2, run 0")]
    [InlineData("restore, copy 2 0, run 2, copy 2 1, run 2, copy 2 0, force 2, run 0")]
    public void A_restored_primary_does_not_rely_on_a_standby_that_has_since_copied_another(string steps) => Assert.Equal(3, Play(sources: [0, 0], steps));

    [Fact]
    public void A_standby_that_is_told_to_follow_a_promoted_cluster_before_its_copy_saves_all_its_revisions() =>
        Assert.Equal(2, Play(sources: [0, 1], "restore, copy 2 0, run 2, copy 1 2, force 2, follow 1 2, run 1"));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_steps_lose_no_key(int seed)
    {
        var random = new Random(seed);
        int drops = 0;
        for (int round = 0; round < 15; round++)
        {
            int[] sources = random.Next(3) switch { 0 => [0], 1 => [0, 0], _ => [0, 1] };
            List<string> steps = [.. Enumerable.Range(0, 20).Select(_ =>
                $"{s_actions[random.Next(s_actions.Length)]} {random.Next(sources.Length + 1)} {random.Next(sources.Length + 1)}")];
            steps.Insert(random.Next(4), "restore");
            drops += Play(sources, string.Join(", ", steps));
            Dispose();
        }

        Assert.NotEqual(0, drops);
    }

    /// <summary>Site 0 is the primary, and each further one follows its source. Returns how often a site has replaced its data.</summary>
    private int Play(int[] sources, string steps)
    {
        Fill(new Site(_sites));
        foreach (int source in sources)
        {
            Assert.Null(new Site(_sites).Follow(_sites[source]));
            _sites[^1].Run();
        }

        _sites.Concat(_sites).ToList().ForEach(static site => site.Run());
        int drops = 0;
        foreach (string[] words in steps.Split(", ").Select(static step => step.Split(' ')))
        {
            Site[] named = [.. words.Skip(1).Select(number => _sites[int.Parse(number, CultureInfo.InvariantCulture)])];
            if (words[0] == "restore")
            {
                Restore();
                continue;
            }

            Site site = named[0];
            HashSet<string> unsaved = KeysAfter(site, 1);
            int downloads = site.Downloads;
            site.Store.RollingBack = fork => unsaved.ExceptWith(KeysAfter(site, fork));
            Act(words[0], site, named[^1]);
            unsaved.ExceptWith(KeysAfter(site, 1));
            unsaved.ExceptWith(_sites.Where(other => other.Remote.ClusterId == site.State.Source?.ClusterId).SelectMany(static source => KeysAfter(source, 1)));
            Assert.True(unsaved.Count == 0, $"'{string.Join(' ', words)}' drops {string.Join(' ', unsaved)}; sources {string.Join(' ', sources)}: {steps}");
            drops += site.Downloads - downloads;
        }

        return drops;
    }

    private static HashSet<string> KeysAfter(Site site, long revision)
    {
        HashSet<string> keys = [];
        site.Store.ReadRolledBack(revision, change => keys.Add(change.Kv.Key.ToStringUtf8()));
        return keys;
    }

    /// <summary>A command that is refused changes nothing.</summary>
    private void Act(string action, Site site, Site other)
    {
        switch (action)
        {
            case "force":
                site.Force();
                break;
            case "follow" or "copy":
                site.Follow(other, copiesAgain: action == "copy");
                break;
            case "switch":
                site.BeginTakeover();
                break;
            case "step":
                int left = 3;
                site.Until(() => left-- == 0);
                break;
            default:
                site.Run();
                break;
        }

        if (site.State.Role == ClusterRole.Primary)
        {
            site.Harness.Put($"key{_keys++}", "1");
        }
    }

    /// <summary>The backup has the first key. The standbys notice the outage, which a new leader stands for.</summary>
    private void Restore()
    {
        _sites.ForEach(static site => site.Elect());
        _sites[0].Wipe();
        Fill(_sites[0]);
    }

    private void Fill(Site site) => Array.ForEach(["shared", $"key{_keys++}", $"key{_keys++}"], key => site.Harness.Put(key, "1"));
}
