using Veche.Replica.Forks;
using Veche.Simulation.Archives;

namespace Veche.Simulation.Mistakes;

/// <summary>The archive of a cluster id, which clones and restored clusters are given too. No other history may change it while its writer serves.</summary>
internal sealed class SharedArchive(SimulatedWorld world) : ArchiveStorage(world, world.Random.Fork())
{
    /// <summary>The leader that has last changed it.</summary>
    private (StoreMember Member, int Process, long Term)? _writer;

    public SortedDictionary<string, ArchiveClaim> Claims { get; } = new(StringComparer.Ordinal);

    /// <summary>An owner that cannot reach the storage counts as down, so the rule would not hold.</summary>
    protected override bool MayBeAway => false;

    public void IsChangedBy(StoreMember member)
    {
        if (_writer is var (owner, process, term) && owner != member && owner.Host.Leads && (owner.Host.Incarnation, owner.Core.Term) == (process, term)
            && !owner.Keys.IsSubsetOf(member.Keys) && !member.Keys.IsSubsetOf(owner.Keys))
        {
            throw new ViolationException("a second cluster takes over an archive whose owner serves", $"{member.Machine.Address} beside {owner.Machine.Address}");
        }

        // A leader that has applied nothing of its term has written for the history before it.
        _writer = member.Host.Leads && member.Store.Applied.Term == member.Core.Term ? (member, member.Host.Incarnation, member.Core.Term) : _writer;
    }
}
