using Veche.Checking.Histories;

namespace Veche.Drills.Judging;

/// <summary>The closing test: every member has each acknowledged write, none has a write that no client made, and all have the same.</summary>
internal static class StoreCheck
{
    /// <summary>Acknowledged entries of the ledger that a member lacks, with those members. A deletion that the watches have shown is no loss.</summary>
    public static IEnumerable<(Call Write, int[] At)> LostWrites(Evidence seen)
    {
        HashSet<string> deleted = [.. seen.ForeignDeletions.Select(static change => change.Key)];
        (int Member, HashSet<(string, string?)> Has)[] copies =
            [.. seen.Copies.Select(static copy => (copy.Member, copy.Found.Select(static item => (item.Key, (string?)item.Value)).ToHashSet()))];
        return from call in seen.Calls
               where call.IsAcknowledgedWrite && seen.IsInLedger(call.Key) && !deleted.Contains(call.Key)
               let lacking = copies.Where(copy => !copy.Has.Contains((call.Key, call.Value))).Select(static copy => copy.Member).ToArray()
               where lacking.Length > 0
               select (call, lacking);
    }

    /// <summary>Values in an event or at the end that no client sent, that a member had refused, or that were stored twice.</summary>
    public static IEnumerable<Violation> PhantomWrites(Evidence seen)
    {
        ILookup<(string, string), Call> senders = seen.Calls.SelectMany(static call => call.Puts.Select(put => (put, call)))
            .ToLookup(static sent => sent.put, static sent => sent.call);
        IEnumerable<(Item Item, Call? Copy)> shown =
        [
            .. seen.Log.Changes.Select(static change => change.Item).OfType<Item>().Select(static item => (item, default(Call))),
            .. seen.Copies.SelectMany(static copy => copy.Found.Select(item => (item, (Call?)copy))),
        ];
        Dictionary<(string, string), long> revisions = [];
        foreach ((Item item, Call? copy) in shown.DistinctBy(static one => one.Item))
        {
            Call? sender = senders[(item.Key, item.Value)].FirstOrDefault();
            revisions.TryAdd((item.Key, item.Value), item.Modified);
            long first = revisions[(item.Key, item.Value)];
            string? fault = sender switch
            {
                _ when sender?.Lease != item.Lease => "which no client of the drill wrote",
                { Outcome: Outcome.Fail } => $"which {seen.NameOf(sender.Member)} had refused",
                _ when first != item.Modified => $"which was written once, and stored at revision {first} already",
                _ => null,
            };
            if (fault is not null)
            {
                string where = copy is null ? "the watches show" : $"{seen.NameOf(copy.Member)} has";
                yield return new Violation("phantom write", $"{where} {item}, {fault}", sender?.EndNs ?? seen.Recording.EndNs);
            }
        }
    }

    public static IEnumerable<Violation> Differences(Evidence seen)
    {
        foreach (IGrouping<(long Revision, long), StoreHash> comparable in seen.Recording.Hashes.GroupBy(static hash => (hash.Revision, hash.CompactRevision)))
        {
            string[] sides = [.. comparable.GroupBy(static hash => hash.Hash, hash => seen.NameOf(hash.Member))
                .Select(static side => $"{side.Key} at {string.Join(" and ", side)}")];
            if (sides.Length > 1)
            {
                yield return new Violation(
                    "members differ", $"HashKV of revision {comparable.Key.Revision} is {string.Join(", ", sides)}", seen.Recording.EndNs);
            }
        }

        // A write with an unknown outcome may commit between two members' copies.
        long shared = seen.Copies.Select(static copy => copy.Query!.Revision > 0 ? copy.Query.Revision : copy.Revision).DefaultIfEmpty().Min();
        HashSet<string> deleted = [.. seen.ForeignDeletions.Select(static change => change.Key)];
        IEnumerable<Item> Ledger(Call copy) => copy.Found.Where(item => seen.IsInLedger(item.Key) && item.Modified <= shared && !deleted.Contains(item.Key));
        foreach ((Call one, Call other) in seen.Copies.Zip(seen.Copies.Skip(1)).SelectMany(static pair => new[] { pair, (pair.Second, pair.First) }))
        {
            if (Ledger(one).Except(Ledger(other)).FirstOrDefault() is { } item)
            {
                yield return new Violation("members differ", $"{seen.NameOf(one.Member)} has {item}, and {seen.NameOf(other.Member)} has not", other.EndNs);
            }
        }
    }

    public static IEnumerable<string> Unknowns(Evidence seen)
    {
        if (seen.ForeignDeletions is [var first, ..])
        {
            yield return $"{seen.ForeignDeletions.Length} of the drill's keys were deleted, and not by the drill, "
                + $"such as {first.Key} at revision {first.Revision}. If no other client did that, the cluster did";
        }

        foreach (Target target in seen.Recording.Targets.Where(target =>
            target.Kind != TargetKind.Witness && !seen.Recording.Removed.Contains(target.Number) && seen.Copies.All(copy => copy.Member != target.Number)))
        {
            string? why = seen.Calls.LastOrDefault(call => call.Function == Function.Copy && call.Member == target.Number)?.Error ?? target.Problem;
            yield return $"the keys could not be read back from {target.Name}, so its lost writes were not checked{(why is null ? null : $": {why}")}";
        }

        if (seen.Recording.Hashes.DistinctBy(static hash => hash.CompactRevision).Count() > 1)
        {
            yield return "the hashes are not comparable: the members are compacted to different revisions";
        }
    }
}
