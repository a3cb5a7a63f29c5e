using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Simulation.Members;

namespace Veche.Simulation.Faults;

/// <summary>Where members listen, in a world with addresses.</summary>
internal sealed partial class Operator
{
    /// <summary>An id is never used again, so none of these is added a second time.</summary>
    private readonly HashSet<MemberId> _askedToLeave = [];

    /// <summary>The addresses that were given out, with those that members have left.</summary>
    private int _urls;

    /// <summary>Tells the cluster a member's new address (<c>member update</c>). The member follows when that is committed.</summary>
    public void Move()
    {
        if (Leader() is { IsQuarantined: false } leader)
        {
            var update = new MemberUpdate { Id = random.Pick(leader.Core.Configuration.AllMembers).Value, PeerUrls = { NewUrl() } };
            leader.Administer(new Command { MemberUpdate = update, Caller = leader.Itself });
        }
    }

    /// <summary>Restarts each member at the address that the cluster has for it.</summary>
    private void FinishMoves()
    {
        foreach (Member member in world.Members.Where(static member => member is { Peers: not null, State: not (MemberState.Ruined or MemberState.Retired) }))
        {
            if (world.PeerRules.UrlOf(member.Id) is not { } url || url == member.Peers!.Url)
            {
                continue;
            }

            world.Count("members moved");
            world.Note(member.Number, $"moves to {url}");
            member.Peers.Url = url;
            if (member.IsRunning)
            {
                member.Host.Kill();
                member.Host.Start();
            }
        }
    }

    /// <summary>What a new member is started with: the members as the leader describes them, and itself. Null in a world without addresses.</summary>
    private Dictionary<MemberId, string>? UrlsForNewcomer(Member leader)
    {
        if (leader.Peers is not { } peers)
        {
            return null;
        }

        Dictionary<MemberId, string> urls = leader.Core.Configuration.AllMembers.ToDictionary(
            static member => member, member => peers.StoredUrlsOf(member).LastOrDefault() ?? world.Find(member)!.Peers!.Url);
        urls.Add(SimulatedCluster.IdOf(world.Members.Count), FreeUrl([]));
        return urls;
    }

    /// <summary>What the server's configuration entries say beside the configuration.</summary>
    private ReadOnlyMemory<byte> ContextOf(ConfigurationOperation operation, Member changed)
    {
        if (changed.Peers is not { } peers)
        {
            return default;
        }

        var change = new MembershipChange();
        if (operation == ConfigurationOperation.Remove)
        {
            _askedToLeave.Add(changed.Id);
            change.Removed.Add(changed.Id.Value);
        }
        else if (operation != ConfigurationOperation.Promote)
        {
            change.Added.Add(new MemberAttributes { Id = changed.Id.Value, PeerUrls = { peers.Url } });
        }

        return change.ToByteArray();
    }

    /// <summary>Often the address of a member that is gone, as when a machine is set up anew.</summary>
    private string FreeUrl(IEnumerable<string> taken)
    {
        ILookup<bool, string> urls = world.Members.ToLookup(
            static member => member.State is MemberState.Ruined or MemberState.Retired, static member => member.Peers!.Url);
        List<string> free = [.. urls[true].Except(urls[false]).Except(taken)];
        return free.Count > 0 && random.Chance(0.7) ? random.Pick(free) : NewUrl();
    }

    private string NewUrl() => StoreScenario.UrlOf(StoreScenario.MaxMembers + _urls++);
}
