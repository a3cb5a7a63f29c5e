using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Store;
using Veche.Store.Auth;
using Veche.Store.Watching;

namespace Veche.Server.Tests.Auth;

/// <summary>Which changes of users and roles end a stream on which alice watches.</summary>
public sealed class WatchAccessTests : IDisposable
{
    private readonly LaggingMember _member = new();

    public WatchAccessTests()
    {
        _member.AddUsers();
        _member.TokenFor("alice");
        Put();
    }

    private static AuthCommand RevokeRole => new() { UserRevokeRole = new() { Name = "alice", Role = "r" } };

    private Caller Alice => new() { User = "alice", Revision = _member.Store.Auth.Revision };

    public void Dispose() => _member.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_unrelated_change_ends_only_a_stream_that_several_users_share(bool isShared)
    {
        WatchAccess access = Watch(_member.Context.Watches, isShared);
        Assert.True(Delivers(access));
        Change(new() { RoleAdd = new() { Name = "s" } });
        Put();
        Assert.Equal(!isShared, Delivers(access));
    }

    [Fact]
    public void A_shared_stream_goes_on_when_authentication_is_turned_off()
    {
        WatchAccess access = Watch(_member.Context.Watches, isShared: true);
        Change(new() { Disable = new() });
        Assert.True(Delivers(access));
    }

    [Fact]
    public void A_new_password_ends_a_stream_although_it_has_a_newer_watch()
    {
        WatchAccess access = Watch(_member.Context.Watches);
        Change(new() { UserChangePassword = new() { Name = "alice" } });
        access.Create(new() { Key = B("b") }, Alice);
        Assert.False(Delivers(access));
    }

    [Fact]
    public void A_revision_that_is_sent_as_one_large_message_is_withheld_too()
    {
        ByteString value = ByteString.CopyFrom(new byte[1 << 20]);
        _member.Do(new() { Txn = new() { Success = { "abcd".Select(key => new RequestOp { RequestPut = new() { Key = B($"{key}"), Value = value } }) } } });
        WatchAccess access = Watch(_member.Context.Watches);
        Change(RevokeRole);
        Assert.False(Delivers(access));
    }

    [Fact]
    public void A_revocation_while_events_are_read_withholds_them() =>
        Assert.False(Delivers(Watch(new WatchHub(new InterruptedHistory(_member.Store, () => Change(RevokeRole))))));

    [Fact]
    public void A_revoked_watch_that_ends_during_the_pump_does_not_get_its_last_events()
    {
        WatchAccess? access = null;
        var hub = new WatchHub(new InterruptedHistory(_member.Store, () => Array.ForEach([0L, 1L], access!.Stream.Cancel)));
        _member.Store.EventSink = hub;
        access = Watch(hub);
        access.Create(new() { Key = B("a") }, Alice);
        Change(RevokeRole);
        Put();
        Assert.False(Delivers(access));
    }

    /// <summary>True when a pump gives events, and false when it ends the stream.</summary>
    private static bool Delivers(WatchAccess access)
    {
        List<WatchResponse> responses = [];
        try
        {
            access.Pump(responses, takesMessage: true, out _);
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }

        Assert.Contains(responses, static response => response.Events.Count > 0);
        return true;
    }

    /// <summary>From the last write on, so that the first pump reads the history.</summary>
    private WatchAccess Watch(WatchHub hub, bool isShared = false)
    {
        var access = new WatchAccess(_member.Store, hub.OpenStream(static () => { }, int.MaxValue), isShared);
        access.Create(new() { Key = B("a"), RangeEnd = B("m"), StartRevision = _member.Store.CurrentRevision }, Alice);
        return access;
    }

    private void Put() => _member.Do(new() { Put = new() { Key = B("a") } });

    private void Change(AuthCommand command) => _member.Do(new() { Auth = command });

    private sealed class InterruptedHistory(KeyValueStore store, Action beforeRead) : IEventHistory
    {
        public long CurrentRevision => store.CurrentRevision;

        public long CompactRevision => store.CompactRevision;

        public AuthView Auth => store.Auth;

        public KeyValue? Previous(ByteString key, long beforeRevision) => store.Previous(key, beforeRevision);

        public long ReadEvents(ByteString key, ByteString rangeEnd, long fromRevision, long throughRevision, int maxEvents, long maxBytes, List<Event> into)
        {
            beforeRead();
            return store.ReadEvents(key, rangeEnd, fromRevision, throughRevision, maxEvents, maxBytes, into);
        }
    }
}
