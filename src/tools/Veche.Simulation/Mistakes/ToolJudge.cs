using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Members;
using Veche.Store.Directories;

namespace Veche.Simulation.Mistakes;

/// <summary>What a server's tools and its start must keep to, whatever the operator has done before.</summary>
internal static class ToolJudge
{
    /// <summary>A tool has reported success without a warning.</summary>
    public static void Keeps(string tool, IEnumerable<long> given, HashSet<long> result)
    {
        if (given.Except(result).Order().ToArray() is [var first, ..] missing)
        {
            throw new ViolationException($"{tool} silently leaves out committed writes", $"{missing.Length}; the first was made at {first / 1_000_000} ms");
        }
    }

    public static void MakesMember(string tool, MemberHost host, byte[] snapshot, StoredIdentity identity)
    {
        Keeps(tool, StoredWrites.InSnapshot(snapshot, checkHash: false), StoredWrites.CommittedAt(host));
        if (StoredIdentity.Read(host.Data)?.OfLog != identity.OfLog || StoredWrites.OwnerOf(host.LogDisk) != identity.OfLog)
        {
            throw new ViolationException($"{tool} leaves half of a member", string.Join(' ', host.Data.Files.List(host.Data.Root)));
        }
    }

    public static void Opens(MemberHost member, int generationOfCluster)
    {
        if (GenerationFiles.Read(member.Data) is var claimed && claimed != generationOfCluster)
        {
            throw new ViolationException("data passes for that of another generation", $"{member.Id} of generation {generationOfCluster} starts in {claimed}");
        }
    }

    public static void Repairs(MemberHost member)
    {
        if (OperatorNotes.MembersBeforeDamage(member.Disk) is var members && members?.IsLost(id => id == member.Id) != false)
        {
            throw new ViolationException("a member gives up its store although no leader can be elected without it", $"{member.Id} in {members}");
        }
    }

    /// <summary>A member exits because a peer has refused it.</summary>
    public static void Stops(Fleet fleet, Machine refused, Machine peer)
    {
        RaftCore own = refused.Host.Core;
        bool Serves(Machine one) => one != peer && one.Host.ClusterId == refused.Host.ClusterId && one.Host.Replica is { Core: var core, Applied: var applied }
            && !core.Leader.IsNone && (core.Leader, core.Term, applied.Term) == (own.Leader, own.Term, own.Term);
        bool isInMajority = own.Configuration.IsVoter(own.Id) && Serves(refused)
            && own.Configuration.HasQuorum(id => fleet.Machines.Exists(one => one.Host.Id == id && Serves(one)));

        // A sole voter is about to lead. A member that an operator has forced since the last common entry is meant to replace the others.
        var committed = new History(peer.Host.Replica!.Lineage, peer.Host.Core.CommitIndex);
        long shared = committed.SharedIndex(new History(refused.Host.Replica!.Lineage, own.LastPosition.Index));
        bool mayReplace = peer.Host.Core.Configuration.HasQuorum(id => id == peer.Host.Id)
            || ForcedCluster.LastTerm(peer.Host.LogDisk) > committed.Lineage.TermAt(shared);
        if (isInMajority && peer.Host.Core.Leader.IsNone && !mayReplace)
        {
            throw new ViolationException("one member without a leader stops a majority that serves", $"{peer.Address} stops {refused.Address}");
        }
    }
}
