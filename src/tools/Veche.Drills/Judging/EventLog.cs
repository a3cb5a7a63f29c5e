namespace Veche.Drills.Judging;

/// <summary>
/// What happened below the drill's prefix, by most of the watches. Every answer is judged against it, and it is judged against what clients sent. So it
/// does not matter for the verdict which side is wrong when they differ.
/// </summary>
internal sealed class EventLog
{
    private readonly Dictionary<string, Change[]> _byKey;
    private readonly ILookup<long, Change> _byRevision;
    private readonly SortedSet<string> _keys;

    /// <param name="watches">One for each member.</param>
    /// <param name="stored">Keys that every member has at the end. Their puts happened, also if no watch has shown them.</param>
    public EventLog(IReadOnlyList<Watched> watches, IEnumerable<Item> stored)
    {
        long[] reached = [.. watches.Select(static watch => watch.Through)];
        Through = reached.Append(0).Max();
        IEnumerable<Change> agreed = watches.SelectMany(static watch => watch.Changes.DistinctBy(PlaceOf)).GroupBy(PlaceOf)
            .Where(votes => 2 * votes.Count() >= reached.Count(through => through >= votes.Key.Revision))
            .Select(static votes => votes.MaxBy(vote => votes.Count(other => other.Item == vote.Item))!);
        Changes = [.. agreed.Concat(stored.Where(item => item.Modified <= Through).Select(static item => new Change(item.Modified, item.Key, item)))
            .DistinctBy(PlaceOf).OrderBy(static change => change.Revision)];
        _byKey = Changes.GroupBy(static change => change.Key).ToDictionary(static changes => changes.Key, static changes => changes.ToArray());
        _byRevision = Changes.ToLookup(static change => change.Revision);
        _keys = new SortedSet<string>(_byKey.Keys, StringComparer.Ordinal);
    }

    /// <summary>It is complete up to this revision.</summary>
    public long Through { get; }

    /// <summary>By revision.</summary>
    public IReadOnlyList<Change> Changes { get; }

    public static (long Revision, string Key) PlaceOf(Change change) => (change.Revision, change.Key);

    /// <summary>Null when the key did not exist at that revision.</summary>
    public Item? At(string key, long revision) => LastChange(key, revision)?.Item;

    /// <summary>In the order of the keys. It visits every key that the range ever had.</summary>
    public Item[] Range(KeyRange keys, long revision) =>
        [.. _keys.GetViewBetween(keys.Key, keys.End.Length == 0 ? keys.Key : keys.End).Where(keys.Contains).Select(key => At(key, revision)).OfType<Item>()];

    public IEnumerable<Change> ChangesAt(long revision) => _byRevision[revision];

    /// <summary>Null when that revision did not change the key.</summary>
    public Change? ChangeAt(string key, long revision) => LastChange(key, revision) is { } change && change.Revision == revision ? change : null;

    public IReadOnlyList<Change> Of(string key) => _byKey.GetValueOrDefault(key, []);

    private Change? LastChange(string key, long revision)
    {
        IReadOnlyList<Change> changes = Of(key);
        (int low, int high) = (0, changes.Count);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = changes[middle].Revision <= revision ? (middle + 1, high) : (low, middle);
        }

        return low == 0 ? null : changes[low - 1];
    }
}
