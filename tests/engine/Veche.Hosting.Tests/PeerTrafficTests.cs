using System.Net;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;
using Veche.Replica.Wire;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>The messages and calls that member 1 sends to a listener of the test.</summary>
public sealed class PeerTrafficTests : IAsyncDisposable
{
    private readonly HostParts _parts = new();
    private readonly ListeningPeer _peer = new(Two);
    private readonly SweepTimer _sweeps = new(static () => { });
    private readonly CallTable _calls;

    public PeerTrafficTests()
    {
        var handler = new PeerCalls(application: null);
        handler.Add(new PeerCall([1], static (from, request, _) => new((byte[])[(byte)from.Value, .. request.Span])));
        _calls = new CallTable(One, handler, _parts.Links, _parts.Life, _sweeps, _parts.Clock, timeoutMs: 100, firstNumber: 500);
    }

    public async ValueTask DisposeAsync()
    {
        await _parts.DisposeAsync();
        await _peer.DisposeAsync();
        await _sweeps.DisposeAsync();
    }

    [Fact]
    public async Task What_the_kernel_does_not_take_at_once_follows_in_order_and_every_byte_is_counted()
    {
        PeerLink link = await ConnectAsync();
        var random = new Random(1);
        PeerMetrics metrics = _parts.Metrics.OfPeer(Two);
        for (int burst = 0; burst < 2; burst++)
        {
            var reading = new TaskCompletionSource();
            _peer.Reading = reading.Task;
            List<int> lengths = [];
            long sentBefore = metrics.SentBytes;
            while (lengths.Sum() - (metrics.SentBytes - sentBefore) < 500_000)
            {
                lengths.Add(random.Next(80_000));
                Assert.True(link.Write(lengths[^1], WriteFilled));
                link.Flush();
            }

            reading.SetResult();
            foreach (int length in lengths)
            {
                byte[] body = (await _peer.NextAsync()).Body;
                Assert.Equal((length, false), (body.Length, body.AsSpan().ContainsAnyExcept((byte)length)));
            }
        }

        await UntilAsync(() => metrics.SentBytes == _peer.Metrics.PeerReceivedBytes);
    }

    [Fact]
    public async Task After_bulk_heartbeats_and_small_calls_pass_what_waits_and_both_connections_end_with_the_link()
    {
        PeerLink link = await ConnectAsync();
        Assert.Same(link, link.Control);
        link.Write(20_000, WriteFilled);
        await UntilAsync(() => link.Control != link);
        var heartbeat = new Heartbeat(One, Two, 1, 0, Round: 1);
        Send(PeerMessage.Of(heartbeat));
        Assert.Equal(heartbeat, PeerCodec.Decode(One, Two, (await _peer.NextAsync()).Body).Body);
        Task call = AskAsync(Two, new byte[4096]);
        Assert.Equal(FrameKind.Call, (await _peer.NextAsync()).Kind);
        _parts.Links.Remove(Two);
        Assert.Null(_parts.Links.Find(Two));
        Assert.Equal(RefusalReason.TimedOut, await RefusalOfAsync(() => call));
        await UntilAsync(() => !_peer.Listener.IsConnectedFrom(One));
    }

    [Fact]
    public async Task A_lineage_is_sent_when_it_changes_and_again_on_a_new_connection()
    {
        Lineage first = Lineage.Empty.Append(new LogPosition(1, 2), 7), second = first.Append(new LogPosition(5, 3), 8);
        async Task ExpectAsync(Lineage? lineage, bool isSent)
        {
            Send(PeerMessage.Of(new Heartbeat(One, Two, 1, 0, 0)) with { Lineage = lineage });
            Assert.True(!isSent || lineage!.IsSameAs(LineageFrame.TryRead((await _peer.NextAsync()).Body)!));
            Assert.Equal(FrameKind.Message, (await _peer.NextAsync()).Kind);
        }

        PeerLink link = await ConnectAsync();
        await ExpectAsync(first, isSent: true);
        await ExpectAsync(null, isSent: false);
        await ExpectAsync(first, isSent: false);
        await ExpectAsync(second, isSent: true);
        _parts.Time.Advance(TimeSpan.FromSeconds(1));
        link.Probe();
        _peer.Listener.Disconnect(One);
        Assert.Equal(Two, (await _parts.NextAsync<ReplicaInput.Unreachable>()).Member);
        await link.Opened;
        Assert.Equal((_parts.Clock.NowNs, _peer.Address, 2), (link.ConnectedSinceNs, link.Address, _parts.TimesLogged("connected to member 2")));
        await ExpectAsync(second, isSent: true);
        await link.DisposeAsync();
        Assert.Equal((0, null, false), (link.ConnectedSinceNs, link.Address, link.Opened.IsCompleted));
    }

