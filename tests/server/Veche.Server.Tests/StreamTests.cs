using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests;

/// <summary>What watches and keep-alives say when something comes in between.</summary>
public sealed class StreamTests : IDisposable
{
    private const long Lease = 7;

    private readonly LaggingMember _member = new();

    public StreamTests()
    {
        _member.Apply(new Command { LeaseGrant = new LeaseGrantRequest { ID = Lease, TTL = LaggingMember.TtlSeconds } });
        _member.Apply(new Command { Put = new PutRequest { Key = B("a"), Lease = Lease } });
    }

    public void Dispose() => _member.Dispose();

    [Fact]
    public async Task A_watch_that_cannot_be_told_what_happens_ends_so_that_its_client_resumes() =>
        Assert.Equal(
            (StatusCode.Unavailable, "veche: the watch cannot continue on this member: broken"),
            await LaggingMember.RefusedAsync(() => _member.WatchInVainAsync(new InvalidDataException("broken"))));

    [Fact]
    public async Task A_lease_is_called_gone_only_when_its_keys_are()
    {
        _member.LetLeasesRunOut();
        _member.Later = (2, new Command { LeaseRevoke = new LeaseRevokeRequest { ID = Lease } });
        Assert.Equal(0, await _member.KeepAliveAsync(Lease));
        Assert.Null(_member.Store.FindLease(Lease));
    }

    /// <summary>Otherwise a client could hear that its lease lives at a revision at which it had ended.</summary>
    [Fact]
    public async Task A_keep_alive_names_no_revision_later_than_the_renewal()
    {
        long before = _member.Store.CurrentRevision;
        _member.AcknowledgeCommand(new Command { Put = new PutRequest { Key = B("b") } });
        LeaseKeepAliveResponse answer = Assert.Single(await _member.KeepAliveAsync([Lease]));
        Assert.Equal((LaggingMember.TtlSeconds, before, before + 1), (answer.TTL, answer.Header.Revision, _member.Store.CurrentRevision));
    }
}
