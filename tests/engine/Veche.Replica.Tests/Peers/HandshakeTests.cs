using Veche.Raft;
using Veche.Replica.Peers;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Peers;

/// <summary>The first bytes of a connection, and the answer to them.</summary>
public sealed class HandshakeTests
{
    private static readonly Handshake Hello = new(Handshake.CurrentVersion, ConnectionPurpose.Messages, ClusterId: 7, Third, Self, Incarnation: 9);

    [Fact]
    public void A_handshake_has_exactly_these_bytes()
    {
        byte[] bytes = new byte[Handshake.Length];
        Hello.Write(bytes);
        Assert.Equal("766563686570720A" + "020001" + "07000000000000000300000000000000" + "01000000000000000900000000000000", Convert.ToHexString(bytes));
        Assert.True(Handshake.TryRead(bytes, out Handshake read));
        Assert.Equal(Hello, read);
        Assert.False(Handshake.TryRead(bytes.AsSpan(..^1), out _));
        bytes[7]++;
        Assert.False(Handshake.TryRead(bytes, out _));
    }

    [Theory]
    [InlineData(0, HandshakeStatus.Malformed, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.Messages, HandshakeStatus.Removed, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.Snapshot, HandshakeStatus.Removed, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.WitnessSnapshot, HandshakeStatus.Removed, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.NativeSnapshot, HandshakeStatus.Removed, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.Presence, HandshakeStatus.Welcome, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.Newcomer, HandshakeStatus.Welcome, HandshakeStatus.WrongCluster)]
    [InlineData((int)ConnectionPurpose.Membership, HandshakeStatus.Welcome, HandshakeStatus.Welcome)]
    [InlineData((int)ConnectionPurpose.Autopilot, HandshakeStatus.Welcome, HandshakeStatus.Welcome)]
    internal void The_purpose_decides_who_may_connect(int purpose, HandshakeStatus toRemoved, HandshakeStatus toOtherCluster)
    {
        Handshake hello = Hello with { Purpose = (ConnectionPurpose)purpose };
        Assert.Equal((toRemoved, toOtherCluster), (Judge(hello), Judge(hello with { ClusterId = 8 })));
        Assert.Equal(HandshakeStatus.UnknownVersion, Judge(hello with { Version = 1 }));
    }

    [Fact]
    public void It_must_be_from_another_member_and_for_this_one()
    {
        Assert.Equal(HandshakeStatus.WrongMember, Judge(Hello with { To = Second }));
        Assert.Equal(HandshakeStatus.Malformed, Judge(Hello with { From = Self }));
        Assert.Equal(HandshakeStatus.Malformed, Judge(Hello with { From = MemberId.None }));
    }

    private static HandshakeStatus Judge(Handshake hello) =>
        hello.Judge(7, Self, static (from, incarnation) => from == Third && incarnation == 9 ? HandshakeStatus.Removed : HandshakeStatus.Welcome);
}