    [Fact]
    public async Task A_link_skips_an_address_of_another_member_and_drops_a_connection_with_too_much_unsent()
    {
        await using var other = new ListeningPeer(Three);
        var addresses = new AddressBook<DnsEndPoint>(_ => [other.Address, _peer.Address]);
        await using var link = new PeerLink(Two, _parts.Dialer, addresses, new PeerMetrics(Two), static _ => { }) { MaxUnsentBytes = 100 };
        await link.Opened;
        Task closed = link.Closed;
        link.Write(100 - Frames.HeaderLength, WriteFilled);
        link.Flush();
        await _peer.NextAsync();
        Assert.Equal((_peer.Address, false), (link.Address, closed.IsCompleted));
        link.Write(101 - Frames.HeaderLength, WriteFilled);
        await closed;
    }

    [Fact]
    public async Task One_flush_reaches_every_member_and_only_one_that_closes_without_an_answer_counts_as_gone()
    {
        await using ListeningPeer third = new(Three), gone = new(Four, static options => options with { Hears = static _ => false });
        await ConnectAsync();
        third.Admit = (_, _) =>
        {
            third.Admit = static (_, _) => HandshakeStatus.Welcome;
            return HandshakeStatus.WrongCluster;
        };
        _parts.Addresses.Set(Three, third.Address);
        _parts.Links.Add(Three);
        await _parts.Links.Find(Three)!.Opened;
        _parts.Links.Send(PeerMessage.Of(new Heartbeat(One, Two, 1, 0, 0)));
        Send(PeerMessage.Of(new Heartbeat(One, Three, 1, 0, 0)));
        await Task.WhenAll(_peer.NextAsync(), third.NextAsync());

        _parts.Addresses.Set(Four, gone.Address);
        _parts.Links.Add(Four);
        Assert.Equal(Four, (await _parts.NextAsync<ReplicaInput.Disconnected>()).Member);
        await _parts.Links.CloseAsync();
    }

    [Fact]
    public async Task Commands_that_find_no_connection_are_handed_back()
    {
        for (int dropped = 1; dropped <= 2; dropped++)
        {
            Send(PeerMessage.Of(One, Three, new ForwardedCommands(9, 1, [CommandAt(1).Data, CommandAt(2).Data])));
            PeerMessage back = (await _parts.NextAsync<ReplicaInput.Received>()).Message;
            Assert.Equal((Three, One, dropped), (back.From, back.To, _parts.Metrics.OfPeer(Three).DroppedMessages));
            Assert.Equal([101, 102], Assert.IsType<RefusedCommands>(back.Body).Sequences);
            Assert.NotNull(_parts.Links.Find(Three));
        }
    }

    [Fact]
    public async Task There_is_one_link_to_each_other_member_and_no_new_one_after_the_stop()
    {
        PeerLink link = await ConnectAsync();
        _parts.Links.Follow(Configuration.Of([One, Two], learners: [Three]));
        await _parts.Links.CloseAsync();
        _parts.Links.Add(Four);
        Assert.Equal([Two, Three], Voters(4).AllMembers.Where(member => _parts.Links.Find(member) is not null));
        Assert.Equal((link, false), (_parts.Links.Find(Two), link.IsConnected));
    }

    [Fact]
    public async Task Calls_are_answered_in_any_order_and_the_rest_end_at_their_deadline_or_the_stop()
    {
        await ConnectAsync();
        List<(Task<byte[]> Answer, byte[] Id)> calls = [];
        long startNs = _parts.Clock.NowNs;
        for (int i = 0; i < 7; i++)
        {
            Task<byte[]> answer = AskAsync(Two, new byte[i]);
            byte[] body = (await _peer.NextAsync()).Body;
            Assert.Equal(new byte[i], body[8..]);
            calls.Add((answer, body[..8]));
            _parts.Time.Advance(TimeSpan.FromMilliseconds(1));
        }

        _calls.OnReply(Two, [.. calls[2].Id, 1, .. "why"u8]);
        _calls.OnReply(Two, [.. calls[0].Id, 0]);
        _calls.OnReply(Two, [.. calls[1].Id, 0, 5]);
        _calls.Sweep(startNs + 104_000_000);
        Assert.True(_calls.AnyWaiting);
        _calls.FailAll(new IOException());
        Assert.Equal([[], [5]], await Task.WhenAll(calls[0].Answer, calls[1].Answer));
        Assert.Equal("why", (await Assert.ThrowsAsync<RefusedException>(() => calls[2].Answer)).Message);
        Assert.Equal(
            [RefusalReason.Unreachable, RefusalReason.TimedOut, RefusalReason.TimedOut, RefusalReason.Stopping, RefusalReason.Stopping],
            await Task.WhenAll(calls[2..].Select(static call => RefusalOfAsync(() => call.Answer))));
        Assert.False(_calls.AnyWaiting);
    }

