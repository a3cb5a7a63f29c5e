using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

public sealed class PeerIdentitiesTests
{
    private static readonly MemberId Self = new(1), Second = new(2), Third = new(3), Stranger = new(9);
    private static readonly Configuration Three = Configuration.Of([Self, Second, Third]), Two = Configuration.Of([Self, Second]);

    private MemoryDisk _disk = new(canCrash: true);

    [Fact]
    public void An_incarnation_is_durable_when_its_member_is_admitted()
    {
        Assert.True(Open().Admit(Second, 20));
        _disk = _disk.Crash(static () => false);
        Assert.False(Open().Admit(Second, 21));
        Assert.True(Open().Admit(Second, 20));
    }

    [Fact]
    public void A_process_that_is_no_member_may_be_emptied_and_is_not_believed()
    {
        PeerIdentities identities = Open();
        Assert.True(identities.Admit(Stranger, 90));
        Assert.True(identities.Admit(Stranger, 91));
        identities.Learn(Stranger, [new(Second, 21, PeerStanding.Member), new(new MemberId(8), 0, PeerStanding.Removed)]);
        Assert.True(identities.Admit(Second, 20));
        Assert.False(identities.IsRemoved(new MemberId(8)));
    }

    [Fact]
    public void A_peer_adds_to_what_is_known_and_overrules_nothing()
    {
        PeerIdentities identities = Open();
        Assert.True(identities.Admit(Third, 30));
        identities.Learn(Second, [new(Third, 31, PeerStanding.Removed), new(Stranger, 90, PeerStanding.Removed)]);
        Assert.Equal((true, false), (identities.Admit(Third, 30), identities.IsRemoved(Third)));
        Assert.Equal((false, true), (Open().Admit(Stranger, 91), Open().IsRemoved(Stranger)));
    }

    [Fact]
    public void Only_a_committed_configuration_removes_an_id()
    {
        PeerIdentities identities = Open();
        identities.Follow(Two, isCommitted: false);
        Assert.False(identities.IsRemoved(Third));
        identities.Follow(Two, isCommitted: true);
        Assert.True(identities.IsRemoved(Third));
    }

    [Fact]
    public void A_failed_save_is_reported_and_tried_again()
    {
        List<Exception> failures = [];
        var identities = new PeerIdentities(_disk, Self, failures.Add);
        _disk.SyncFailure = "no space";
        Assert.True(identities.Admit(Second, 20));
        Assert.Single(failures);
        _disk.SyncFailure = null;
        Assert.False(identities.Admit(Second, 21));
        Assert.False(Open().Admit(Second, 21));
    }

    [Fact]
    public void Damage_to_any_byte_of_the_file_is_refused_with_what_to_do()
    {
        Open();
        using IDiskFile file = _disk.Open(PeerIdentities.FileName);
        byte[] intact = new byte[file.Length];
        file.Read(0, intact);
        for (int offset = 0; offset < intact.Length; offset++)
        {
            file.Write(0, intact);
            file.Write(offset, [(byte)~intact[offset]]);
            Assert.Contains("Delete it", Assert.Throws<InvalidDataException>(Open).Message, StringComparison.Ordinal);
            file.Write(0, intact);
            file.Truncate(offset);
            Assert.Throws<InvalidDataException>(Open);
        }
    }

    private PeerIdentities Open()
    {
        var identities = new PeerIdentities(_disk, Self, static exception => Assert.Fail(exception.Message));
        identities.Follow(Three, isCommitted: true);
        return identities;
    }
}
