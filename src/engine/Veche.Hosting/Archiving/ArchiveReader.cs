using System.Globalization;
using Veche.Archive;
using Veche.Replica.Forks;

namespace Veche.Hosting.Archiving;

/// <summary>A point in time that was restored.</summary>
/// <param name="Revision">Its revision.</param>
/// <param name="Time">By when everything in it had been applied.</param>
/// <param name="Keys">Keys that there were.</param>
internal sealed record RestoredPoint(long Revision, DateTimeOffset Time, long Keys)
{
    /// <summary>What the operator should know about the archive that it came from.</summary>
    internal IReadOnlyList<string> Warnings { get; init; } = [];

    internal string? Timeline { get; init; }

    /// <summary>Its last entry.</summary>
    internal Raft.LogPosition Applied { get; init; }
}

/// <summary>The archive of one cluster, for whoever wants something back from it. Not thread-safe.</summary>
internal sealed class ArchiveReader : IDisposable
{
    private readonly IArchiveStorage _storage;
    private readonly IReadOnlyList<ArchiveKey> _keys;
    private readonly ArchiveClaims _claims;
    private readonly IReadOnlyList<string> _names;

    private ArchiveReader(IArchiveStorage storage, IReadOnlyList<ArchiveKey> keys, string location, ulong clusterId, IReadOnlyList<string> names)
    {
        _storage = storage;
        _keys = keys;
        Location = location;
        ClusterId = clusterId;
        Catalog = ArchiveCatalog.Of(names.Select(ArchiveName.Parse).OfType<ArchiveName>());
        _claims = new ArchiveClaims(storage, clusterId);
        _names = names;
        NotShared = [.. ArchiveSharing.Elsewhere(names, Catalog).Select(timeline =>
            $"the members did not share this archive: timeline {timeline} was written to another place. Copy it here from the other members, "
            + $"or delete {ArchiveSharing.MarkerOf(ArchiveName.ClusterPrefix(clusterId), timeline)} to do without it")];
    }

    /// <summary>Where it is.</summary>
    public string Location { get; }

    /// <summary>Whose it is.</summary>
    public ulong ClusterId { get; }

    /// <summary>What is in it.</summary>
    public ArchiveCatalog Catalog { get; }

    /// <summary>Called before each object is read, to show progress or to give up.</summary>
    internal Action<ArchiveName>? Reading { get; set; }

    /// <summary>A message for each timeline that members have seen elsewhere and that is not here.</summary>
    internal IReadOnlyList<string> NotShared { get; }