    [Fact]
    public async Task A_call_that_cannot_leave_is_refused_at_once_and_a_member_answers_its_own()
    {
        _parts.Links.Add(Three);
        Assert.Equal(RefusalReason.Unreachable, await RefusalOfAsync(() => AskAsync(Three, [1])));
        Assert.Equal(RefusalReason.Unreachable, await RefusalOfAsync(() => AskAsync(Four, [1])));
        Assert.False(_calls.AnyWaiting);
        Assert.Equal([1, 1, 9], await AskAsync(One, [1, 9]));
        _parts.Life.Fail(new IOException());
        Assert.Equal(RefusalReason.Stopping, await RefusalOfAsync(() => AskAsync(One, [1])));
    }

    [Fact]
    public async Task A_caller_gets_the_handlers_answer_or_error_however_many_were_answered_before()
    {
        await ConnectAsync();
        byte[] id = BitConverter.GetBytes(77L);
        for (int i = 0; i < 17_000; i++)
        {
            _calls.OnCall(Four, [.. id, 1]);
        }

        _calls.OnCall(Two, [.. id, 1, 9]);
        Assert.Equal([.. id, 0, 2, 1, 9], (await _peer.NextAsync()).Body);
        _calls.OnCall(Two, id);
        byte[] refusal = (await _peer.NextAsync()).Body;
        Assert.Equal([.. id, 1, .. "this member answers no calls of this kind"u8], refusal);
        Assert.Throws<InvalidDataException>(() => _calls.OnCall(Two, new byte[7]));
        Assert.Throws<InvalidDataException>(() => _calls.OnReply(Two, id));
    }

    [Theory]
    [InlineData(HandshakeStatus.Removed, PeerVerdict.Removed)]
    [InlineData(HandshakeStatus.LostItsDisk, PeerVerdict.LostItsDisk)]
    [InlineData(HandshakeStatus.WrongCluster, null)]
    internal async Task Only_a_refusal_of_this_members_id_is_a_verdict_on_it(HandshakeStatus answer, PeerVerdict? verdict)
    {
        _peer.Admit = (_, _) => answer;
        Task dial = _parts.Dialer.DialAsync(Two, _peer.Address, ConnectionPurpose.Messages, default);
        Assert.Equal(answer, (await Assert.ThrowsAsync<PeerRefusedException>(() => dial)).Status);
        Assert.Equal(verdict is { } given ? [(given, Two)] : [], _parts.Refusals.Select(static refusal => (refusal.Verdict, refusal.Member)));
    }

    [Fact]
    public void An_outage_is_logged_once_and_as_a_warning_when_it_lasts_a_minute_or_the_peer_refuses()
    {
        LogLevel? Fail(Exception failure, int afterMs = 0)
        {
            _parts.Logged.Lines.Clear();
            _parts.Time.Advance(TimeSpan.FromMilliseconds(afterMs));
            _parts.Dialer.Note(Two, failure);
            return _parts.Logged.Lines.Select(static line => (LogLevel?)line.Level).SingleOrDefault();
        }

        var away = new IOException("away");
        Assert.Null(Fail(new OperationCanceledException()));
        Assert.Equal((LogLevel.Information, null, LogLevel.Warning, null), (Fail(away), Fail(away, 59_999), Fail(away, 1), Fail(away, 1)));
        _parts.Dialer.Connected(Two);
        Assert.Equal((LogLevel.Information, LogLevel.Information), (Fail(away), Fail(new IOException("another reason"))));
        Assert.Equal(LogLevel.Warning, Fail(new PeerRefusedException(HandshakeStatus.WrongCluster, "refused")));
    }

    private static void WriteFilled(SendBuffer buffer, int length)
    {
        int start = buffer.BeginFrame(FrameKind.Message);
        buffer.GetSpan(length)[..length].Fill((byte)length);
        buffer.Advance(length);
        buffer.EndFrame(start);
    }

    private async Task<byte[]> AskAsync(MemberId to, byte[] request) => (await _calls.AskAsync(to, request, default)).ToArray();

    private void Send(PeerMessage message)
    {
        _parts.Links.Send(message);
        _parts.Links.Flush();
    }

    private async Task<PeerLink> ConnectAsync()
    {
        _parts.Addresses.Set(Two, _peer.Address);
        _parts.Links.Add(Two);
        PeerLink link = _parts.Links.Find(Two)!;
        await link.Opened;
        return link;
    }
}
