using System.Collections.Concurrent;
using System.Net;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Health;
using Veche.Replica.Peers;
using Veche.Replica.Wire;

namespace Veche.Hosting.Peers;

/// <summary>
/// The links to all other members, and what goes out over them. The loop alone sends and flushes, so <see cref="_unflushed"/> is its own; any thread may look
/// a link up, make one or take one away.
/// </summary>
internal sealed class PeerLinks(
    ReplicaHostOptions options, IPeerRoster roster, AddressBook<DnsEndPoint> addresses, PeerDialer dialer, ReplicaLoop loop, ReplicaMetrics metrics,
    Func<bool> hasEntries, Func<MemberId, bool> isConnectedFrom)
{
    private readonly ConcurrentDictionary<MemberId, PeerLink> _links = [];
    private readonly HashSet<PeerLink> _unflushed = [];

    /// <summary>Held while a link is made, so that there are never two to one member, and none that is made behind the stop.</summary>
    private readonly Lock _making = new();
    private bool _isClosed;

    public long BufferBytes => _links.Values.Sum(static link => link.BufferBytes);

    /// <summary>This member is empty, and a listed one belongs to another cluster, as after a restore with another token. That one may have the data.</summary>
    public bool ForbidsFounding => !hasEntries() && _links.Values.Any(static link => link.IsOfAnotherCluster);

    /// <summary>Where a member is to be reached; null when that is not known.</summary>
    public DnsEndPoint? AddressOf(MemberId member) => Find(member)?.Address ?? addresses.CandidatesOf(member).FirstOrDefault();

    /// <summary>A member has connected and said where it listens.</summary>
    /// <exception cref="OtherFoundersException">Nothing that it sends may count.</exception>
    public void Greeted(MemberId member, Greeting greeting)
    {
        if (roster.Greet(member, greeting.Identities, hasEntries()) is not GreetingVerdict.Accepted and var verdict)
        {
            throw new OtherFoundersException(member, verdict);
        }

        addresses.Advertised(member, greeting.Addresses);
        Find(member)?.RetryNow();
    }

    /// <summary>Makes links to the members of the configuration in force.</summary>
    public void Follow(Configuration configuration)
    {
        foreach (MemberId member in configuration.AllMembers)
        {
            Add(member);
        }
    }

    public PeerLink? Find(MemberId member) => _links.GetValueOrDefault(member);

    /// <summary>Makes a link to a member, unless there is one.</summary>
    public void Add(MemberId member)
    {
        if (member == options.Id || _links.ContainsKey(member) || !roster.MayDial(member))
        {
            return;
        }

        lock (_making)
        {
            if (!_links.ContainsKey(member) && !_isClosed)
            {
                _links[member] = new PeerLink(member, dialer, addresses, metrics.OfPeer(member), OnLost, OnRefused)
                {
                    MaxUnsentBytes = options.Queues.UnsentBytes,
                };
            }
        }
    }

    /// <summary>Gives up connecting to a member.</summary>
    public void Remove(MemberId member)
    {
        if (_links.TryRemove(member, out PeerLink? link))
        {
            _ = link.DisposeAsync().AsTask();
        }
    }

    /// <summary>Writes a message to its member's link; <see cref="Flush"/> sends it. Called by the loop.</summary>
    public void Send(PeerMessage message)
    {
        if (message.Body is Heartbeat heartbeat)
        {
            metrics.OfPeer(message.To).HeartbeatSent(heartbeat.Term, MonotonicClock.Read(), options.HeartbeatIntervalMs * 1_000_000L);
        }

        if (!_links.TryGetValue(message.To, out PeerLink? link))
        {
            Add(message.To);
        }
        else if (message.Body is Heartbeat { Round: > 0 } or HeartbeatReply or ReadIndexRequest or ReadIndexReply or HealthReport)
        {
            link = link.Control;
        }

        if (link is not null && link.Write(message, static (buffer, sent) =>
        {
            if (sent.Body is DurableNotice or FailoverNotice or HealthReport or ProgressRequest or ProgressReply)
            {
                NoticeFrame.Write(buffer, sent);
                return;
            }

            int start = buffer.BeginFrame(FrameKind.Message);
            PeerCodec.Encode(sent, buffer);
            buffer.EndFrame(start);
        }, message.Lineage))
        {
            _unflushed.Add(link);
        }
        else
        {
            metrics.OfPeer(message.To).Dropped();
            if (Forwarder.RefusalOfUnsent(message) is { } refusal)
            {
                loop.Post(refusal);
            }
        }
    }

    /// <summary>Sends what was written since the last time. Called by the loop.</summary>
    public void Flush()
    {
        foreach (PeerLink link in _unflushed)
        {
            link.Flush();
        }

        _unflushed.Clear();
    }

    /// <summary>Closes all links; none is made any more.</summary>
    public async Task CloseAsync()
    {
        ICollection<PeerLink> links;
        lock (_making)
        {
            _isClosed = true;
            links = _links.Values;
        }

        foreach (PeerLink link in links)
        {
            await link.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void OnLost(MemberId member) => loop.Post(new ReplicaInput.Unreachable(member));

    private void OnRefused(MemberId member)
    {
        if (!isConnectedFrom(member))
        {
            loop.Post(new ReplicaInput.Disconnected(member));
        }
    }
}