    /// <summary>Opens an archive.</summary>
    /// <param name="location">A directory, or s3://BUCKET/FOLDER.</param>
    /// <param name="cluster">Id of the cluster, hexadecimal; null when there is only one in it.</param>
    /// <param name="keyFiles">Files of the keys that it is encrypted with.</param>
    /// <exception cref="IOException">It cannot be read.</exception>
    /// <exception cref="InvalidDataException">There is none, or those of several clusters; the message says what to do.</exception>
    public static ArchiveReader Open(string location, string? cluster, params IEnumerable<string> keyFiles)
    {
        ArchiveKey[] keys = [.. keyFiles.Select(ArchiveLocation.ReadKey)];
        IArchiveStorage storage = ArchiveLocation.Open(location);
        try
        {
            return Open(storage, keys, location, cluster);
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    /// <summary>Puts the state of a point in time into a store.</summary>
    /// <param name="store">An empty one.</param>
    /// <param name="target">The point.</param>
    /// <exception cref="InvalidDataException">
    /// It is not in the archive, is behind a hole, or may be a clone's while the target names no timeline. The message says what can be restored, and how.
    /// </exception>
    /// <exception cref="IOException">The archive cannot be read, or the store not be written.</exception>
    public RestoredPoint Restore(IReplayedState store, ArchiveTarget target)
    {
        if (target.BeginIn(Catalog) is ({ IsUnconfirmed: true } unconfirmed, _))
        {
            // This spares the replay.
            RequireChoice(target, unconfirmed.Id);
        }

        var search = new ArchiveSearch(Catalog, Read);
        ArchiveSearchResult result;
        try
        {
            result = search.Run(store, target);
        }
        catch (InvalidDataException) when (Holds(store.Magic) == false)
        {
            throw new InvalidDataException($"{Location} is the archive of another kind of cluster. `veche restore` takes --data-dir for a server, and --sqlite "
                + "or --backup for a replicated database. An application restores its own state machine with ReplicaArchive");
        }

        if (result is not { IsFound: true, Point: { } point })
        {
            // The refusal advises a --timeline.
            string? doubt = target.Timeline is null && result.Point is { } before ? DoubtOf(before.Timeline) : null;
            throw new InvalidDataException(RestoreMessages.Refusal(this, target, result) + (doubt is null ? null : $". But {doubt}"));
        }

        var restored = new RestoredPoint(point.Revision, DateTimeOffset.FromUnixTimeMilliseconds(point.TimeMs), store.Keys)
        {
            Warnings = [.. RestoreMessages.Warnings(this, target, point, search.Unreadable.Values)],
            Timeline = point.Timeline,
            Applied = store.Applied,
        };
        RequireChoice(target, point.Timeline, target is { Revision: null, TimeMs: null } ? null : restored);
        return restored;
    }

    /// <exception cref="InvalidDataException">The target names no timeline, and <see cref="DoubtOf"/> has a reason.</exception>
    internal void RequireChoice(ArchiveTarget target, string timeline, RestoredPoint? point = null)
    {
        if (target.Timeline is null && DoubtOf(timeline, point) is { } doubt)
        {
            throw new InvalidDataException(doubt);
        }
    }

    /// <summary>Why only an operator can tell whether a timeline is production's, with both candidates; null when no second cluster is in question.</summary>
    /// <param name="timeline">The one that a reader would take.</param>
    /// <param name="point">What it takes of it; null for all.</param>
    internal string? DoubtOf(string timeline, RestoredPoint? point = null)
    {
        DescribeRivals();
        IReadOnlyCollection<ArchiveClaim> claims = _claims.All;
        ArchiveClaim? owner = ArchiveOwnership.OwnerOf(claims);
        if (ArchiveName.IsUnconfirmed(timeline))
        {
            return RestoreMessages.Candidates(Catalog, timeline) + (owner is { IsUnconfirmed: true }
                ? $". The archive's owner is now {ArchiveClaims.Describe(owner)}. If that is no clone, run {_claims.SetOwnerCommand(owner, Location)}"
                : null);
        }

        // A refused cluster that the owner has not answered may be the live one.
        ArchiveClaim? rival = _claims.Rivals(Catalog.Latest?.End)
            .FirstOrDefault(one => one.Rank == owner!.Rank && (point is null || !one.History.Contains(HistoryOf(point))));
        bool isOfFirstOwner = !claims.Any(claim => claim is { IsGranted: true, Rank.Epoch: > 1 } && BeganAfter(claim, timeline));
        rival ??= isOfFirstOwner ? ArchiveOwnership.Contender(claims) : null;
        return rival is null ? null : $"timeline {timeline} may be of a clone or an abandoned history: "
            + (rival.IsGranted ? $"{ArchiveClaims.Describe(rival)} has owned the archive with another history" : _claims.DescribeRival(rival, Location))
            + $". To use it without that cluster's writes, add --timeline {timeline}";
    }

    /// <summary>Whether the archive went to another history after this unconfirmed timeline, which was thus a clone's.</summary>
    internal bool IsDisowned(ArchiveStretch timeline) => timeline.IsUnconfirmed && _claims.All.Any(claim =>
        claim.IsUnconfirmed && BeganAfter(claim, timeline.Id) && ArchiveOwnership.OwnerOf(_claims.All)!.History.IsForkOf(claim.History));

    /// <summary>Whether its bases begin with these bytes; null when none can be read.</summary>
    /// <exception cref="ArchiveKeyException">The first that is intact needs another key.</exception>
    internal bool? Holds(ReadOnlySpan<byte> magic)
    {
        foreach (ArchiveName first in Catalog.Stretches.SelectMany(static timeline => timeline.Bases.Select(end => timeline.PartsOf(end)[0])).Reverse())
        {
            try
            {
                return Read(first).AsSpan().StartsWith(magic);
            }
            catch (Exception exception) when (ArchiveSearch.IsDamage(exception))
            {
                // Another base tells as well.
                continue;
            }
        }

        return null;
    }

    /// <summary>A message for each claim that is damaged.</summary>
    internal IEnumerable<string> DescribeDamagedClaims()
    {
        DescribeRivals();
        return _claims.Damage;
    }

    /// <summary>A message for each second cluster that was kept out. Claims that cannot be read must not stop a restore.</summary>
    internal IReadOnlyList<string> DescribeRivals()
    {
        try
        {
            _claims.LoadAsync(_names, CancellationToken.None).GetAwaiter().GetResult();
            return [.. _claims.Rivals(Catalog.Latest?.End).Select(rival => _claims.DescribeRival(rival, Location))];
        }
        catch (IOException exception)
        {
            return [$"it is unknown whether a second cluster has claimed the archive: {exception.Message}"];
        }
    }

    /// <inheritdoc cref="ArchiveClaims.GrantAsync"/>
    internal async Task<string> SetOwnerAsync(string writer, CancellationToken cancellationToken)
    {
        await _claims.LoadAsync(_names, cancellationToken).ConfigureAwait(false);
        return await _claims.GrantAsync(writer, Catalog, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the content of an object.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    /// <exception cref="ArchiveKeyException">It needs another key.</exception>
    internal byte[] Read(ArchiveName name)
    {
        Reading?.Invoke(name);
        return ObjectFormat.Decode(name, _storage.ReadAsync(name.ToString(), CancellationToken.None).GetAwaiter().GetResult(), _keys);
    }

    /// <inheritdoc/>
    public void Dispose() => _storage.Dispose();

    /// <summary>A time as people are shown it, and can give it back.</summary>
    internal static string Text(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static bool BeganAfter(ArchiveClaim grant, string timeline) => string.CompareOrdinal(ArchiveName.Parse(grant.EndAtGrant)?.Stretch, timeline) < 0;

    /// <summary>The owner's claim describes only its own timelines. An earlier owner's counts if no other has the point's entry.</summary>
    internal History HistoryOf(RestoredPoint point)
    {
        ArchiveClaim? owner = ArchiveOwnership.OwnerOf(_claims.All);
        bool isOfOwner = point.Timeline == Catalog.Latest?.Id
            ? !ArchiveOwnership.EndsWithEarlierOwner(_claims.All, $"{Catalog.Latest?.End}")
            : owner is not null && BeganAfter(owner, point.Timeline!) && ArchiveOwnership.Contender(_claims.All) is null;
        List<ArchiveClaim> granted = [.. _claims.All.Where(claim => claim.IsGranted && claim.History.Lineage.Has(point.Applied))];
        ArchiveClaim? writer = isOfOwner ? owner : granted is [var only] && only != owner ? only : null;
        return new History((writer?.History.Lineage ?? Lineage.Empty).EndingAt(point.Applied), point.Applied.Index);
    }

    /// <summary>Blocks: the command that asks has nothing else to do meanwhile.</summary>
    private static List<string> ClustersIn(IArchiveStorage storage) => [.. storage.ListFoldersAsync(string.Empty, CancellationToken.None)
        .GetAwaiter()
        .GetResult()
        .Where(static name => name.Length == 16 && ulong.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _))
        .Order(StringComparer.Ordinal)];

    private static ArchiveReader Open(IArchiveStorage storage, IReadOnlyList<ArchiveKey> keys, string location, string? cluster)
    {
        string Dated(string id)
        {
            IReadOnlyList<string> objects = storage.ListAsync(id + "/", null, null, CancellationToken.None).GetAwaiter().GetResult();
            long[] times = [.. objects.Select(ArchiveName.Parse).OfType<ArchiveName>().Select(static name => name.TimeMs)];
            return times.Length == 0 ? $"{id} (empty)" : $"{id} (from {Text(times.Min())} to {Text(times.Max())})";
        }

        List<string> clusters = ClustersIn(storage);
        string? chosen = cluster is null
            ? clusters.Count == 1 ? clusters[0] : null
            : clusters.Find(name => name.TrimStart('0') == cluster.ToLowerInvariant().TrimStart('0'));
        if (chosen is null)
        {
            throw new InvalidDataException(clusters.Count == 0 ? $"there is no archive in {location}"
                : cluster is null
                    ? $"{location} has the archives of several clusters: choose one with --cluster-id {string.Join(" or ", clusters.Select(Dated))}"
                : $"{location} has no archive of cluster {cluster}; it has {string.Join(", ", clusters.Select(Dated))}");
        }

        ulong clusterId = ulong.Parse(chosen, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        IReadOnlyList<string> names = storage.ListAsync(ArchiveName.ClusterPrefix(clusterId), null, null, CancellationToken.None).GetAwaiter().GetResult();
        return new ArchiveReader(storage, keys, location, clusterId, names);
    }
}
