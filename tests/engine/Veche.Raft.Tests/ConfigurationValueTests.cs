using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>A configuration as a value: its equality, text, encoding, limits and quorums.</summary>
public sealed class ConfigurationValueTests
{
    private static readonly Configuration.Parts Plain = new([M(3), M(1), M(2)], [], []);
    private static readonly Configuration.Parts Joint = Plain with { Outgoing = [M(4), M(2), M(1)] };

    /// <summary>Configurations that differ in one part, by their text.</summary>
    internal static Dictionary<string, Configuration> Samples() => new()
    {
        ["voters {1 2 3}"] = Made(Plain),
        ["voters {1 2 1f}"] = Made(Plain with { Voters = [M(1), M(2), M(31)] }),
        ["voters {1 2 3} learners {4}"] = Made(Plain with { Learners = [M(4)] }),
        ["voters {1 2 3} learners {5}"] = Made(Plain with { Learners = [M(5)] }),
        ["voters {1 2 3} (election 3, commit majority)"] = Made(Plain with { Quorums = new QuorumSizes(3, 0) }),
        ["voters {1 2 3} (election majority, commit 3)"] = Made(Plain with { Quorums = new QuorumSizes(0, 3) }),
        ["voters {1 2 3} witnesses {3}"] = Made(Plain with { Witnesses = [M(3)] }),
        ["voters {1 2 3} priorities {3:0}"] = Made(Plain).WithPriority(M(3), 0),
        ["voters {1 2 3} priorities {3:1000000}"] = Made(Plain).WithPriority(M(3), Configuration.MaxPriority),
        ["voters {1 2 3} leaving {1}"] = Made(Plain with { Outgoing = [M(1)] }),
        ["voters {1 2 3} leaving {1 2 4}"] = Made(Joint),
        ["voters {1 2 3} leaving {1 2 4} witnesses {4}"] = Made(Joint with { Witnesses = [M(4)] }),
        ["voters {1 2 3} leaving {1 2 4} (election 3, commit 1)"] = Made(Joint with { OutgoingQuorums = new QuorumSizes(3, 1) }),
    };

    [Fact]
    public void Every_part_shows_in_the_text_the_encoding_and_equality()
    {
        Dictionary<string, Configuration> samples = Samples();
        foreach ((string text, Configuration configuration) in samples)
        {
            ReadOnlyMemory<byte> entry = ConfigurationEntry.Encode(configuration);
            Assert.True(ConfigurationEntry.TryDecode(entry, out Configuration? decoded, out _));
            Assert.Equal((text, configuration.GetHashCode()), (decoded.ToString(), decoded.GetHashCode()));
            Assert.Same(configuration, Assert.Single(samples.Values, other => other.Equals((object)decoded)));
            Assert.DoesNotContain(Enumerable.Range(0, entry.Length), length => ConfigurationEntry.TryDecode(entry[..length], out _, out _));
        }

        Assert.NotEqual(samples["voters {1 2 3}"].GetHashCode(), samples["voters {1 2 1f}"].GetHashCode());
    }

    [Fact]
    public void The_encoding_is_the_documented_one()
    {
        Configuration configuration = Made(new Configuration.Parts([M(1), M(2)], [M(1)], [M(3)])
        {
            Quorums = new QuorumSizes(2, 1),
            Witnesses = [M(3)],
            Priorities = new Dictionary<MemberId, int> { [M(1)] = 7 },
            Addresses = new Dictionary<MemberId, string> { [M(1)] = "ab" },
        });
        Assert.Equal(
            "0203000200010000000000" + "0100000000000000030A0001040700000002026162" + "0200000000000000010000" + "03000000000000000402008100" + "FF",
            Convert.ToHexString(ConfigurationEntry.Encode(configuration, [255]).Span));
    }

    [Theory]
    [InlineData(1, 1, "", true)]
    [InlineData(1, 1, "7F0100", true)]
    [InlineData(0, 1, "", false)]
    [InlineData(3, 1, "", false)]
    [InlineData(1, 0, "", false)]
    [InlineData(1, 9, "", false)]
    [InlineData(1, 1, "02", false)]
    [InlineData(1, 1, "020261", false)]
    [InlineData(1, 4, "810100", false)]
    public void An_unknown_version_or_kind_and_a_cut_attribute_do_not_decode(byte version, byte kind, string attributes, bool decodes)
    {
        byte[] entry = [version, 1, 0, 9, 0, 0, 0, 0, 0, 0, 0, kind, (byte)(attributes.Length / 2), 0, .. Convert.FromHexString(attributes)];
        Assert.Equal(decodes, ConfigurationEntry.TryDecode(entry, out _, out _));
    }

