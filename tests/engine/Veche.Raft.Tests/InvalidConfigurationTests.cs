using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Configurations that must not come into being, from a caller or from bytes.</summary>
public sealed class InvalidConfigurationTests
{
    [Theory]
    [InlineData(new[] { 1, 1 }, new int[0], new int[0], "twice")]
    [InlineData(new[] { 1 }, new[] { 2, 2 }, new int[0], "twice")]
    [InlineData(new[] { 1 }, new int[0], new[] { 2, 2 }, "twice")]
    [InlineData(new[] { 1 }, new[] { 1 }, new int[0], "both voter and learner")]
    [InlineData(new[] { 1 }, new[] { 2 }, new[] { 2 }, "both voter and learner")]
    [InlineData(new[] { 1, 0 }, new int[0], new int[0], "without an id")]
    [InlineData(new int[0], new int[0], new[] { 1 }, "needs voters")]
    public void Each_member_has_an_id_and_one_role(int[] voters, int[] learners, int[] outgoing, string reason) => Assert.Contains(
        reason,
        Assert.Throws<ArgumentException>(() => Configuration.Of(voters.Select(M), learners.Select(M), outgoing.Select(M))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void No_voters_at_all_are_a_configuration_and_null_is_none()
    {
        Assert.Empty(Configuration.Of([]).Voters);
        Assert.False(Voters(3).Equals(null));
    }

    [Fact]
    public void An_entry_that_is_cut_anywhere_does_not_decode()
    {
        Assert.True(ConfigurationChange.OfQuorums(new QuorumSizes(3, 1)).TryApply(Voters(3), out Configuration? withSizes, out _));
        foreach (Configuration configuration in new[] { Voters(3), withSizes })
        {
            ReadOnlyMemory<byte> entry = ConfigurationEntry.Encode(configuration);
            Assert.True(ConfigurationEntry.TryDecode(entry, out _, out _));
            Assert.DoesNotContain(Enumerable.Range(0, entry.Length), length => ConfigurationEntry.TryDecode(entry[..length], out _, out _));
        }

        // Version 2 without members, cut before its sizes.
        Assert.False(ConfigurationEntry.TryDecode(new byte[] { 2, 0, 0 }, out _, out _));
    }

    [Fact]
    public void A_change_of_addresses_must_change_a_members_address()
    {
        static ConfigurationChange Move(int member) => new([], default) { Addresses = new Dictionary<MemberId, string> { [M(member)] = "host:7000" } };

        Assert.True(Move(1).TryApply(Voters(3), out Configuration? moved, out _));
        Assert.Equal("host:7000", moved.AddressOf(M(1)));
        Assert.False(Move(1).TryApply(moved, out _, out _));
        Assert.False(Move(4).TryApply(moved, out _, out _));
    }
}
