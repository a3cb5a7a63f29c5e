using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Auth;
using static Veche.Store.Tests.Auth.AuthCommands;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Auth;

/// <summary>Users change while other threads recognise callers and read.</summary>
public sealed class AuthRaceTests
{
    [Theory]
    [InlineData("password")]
    [InlineData("deletion")]
    [InlineData("snapshot")]
    [InlineData("source")]
    public void Tokens_end_before_the_new_revision_of_users_shows(string change)
    {
        using StoreHarness store = Enabled(), ahead = Enabled();
        ulong before = store.Store.Auth.Revision;
        var observer = new Observer(store.Store);
        store.Store.AuthObserver = observer;
        switch (change)
        {
            case "snapshot":
                ahead.Auth(ChangePassword("alice", "new"), "root");
                Install(ahead, store);
                break;
            case "source":
                store.As("root", new Command { Standby = new() { Follow = new() { Source = new(), IsSuperseded = true } } });
                var changes = new StandbyCommand.Types.Changes { After = 1, Users = new SourceUsers { Revision = before + 1 } };
                store.As("root", new Command { Standby = new() { Generation = 1, Changes = changes } });
                break;
            default:
                store.Auth(change == "password" ? ChangePassword("alice", "new") : DeleteUser("alice"), "root");
                break;
        }

        Assert.Equal([before], observer.EndedAt);
        Assert.Equal(before + 1, store.Store.Auth.Revision);
    }

    [Fact]
    public void A_write_behind_a_snapshot_is_judged_by_the_snapshots_users()
    {
        using StoreHarness store = Enabled(), ahead = Enabled();
        ahead.Auth(RevokeRole("alice", "writer"), "root");
        Install(ahead, store);
        Assert.Equal(AuthErrors.PermissionDenied, store.As("alice", PutOf("k", "1")));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void Every_kind_of_read_refuses_a_caller_of_another_revision_of_users(int offset)
    {
        using StoreHarness store = Enabled();
        store.As("alice", PutOf("k", "1"));
        var caller = new Caller { User = "alice", Revision = (ulong)((long)store.Store.Auth.Revision + offset) };
        var range = new RangeRequest { Key = B("a"), RangeEnd = B("b") };
        var transaction = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        Func<object>[] reads =
        [
            () => store.Store.Range(new RangeRequest { Key = B("k") }, caller),
            () => store.Store.Range(range, caller),
            () => store.Store.OpenRange(range, caller),
            () => store.Store.OpenRangeMessage(range, caller),
            () => store.Store.ReadTransaction(transaction, caller),
            () => store.Store.OpenTransactionMessage(transaction, caller),
        ];
        Assert.All(reads, static read => Assert.Same(AuthErrors.OldRevision, Assert.Throws<StoreException>(read).Error));
    }

    private static void Install(StoreHarness from, StoreHarness to)
    {
        using var image = new MemoryStream();
        using (Replica.IStateImage captured = from.Store.Capture())
        {
            captured.WriteTo(image);
        }

        image.Position = 0;
        to.Store.Restore(image, from.Store.Applied);
    }

    private sealed class Observer(KeyValueStore store) : IAuthObserver
    {
        /// <summary>The revision of users that a reader saw when tokens ended.</summary>
        public List<ulong> EndedAt { get; } = [];

        public void TokenIssued(string user, string token, long index) => Assert.Fail("no token was asked for");

        public void UserInvalidated(string user) => Reset();

        public void Reset() => EndedAt.Add(store.Auth.Revision);
    }
}