    [Fact]
    public void Members_and_addresses_may_fill_their_limits_and_not_pass_them()
    {
        Assert.True(ConfigurationEntry.TryDecode(ConfigurationEntry.Encode(Voters(1024)), out Configuration? largest, out _));
        Assert.Throws<ArgumentException>(() => Configuration.Of(largest.Voters, [M(2000)]));
        Dictionary<MemberId, string> addresses = Enumerable.Range(1, 129).ToDictionary(M, static member => new string('a', member == 1 ? 128 : 255));
        Assert.True(Configuration.TryMake(largest.ToParts() with { Addresses = addresses }, out _, out _));
        addresses[M(1)] += "a";
        Assert.False(Configuration.TryMake(largest.ToParts() with { Addresses = addresses }, out _, out _));
    }

    [Fact]
    public void Repeats_strangers_and_voters_of_which_none_may_lead_are_refused()
    {
        Assert.Throws<ArgumentException>(static () => Configuration.Of([M(3), M(1), M(2), M(3)]));
        Assert.Throws<ArgumentException>(static () => Voters(5).WithWitnesses([M(3), M(3)]));
        Assert.Throws<ArgumentException>(static () => Voters(3).WithWitnesses([M(4)]));
        Assert.Throws<ArgumentException>(static () => Voters(3).WithPriority(M(4), 2));
        Assert.Throws<ArgumentException>(static () => Voters(2).WithPriority(M(1), 0).WithWitnesses([M(2)]));
    }

    [Fact]
    public void An_outgoing_voter_may_not_take_over_and_its_priority_leaves_with_it()
    {
        Configuration joint = Made(Joint).WithPriority(M(4), 5);
        Assert.Equal([M(1), M(2), M(3)], joint.AllMembers.Where(joint.MayTakeOver));
        Assert.Equal(Voters(3), joint.LeaveJoint());
    }

    [Theory]
    [InlineData(2, 3, true, false, 3)]
    [InlineData(3, 1, false, true, 2)]
    [InlineData(2, 2, true, true, 2)]
    public void A_quorum_both_elects_and_commits_by_the_sizes_of_each_half(int election, int commit, bool elects, bool commits, int size)
    {
        static bool Two(MemberId member) => member.Value <= 2;

        var sizes = new QuorumSizes(election, commit);
        foreach (Configuration joint in new[] { Made(Joint with { Quorums = sizes }), Made(Joint with { OutgoingQuorums = sizes }) })
        {
            Assert.Equal((elects, commits, elects && commits), (joint.HasElectionQuorum(Two), joint.HasCommitQuorum(Two), joint.HasQuorum(Two)));
            Assert.Equal(size, joint.QuorumSize);
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(16, 8)]
    [InlineData(17, 9)]
    public void The_quorum_index_is_defined_for_no_voters_and_for_many(int voters, long expected) =>
        Assert.Equal(expected, Voters(voters).QuorumIndex(static member => (long)member.Value));

    [Theory]
    [InlineData(-1, 2)]
    [InlineData(2, -1)]
    public void A_negative_size_is_out_of_range(int election, int commit)
    {
        Assert.False(new QuorumSizes(election, commit).Fit(3, out string? reason));
        Assert.Contains("a quorum has 1 to 3", reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, 5, 2, 4, 1)]
    [InlineData(5, 5, 4, 3, 1)]
    [InlineData(5, 1, 3, 3, 0)]
    [InlineData(1, 1, 2, 2, -1)]
    public void Tolerated_failures_leave_both_quorums_and_an_electable_member(int healthy, int electable, int commit, int election, int expected) =>
        Assert.Equal(expected, FaultTolerance.Of(healthy, electable, commit, election));

    private static Configuration Made(Configuration.Parts parts)
    {
        // TryMake sorts in place, and other test classes use the same parts.
        Configuration.Parts own = parts with { Voters = [.. parts.Voters], Outgoing = [.. parts.Outgoing] };
        Assert.True(Configuration.TryMake(own, out Configuration? configuration, out string? reason), reason);
        return configuration;
    }
}
