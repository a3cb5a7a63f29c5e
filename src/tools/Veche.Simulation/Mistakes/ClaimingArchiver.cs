using Veche.Archive;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;
using Veche.Simulation.Archives;

namespace Veche.Simulation.Mistakes;

/// <summary>Writes to an archive that other histories may write to as well, when the real <see cref="ArchiveOwnership"/> lets it.</summary>
internal sealed class ClaimingArchiver(StoreMember server, SharedArchive archive) : SimulatedArchiver(server, archive)
{
    private const long AnswerMs = 2200;

    private readonly StoreMember _server = server;
    private readonly SharedArchive _archive = archive;
    private readonly long _forcedTerm = ForcedCluster.LastTerm(server.Host.LogDisk);
    private long? _firstLedTerm;

    private string Address => _server.Machine.Address;

    private ArchiveOwnership Ownership => field ??= new ArchiveOwnership(new ArchiveClaim(Writer, Address, Address, AnswerMs) { Address = Address });

    protected override bool Admits(LogView view, ArchivePlan plan)
    {
        ArchiveName? end = plan.Catalog.Latest?.End;
        _firstLedTerm ??= Host.Core.Leader.IsNone ? null : Host.Core.Term;
        Lineage lineage = Host.Replica!.Lineage;
        long refounded = Math.Max(_forcedTerm, lineage.BeginsWithRestore ? Lineage.Restored.Term + 1 : 0);
        var own = new Claimant(new History(lineage.Through(view.AppliedIndex), view.AppliedIndex), view.Leads, _firstLedTerm, refounded, view.NowMs);
        SortedDictionary<string, ArchiveClaim> claims = _archive.Claims;
        OwnershipStep step = Ownership.Next(own, claims.Values, (end?.ToString() ?? string.Empty, end?.Last ?? default));
        switch (step)
        {
            case OwnershipStep.Write { Claim: var claim }:
                Host.Cluster.World.Note(Host.Number, $"writes {claim.Name} into the archive");
                claims[claim.Name] = claim;
                break;
            case OwnershipStep.Commit:
                Host.Propose(default, static _ => { });
                break;
            case OwnershipStep.Refused:
                Host.Cluster.World.Count("writers refused by an archive");
                break;
            case OwnershipStep.Proceed when view.Leads:
                ArchiveOwnership.Obsolete(claims.Values).ToList().ForEach(claim => claims.Remove(claim.Name));
                break;
        }

        plan.IsUnconfirmed = ArchiveOwnership.OwnerOf(claims.Values) is { IsUnconfirmed: true };
        if (end is not null && ArchiveOwnership.EndsWithEarlierOwner(claims.Values, end.ToString()))
        {
            Host.Cluster.World.Count("archives that end with an earlier owner");
            plan.Compared(end, isSame: false);
        }

        return step is OwnershipStep.Proceed;
    }

    protected override void Changes() => _archive.IsChangedBy(_server);
}
