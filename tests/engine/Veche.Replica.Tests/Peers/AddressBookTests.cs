using Veche.Raft;
using Veche.Replica.Peers;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Peers;

public sealed class AddressBookTests
{
    private readonly AddressBook<string> _book = new(static member => member == Second ? ["stored"] : []);

    [Fact]
    public void The_applications_address_comes_first_and_the_peers_latest_word_last()
    {
        _book.Found(Second, "old");
        _book.Advertised(Second, ["advertised", "stored"]);
        _book.Set(Second, "set");
        Assert.Equal(["set", "stored", "advertised"], _book.CandidatesOf(Second));
        Assert.Empty(_book.CandidatesOf(Third));
    }

    [Fact]
    public void Advertised_addresses_are_kept_for_as_many_peers_as_a_cluster_can_have()
    {
        for (ulong id = 1; id <= Configuration.MaxMembers; id++)
        {
            _book.Found(new MemberId(id), "found");
        }

        _book.Found(Second, "moved");
        Assert.Single(_book.CandidatesOf(Third));
        _book.Found(new MemberId(5000), "new");
        Assert.Empty(_book.CandidatesOf(Third));
        Assert.Single(_book.CandidatesOf(new MemberId(5000)));
    }
}
