using Veche.Archive;
using Veche.Replica.Forks;

namespace Veche.Hosting.Archiving;

/// <summary>The objects in <c>CLUSTER/owner/</c>. Their names sort after every timeline, so each listing from the archive's end has them all.</summary>
internal sealed class ArchiveClaims(IArchiveStorage storage, ulong clusterId)
{
    public const string Folder = "owner";

    private readonly string _prefix = ArchiveName.ClusterPrefix(clusterId) + Folder + "/";

    /// <summary>Null for one that is damaged.</summary>
    private Dictionary<string, ArchiveClaim?> _known = [];

    public IReadOnlyCollection<ArchiveClaim> All => [.. _known.Values.OfType<ArchiveClaim>()];

    /// <summary>A message for each one that was loaded and is damaged.</summary>
    public IEnumerable<string> Damage => _known.Where(static known => known.Value is null).Select(static known =>
        $"{SafeText.Escape(known.Key)} is damaged, so it is unknown whether a second cluster has claimed the archive. Delete it to do without it");

    public static string Describe(ArchiveClaim claim) => SafeText.Escape(claim.Description);

    public static (string Name, Raft.LogPosition Last) EndOf(ArchiveName? end) => (end?.ToString() ?? string.Empty, end?.Last ?? default);

    /// <summary>The claims of other histories than the owner's.</summary>
    public IEnumerable<ArchiveClaim> Rivals(ArchiveName? end) => ArchiveOwnership.Rivals(All, EndOf(end));

    public string SetOwnerCommand(ArchiveClaim claim, string location) =>
        $"`veche backup set-owner {SafeText.Quote(location)} {claim.Writer:x16} --cluster-id {clusterId:x}`";

    /// <summary>After a volume was reverted both sides have one name, so their writers are named too.</summary>
    public string DescribeRival(ArchiveClaim rival, string location)
    {
        ArchiveClaim owner = ArchiveOwnership.OwnerOf(All)!;
        return $"the archive belongs to {Describe(owner)}, writer {owner.Writer:x16}, and lacks the writes of a second cluster, {Describe(rival)}, "
            + $"writer {rival.Writer:x16}. {(rival.Rank == owner.Rank ? "The owner has not answered its claim. " : null)}"
            + $"If that one replaces the owner, run {SetOwnerCommand(rival, location)}. "
            + $"If it no longer uses this archive, delete {_prefix}{rival.Name}. See docs/backup.md#one-owner";
    }

    /// <summary>Reads those of a listing that are new.</summary>
    public async Task LoadAsync(IEnumerable<string> listing, CancellationToken cancellationToken)
    {
        try
        {
            await ReadAsync(listing, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The leader may have replaced one since.
            await ReadAsync(await ListAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        }
    }

    public Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) =>
        storage.ListAsync(ArchiveName.ClusterPrefix(clusterId), _prefix, null, cancellationToken);

    public async Task WriteAsync(ArchiveClaim claim, CancellationToken cancellationToken)
    {
        await storage.WriteAsync(_prefix + claim.Name, claim.Write(), cancellationToken).ConfigureAwait(false);
        _known[_prefix + claim.Name] = claim;
    }

    public async Task RemoveObsoleteAsync(CancellationToken cancellationToken)
    {
        foreach (ArchiveClaim claim in ArchiveOwnership.Obsolete(All))
        {
            await storage.DeleteAsync(_prefix + claim.Name, cancellationToken).ConfigureAwait(false);
            _known.Remove(_prefix + claim.Name);
        }
    }

    /// <summary>Gives the archive to the history of a refused or unconfirmed writer, and says so.</summary>
    /// <exception cref="InvalidDataException">That writer has no claim.</exception>
    public async Task<string> GrantAsync(string writer, ArchiveCatalog catalog, CancellationToken cancellationToken)
    {
        ArchiveClaim? owner = ArchiveOwnership.OwnerOf(All);
        List<ArchiveClaim> open = [.. All
            .Where(claim => claim.IsGranted ? claim.IsUnconfirmed && claim == owner : !claim.IsMember)
            .Except(ArchiveOwnership.Obsolete(All))];
        if (open.FindLast(claim => $"{claim.Writer:x16}" == writer) is not { } chosen || owner is null)
        {
            string choices = string.Join("; ", open.Select(static claim => $"{claim.Writer:x16} is {Describe(claim)}").DefaultIfEmpty("no other has"));
            throw new InvalidDataException($"no writer {SafeText.Escape(writer)} has claimed this archive: {choices}");
        }

        await WriteAsync(chosen.Granted(owner.Rank.Epoch + 1, EndOf(catalog.Latest?.End).Name, isUnconfirmed: false), cancellationToken).ConfigureAwait(false);
        return $"the archive now belongs to {Describe(chosen)}, which begins a new timeline. The earlier ones stay until the retention ends";
    }

    private async Task ReadAsync(IEnumerable<string> listing, CancellationToken cancellationToken)
    {
        Dictionary<string, ArchiveClaim?> found = [];
        foreach (string name in listing.Where(name => name.StartsWith(_prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal))
        {
            found[name] = _known.GetValueOrDefault(name) ?? ArchiveClaim.TryRead(await storage.ReadAsync(name, cancellationToken).ConfigureAwait(false));
        }

        _known = found;
    }
}
