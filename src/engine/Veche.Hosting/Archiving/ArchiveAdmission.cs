using Veche.Archive;
using Veche.Replica.Forks;

namespace Veche.Hosting.Archiving;

/// <summary>Does what <see cref="ArchiveOwnership"/> decides.</summary>
internal sealed class ArchiveAdmission(ArchiveSetup setup, IArchivedMember member, ArchiveClaims claims, ulong writer, ArchiveLog log)
{
    private const string BootIdPath = "/proc/sys/kernel/random/boot_id";

    /// <summary>More than a grant, an address, an entry and an answer take. The next round goes on.</summary>
    private const int MaxSteps = 5;

    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(2);

    private readonly ArchiveOwnership _ownership = new(SelfOf(setup, writer));
    private readonly long _forcedTerm = member.Host.ForcedTerm;
    private readonly HashSet<string> _loggedRivals = [];
    private long _firstLedTerm;

    /// <summary>The last term whose entries this member may write; 0 while it may write none.</summary>
    public long Term { get; private set; }

    /// <summary>Claims of other histories than the owner's.</summary>
    public int Rivals { get; private set; }

    /// <inheritdoc cref="ArchiveClaim.IsUnconfirmed"/>
    public bool IsUnconfirmed { get; private set; }

    /// <summary>Called several times a second, from any thread.</summary>
    public void NoteLeader()
    {
        if (member.Host.Status is { Leader.IsNone: false } status)
        {
            Interlocked.CompareExchange(ref _firstLedTerm, status.Term, 0);
        }
    }

    /// <param name="view">From before the listing.</param>
    /// <param name="listing">Has all claims.</param>
    /// <param name="end">The archive's last object.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="IOException">The archive is another cluster's, or the storage fails.</exception>
    public async Task CheckAsync(LogView view, IReadOnlyList<string> listing, ArchiveName? end, CancellationToken cancellationToken)
    {
        Term = 0;
        await claims.LoadAsync(listing, cancellationToken).ConfigureAwait(false);
        for (int steps = 0; steps < MaxSteps; steps++)
        {
            Claimant own = Look(view);
            switch (_ownership.Next(own, claims.All, ArchiveClaims.EndOf(end)))
            {
                case OwnershipStep.Write write:
                    await claims.WriteAsync(write.Claim, cancellationToken).ConfigureAwait(false);
                    if (write.Claim is { IsGranted: false, IsMember: false })
                    {
                        // The wait counts from a listing that shows the claim.
                        log.Claimed(ArchiveClaims.Describe(ArchiveOwnership.OwnerOf(claims.All)!));
                        return;
                    }

                    break;
                case OwnershipStep.Commit when await CommitEmptyEntryAsync().ConfigureAwait(false):
                    break;
                case OwnershipStep.Refused refused:
                    throw new IOException(Explain(refused));
                case OwnershipStep.Proceed:
                    Term = own.Applied.LastTerm;
                    NoteOwner(ArchiveOwnership.OwnerOf(claims.All)!);
                    ReportRivals([.. claims.Rivals(end)]);
                    return;
                default:
                    return;
            }
        }
    }

    /// <returns>False when it may not be committed.</returns>
    public async Task<bool> CommitEmptyEntryAsync()
    {
        using var limit = new CancellationTokenSource(CommitTimeout, TimeProvider.System);
        try
        {
            await member.CommitEmptyEntryAsync(limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>A clone of a machine has another boot id, and one of a container another name or other URLs.</summary>
    private static ArchiveClaim SelfOf(ArchiveSetup setup, ulong writer)
    {
        string boot = File.Exists(BootIdPath) ? File.ReadAllText(BootIdPath).Trim() : string.Empty;
        return new ArchiveClaim(writer, setup.Description, $"{boot} {setup.Description}", (long)((2 * setup.Interval) + CommitTimeout).TotalMilliseconds)
        {
            Address = setup.Address,
        };
    }

    private Claimant Look(LogView view)
    {
        NoteLeader();
        MemberStatus status = member.Host.Status;
        var applied = new History(status.Lineage.Through(status.AppliedIndex), status.AppliedIndex);
        long refounded = Math.Max(_forcedTerm, status.Lineage.BeginsWithRestore ? Lineage.Restored.Term + 1 : 0);
        return new Claimant(applied, view.Leads, Interlocked.Read(ref _firstLedTerm) is > 0 and long term ? term : null, refounded, view.NowMs);
    }

    private string Explain(OwnershipStep.Refused refused) =>
        $"it belongs to {ArchiveClaims.Describe(refused.Owner)}, which has another history. If this cluster is a clone, give it another {setup.Setting}. "
        + $"If it replaces that one, run {claims.SetOwnerCommand(refused.Own, setup.Location)}";

    private void NoteOwner(ArchiveClaim owner)
    {
        if (owner.IsUnconfirmed && !IsUnconfirmed)
        {
            log.Unconfirmed(setup.Setting, claims.SetOwnerCommand(owner, setup.Location));
        }

        IsUnconfirmed = owner.IsUnconfirmed;
    }

    private void ReportRivals(ArchiveClaim[] rivals)
    {
        Rivals = rivals.Length;
        foreach (ArchiveClaim rival in rivals.Where(one => _loggedRivals.Add(one.Name)))
        {
            log.SecondWriter(claims.DescribeRival(rival, setup.Location));
        }
    }
}
