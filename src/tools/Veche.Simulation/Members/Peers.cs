using Veche.Api.Commands;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;
using Veche.Store.Members;

namespace Veche.Simulation.Members;

/// <summary>
/// How a member finds and admits the others in a world with addresses, with the server's own roster, address book and handshake. A message leaves only on a
/// connection. A connection lasts until one of the two processes ends, or its receiver learns that the sender was removed.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="self">Whose they are.</param>
/// <param name="initialUrls">The members as its flags had them, or the cluster when it joined.</param>
internal sealed class Peers(StoreScenario world, Member self, IReadOnlyDictionary<MemberId, string> initialUrls)
{
    private const long RedialNs = 100_000_000;
    private const long PublishAgainNs = 1_000_000_000;

    /// <summary>To which start of a peer there is a connection.</summary>
    private readonly Dictionary<MemberId, int> _connected = [];
    private readonly Dictionary<MemberId, long> _redialAtNs = [];
    private MemberRoster? _roster;
    private AddressBook<string>? _book;
    private long _publishAtNs;

    /// <summary>Where the member listens.</summary>
    public string Url { get; set; } = initialUrls[self.Id];

    public IReadOnlyDictionary<MemberId, string> InitialUrls => initialUrls;

    /// <summary>The number that was made with its log.</summary>
    public ulong LogIncarnation { get; private set; }

    /// <summary>A process has opened its log and state.</summary>
    public void Open(WriteAheadLog log, RaftStart start)
    {
        LogIncarnation = self.Host.Opened.Incarnation.Value;
        _roster = new MemberRoster(self.Store);
        _roster.Recover(log, start);
        _book = new AddressBook<string>(member => member == self.Id ? [.. StoredUrlsOf(member), Url] : StoredUrlsOf(member));
        _connected.Clear();
        _redialAtNs.Clear();
    }

    public void Observe(LogWrite write) => _roster!.Observe(write);

    /// <summary>What its own disk says of a member's address.</summary>
    public List<string> StoredUrlsOf(MemberId member) => _roster!.PeerUrlsOf(member, initialUrls.GetValueOrDefault(member));

    /// <summary>The answer to a process that connects.</summary>
    public HandshakeStatus Answer(Handshake hello) => hello.Judge(self.Host.ClusterId, self.Id, _roster!.Admit);

    /// <summary>What it says first to a member.</summary>
    public Handshake HelloTo(MemberId member) => new(Handshake.CurrentVersion, ConnectionPurpose.Messages, self.Host.ClusterId, self.Id, member, LogIncarnation);

    /// <summary>True when there is a connection to a member, or one can be made now.</summary>
    public bool Connect(Member to)
    {
        if (to.IsRunning && _connected.GetValueOrDefault(to.Id) == to.Incarnation)
        {
            return true;
        }

        if (_redialAtNs.GetValueOrDefault(to.Id) > world.NowNs)
        {
            return false;
        }

        _redialAtNs[to.Id] = world.NowNs + RedialNs;
        return !_roster!.IsRemoved(to.Id) && _book!.CandidatesOf(to.Id).Exists(url => Dial(to.Id, url));
    }

    /// <summary>What a server does in the background: keeps its links up, publishes who it is, and acts on removals.</summary>
    public void Sweep()
    {
        foreach (MemberId member in self.Core.Configuration.AllMembers.Where(member => member != self.Id))
        {
            Connect(world.Find(member)!);
        }

        foreach (Member removed in world.Members.Where(member => member.IsRunning && self.Store.RemovedMembers.Contains(member.Id.Value)))
        {
            if (_roster!.IsRemoved(removed.Id))
            {
                removed.Peers!._connected.Remove(self.Id);
                if (removed == self)
                {
                    Expel();
                }
            }
        }

        Publish();
    }

    private bool Dial(MemberId member, string url)
    {
        Member? listener = world.Members.FirstOrDefault(other => other.State == MemberState.Up && other.Peers!.Url == url);
        if (listener is null || world.Network.Between(self.Number, listener.Number).Blocks > 0)
        {
            return false;
        }

        HandshakeStatus answer = listener.Peers!.Answer(HelloTo(member));
        world.Count($"handshakes answered with {answer}");
        world.PeerRules.Answered(listener, self, answer);
        if (answer == HandshakeStatus.Removed)
        {
            Expel();
        }

        if (answer != HandshakeStatus.Welcome)
        {
            return false;
        }

        _connected[member] = listener.Incarnation;
        listener.Peers._book!.Advertised(self.Id, _book!.CandidatesOf(self.Id));
        listener.Peers._redialAtNs.Remove(self.Id);
        if (!StoredUrlsOf(member).Contains(url))
        {
            world.Count("peers found by the address that they advertise");
        }

        return true;
    }

    private void Expel() => self.Host.After(0, () =>
    {
        world.PeerRules.Expelled(self);
        world.Count("removed members stopped");
        self.Host.Retire();
    });

    private void Publish()
    {
        MemberAttributes? known = self.Store.Members.FirstOrDefault(member => member.Id == self.Id.Value);
        if (known is { Incarnation: not 0 } || self.IsQuarantined || self.Core.Leader.IsNone || world.NowNs < _publishAtNs)
        {
            return;
        }

        _publishAtNs = world.NowNs + PublishAgainNs;
        var attributes = new MemberAttributes { Id = self.Id.Value, Incarnation = LogIncarnation };
        if (known is not { PeerUrls.Count: > 0 })
        {
            attributes.PeerUrls.Add(Url);
        }

        self.Administer(new Command { Member = attributes, Caller = self.Itself });
    }
}
