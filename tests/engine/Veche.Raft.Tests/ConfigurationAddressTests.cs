namespace Veche.Raft.Tests;

/// <summary>Configurations carry the members' addresses.</summary>
public sealed class ConfigurationAddressTests
{
    private static readonly MemberId A = new(1);
    private static readonly MemberId B = new(2);
    private static readonly MemberId C = new(3);

    [Fact]
    public void An_address_survives_encoding_and_later_changes_until_its_member_leaves()
    {
        Configuration two = Changed(Configuration.Of([A]), Add(B) with { Addresses = new Dictionary<MemberId, string> { [A] = "a:1", [B] = "вече:2" } });
        Configuration three = Changed(two, Add(C) with { Priorities = [(B, 5)], Addresses = new Dictionary<MemberId, string> { [A] = "moved:1" } });
        Assert.Equal(("moved:1", "вече:2", null, 5), (three.AddressOf(A), three.AddressOf(B), three.AddressOf(C), three.PriorityOf(B)));
        Assert.Null(Changed(three, ConfigurationChange.Of(ConfigurationOperation.Remove, B)).AddressOf(B));
        Assert.Equal(Configuration.Of([A, B]), two);
    }

    [Fact]
    public void An_address_that_cannot_be_stored_is_refused()
    {
        ConfigurationChange change = Add(B) with { Addresses = new Dictionary<MemberId, string> { [B] = new('я', 128) } };
        Assert.False(change.TryApply(Configuration.Of([A]), out _, out string? reason));
        Assert.Contains("at most 255 bytes", reason, StringComparison.Ordinal);
    }

    private static ConfigurationChange Add(MemberId member) => ConfigurationChange.Of(ConfigurationOperation.AddVoter, member);

    private static Configuration Changed(Configuration current, ConfigurationChange change)
    {
        Assert.True(change.TryApply(current, out Configuration? joint, out string? reason), reason);
        Assert.True(ConfigurationEntry.TryDecode(ConfigurationEntry.Encode(joint.LeaveJoint()), out Configuration? decoded, out _));
        return decoded;
    }
}
