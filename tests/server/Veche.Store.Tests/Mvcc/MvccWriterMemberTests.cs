using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Store.Integrity;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Mvcc;

public sealed class MvccWriterMemberTests
{
    private readonly WriterHarness _store = new();

    [Fact]
    public void A_member_changes_only_the_attributes_that_it_names()
    {
        var all = new MemberAttributes { Id = 1, Name = "n", Zone = "z", Incarnation = 7, PeerUrls = { "p" }, ClientUrls = { "c" } };
        Assert.Equal(all, _store.Writer.SetMember(all));
        Assert.True(_store.Writer.ChangedMembers);
        Assert.False(_store.Commit().Writer.ChangedMembers);
        Assert.Equal(all, _store.Writer.SetMember(new() { Id = 1 }));

        _store.Writer.SetMember(new() { Id = 1, Incarnation = 7, Zone = "y" });
        _store.Writer.UpdateMember(new() { Id = 1, PeerUrls = { "q" } });
        (all.Zone, all.PeerUrls[0]) = ("y", "q");
        Assert.Equal([all], Commit());
    }

    [Fact]
    public void A_change_adds_promotes_and_removes_several_members()
    {
        Change(new() { Added = { Learners(1, 2, 3, 4, 5) }, Promoted = { 9, 1, 2 }, Removed = { 4, 5 } });
        Assert.Same(StoreErrors.MemberNotFound, _store.Writer.UpdateMember(new() { Id = 4 }));
        Assert.Equal([(1UL, false), (2UL, false), (3UL, true)], Commit().Select(static member => (member.Id, member.PromoteWhenReady)));
        Assert.Same(StoreErrors.MemberNotFound, _store.Writer.UpdateMember(new() { Id = 5 }));
    }

    [Fact]
    public void A_forced_cluster_has_the_same_members_and_hash_wherever_batches_end()
    {
        MembershipChange[] changes = [new() { Added = { Learners(1, 2, 3) } }, new() { Added = { Learners(4, 5) }, Removed = { 3 } }, new() { Only = 2 }];
        HashSet<ulong> hashes = [];
        for (int cut = 0; cut < changes.Length; cut++)
        {
            var store = new WriterHarness();
            var hash = new AppliedHash();
            store.Engine.Batch.Hash = hash;
            Array.ForEach(changes[..cut], change => store.Writer.ChangeMembership(change.ToByteArray()));
            store.Commit();
            Array.ForEach(changes[cut..], change => store.Writer.ChangeMembership(change.ToByteArray()));
            Assert.Equal([1, 3, 4, 5], store.Commit().Engine.Pairs(KeyLayout.Removed).Select(static pair => (int)pair.Key[^1]));
            Assert.Equal(KeyLayout.MemberKey(2), Assert.Single(store.Engine.Pairs(KeyLayout.Member)).Key);
            hashes.Add(hash.Value);
        }

        Assert.Single(hashes);
    }

    private static IEnumerable<MemberAttributes> Learners(params ulong[] ids) =>
        ids.Select(static id => new MemberAttributes { Id = id, PromoteWhenReady = true });

    private void Change(MembershipChange change) => _store.Writer.ChangeMembership(change.ToByteArray());

    private List<MemberAttributes> Commit() =>
        _store.Commit().Engine.Pairs(KeyLayout.Member).ConvertAll(static pair => MemberAttributes.Parser.ParseFrom(pair.Value));
}
