using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.V1;
using Veche.Store.Auth;
using Veche.Store.Sessions;
using Veche.Store.Tests.Auth;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Sessions;

/// <summary>Who may ask for the outcome of a request, and what the answer says.</summary>
public sealed class OutcomeQueryTests
{
    [Fact]
    public void Only_the_user_who_opened_a_session_may_use_it()
    {
        using StoreHarness store = AuthCommands.Enabled();
        store.As("alice", OpenOf(7));
        Assert.Null(store.Store.FindOutcome(7, 1, store.By("alice")));
        Assert.Equal(SessionErrors.NotYours, RefusalOf(() => store.Store.FindOutcome(7, 1, store.By("root"))));
        Assert.Equal(AuthErrors.UserEmpty, RefusalOf(() => store.Store.FindOutcome(7, 1)));
        Assert.Equal(AuthErrors.OldRevision, RefusalOf(() => store.Store.FindOutcome(7, 1, new Caller { User = "alice", Revision = 99 })));
        Command[] uses = [InSession(7, 1, PutOf("k", "1")), Settle(2), new() { Session = new() { Close = new() { Id = 7 } } }];
        Assert.All(uses, use => Assert.Equal(SessionErrors.NotYours, store.As("root", use)));
        Assert.All(uses, use => Assert.IsNotType<StoreError>(store.As("alice", use)));
        Assert.All(uses, use => Assert.Equal(SessionErrors.Unknown, store.As("alice", use)));
    }

    [Fact]
    public void An_outcome_can_be_asked_for_within_the_window()
    {
        using StoreHarness store = InMemory();
        store.DoAll([OpenOf(7), Settle(SessionLimits.Window + 5)]);
        (long, StoreError?)[] cases = [(-1, SessionErrors.BadSequence), (0, SessionErrors.BadSequence), (5, SessionErrors.TooOld), (6, null)];
        foreach ((long sequence, StoreError? expected) in cases)
        {
            Assert.Equal(expected, RefusalOf(() => store.Store.FindOutcome(7, sequence)));
            Assert.Equal(expected, store.Do(Settle(sequence)) as StoreError);
        }
    }

    [Fact]
    public void An_outcome_names_the_entry_and_the_revision_or_the_reason()
    {
        using StoreHarness store = InMemory();
        store.DoAll([OpenOf(7), Settle(1), InSession(7, 2, PutOf("a", "1")), InSession(7, 3, RevokeOf(9)), PutOf("a", "2")]);
        AskOutcomeResponse[] outcomes = [.. Enumerable.Range(1, 3).Select(sequence => store.Store.FindOutcome(7, sequence)!)];
        Assert.Equal(
            [
                "3 Never 0 0 it had not happened when its outcome was settled, and from then on never will",
                "3 Happened 3 2 ",
                "3 Refused 4 0 etcdserver: requested lease not found",
            ],
            outcomes.Select(static told => $"{told.Header.Revision} {told.Outcome} {told.Index} {told.Revision} {told.Reason}"));
        Assert.Equal<object>(outcomes, store.DoAll([Settle(1), Settle(2), Settle(3)]));
    }

    [Fact]
    public void A_session_counts_only_for_requests_about_keys_and_leases()
    {
        using StoreHarness store = InMemory();
        Assert.IsType<AlarmResponse>(store.Do(InSession(7, 1, AlarmOf(AlarmType.Nospace, 1))));
        Assert.Equal(StoreErrors.UnknownCommand, store.Do(new Command { Session = new() }));
    }

    private static Command Settle(long sequence) => new() { Session = new() { Settle = new() { Id = 7, Sequence = sequence } } };
}
