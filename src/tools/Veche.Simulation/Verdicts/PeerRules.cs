using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;
using Veche.Simulation.Members;

namespace Veche.Simulation.Verdicts;

/// <summary>What a member needs to find and admit its peers is as durable as the log entry that changed it. Held against the committed entries.</summary>
internal sealed class PeerRules(StoreScenario world)
{
    private readonly Dictionary<MemberId, (long Index, string Url)> _urls = [];
    private readonly Dictionary<MemberId, long> _publishedAt = [];

    /// <summary>From which index on a log shows by itself that a member's removal is committed.</summary>
    private readonly Dictionary<MemberId, long> _removalProvenAt = [];
    private readonly HashSet<MemberId> _everMembers = [.. world.Founders.AllMembers];
    private Configuration _configuration = world.Founders;
    private long _index;

    private Canon Canon => world.Judge.Canon;

    /// <summary>Where the committed entries have a member; null when they do not say.</summary>
    public string? UrlOf(MemberId member)
    {
        CatchUp();
        return _urls.TryGetValue(member, out (long Index, string Url) known) ? known.Url : null;
    }

    /// <summary>A new cluster goes on from a backup.</summary>
    public void Restored(Configuration founders)
    {
        CatchUp();
        _index = Lineage.Restored.Index;
        _configuration = founders;
        _everMembers.Clear();
        _everMembers.UnionWith(founders.AllMembers);
        _removalProvenAt.Clear();
        _publishedAt.Clear();
    }

    /// <summary>A running member knows, from its own disk, all that its log has been told about the others.</summary>
    public void Check(Member member)
    {
        // A state that is damaged, or about to be replaced by a snapshot, lacks what the log no longer has.
        if (!member.IsBelieved || member.Store.AwaitsState || member.Store.AppliedIndex < member.Issued.Base.Index)
        {
            return;
        }

        CatchUp();
        foreach (Member other in world.Members.Where(other => other != member && other.Host.ClusterId == member.Host.ClusterId))
        {
            CheckAddress(member, other.Id);
            Handshake hello = other.Peers!.HelloTo(member.Id);
            if (_removalProvenAt.TryGetValue(other.Id, out long removedAt) && Holds(member, removedAt) && member.Peers!.Answer(hello) != HandshakeStatus.Removed)
            {
                throw new ViolationException("a removed member is admitted", $"{member.Id} admits {other.Id}, although its log goes through {removedAt}");
            }

            if (other.State == MemberState.Ruined
                && Stays(member, other.Id)
                && _publishedAt.TryGetValue(other.Id, out long publishedAt)
                && Holds(member, publishedAt))
            {
                world.Count("handshakes of members with an empty disk");
                if (member.Peers!.Answer(hello with { Incarnation = hello.Incarnation + 1 }) == HandshakeStatus.Welcome)
                {
                    throw new ViolationException("a member that lost its disk is admitted", $"{member.Id} admits {other.Id}, published at {publishedAt}");
                }
            }
        }
    }

    /// <summary>A member has answered the handshake of one that has its disk.</summary>
    public void Answered(Member listener, Member caller, HandshakeStatus answer)
    {
        if (answer is HandshakeStatus.LostItsDisk or HandshakeStatus.Malformed or HandshakeStatus.UnknownVersion && listener != caller)
        {
            throw new ViolationException("a healthy member is refused", $"{listener.Id} answers {caller.Id} with {answer}");
        }
    }

    /// <summary>A member stops for good because it was told that it is removed.</summary>
    public void Expelled(Member member)
    {
        if (Canon.ConfigurationAt(Canon.CommittedIndex) is var committed && committed.Contains(member.Id))
        {
            throw new ViolationException("a member is told to stop that is still needed", $"{member.Id} stops as removed; committed is {committed}");
        }
    }

    private void CheckAddress(Member member, MemberId other)
    {
        if (!Stays(member, other) || !member.Core.Configuration.Contains(other))
        {
            return;
        }

        List<string> known = member.Peers!.StoredUrlsOf(other);
        if (known.Count == 0 || (_urls.TryGetValue(other, out (long Index, string Url) newest) && Holds(member, newest.Index) && !known.Contains(newest.Url)))
        {
            throw new ViolationException(
                "a member does not know where a peer is", $"{member.Id} looks for {other} at [{string.Join(", ", known)}], and its log has {UrlOf(other)}");
        }
    }

    /// <summary>The store forgets a leaving voter while the configuration is still joint (see <c>MemberRoster.Admit</c>).</summary>
    private bool Stays(Member member, MemberId other) => _configuration.Contains(other) && !member.Store.RemovedMembers.Contains(other.Value);

    private bool Holds(Member member, long index) => index <= Canon.CommittedIndex && member.Host.Durable.Holds(index, Canon.CommittedTerm(index));

    private void CatchUp()
    {
        while (_index < Canon.CommittedIndex)
        {
            (EntryKind kind, ReadOnlyMemory<byte> data) = Canon.EntryAt(++_index);
            if (kind == EntryKind.Configuration && ConfigurationEntry.TryDecode(data, out Configuration? configuration, out ReadOnlyMemory<byte> context))
            {
                Take(configuration, MembershipChange.Parser.ParseFrom(context.Span));
            }
            else if (kind == EntryKind.Command && CommandHeader.TryRead(data, out _, out _, out ReadOnlyMemory<byte> command))
            {
                Take(Command.Parser.ParseFrom(command.Span));
            }
        }
    }

    private void Take(Configuration configuration, MembershipChange change)
    {
        // A configuration proves that the one before it was committed; a forced one proves itself.
        foreach (MemberId gone in _everMembers.Where(member => !(change.Only != 0 ? configuration : _configuration).Contains(member)))
        {
            _removalProvenAt.TryAdd(gone, _index);
        }

        _configuration = configuration;
        _everMembers.UnionWith(configuration.AllMembers);
        foreach (MemberAttributes added in change.Added)
        {
            _urls[new MemberId(added.Id)] = (_index, added.PeerUrls[0]);
        }
    }

    private void Take(Command command)
    {
        if (command.Member is { } published)
        {
            _publishedAt.TryAdd(new MemberId(published.Id), _index);
            if (published.PeerUrls is [var url])
            {
                _urls[new MemberId(published.Id)] = (_index, url);
            }
        }
        else if (command.MemberUpdate is { } update)
        {
            _urls[new MemberId(update.Id)] = (_index, update.PeerUrls[0]);
        }
    }
}
