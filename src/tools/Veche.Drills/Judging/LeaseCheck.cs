namespace Veche.Drills.Judging;

/// <summary>A lease lasts as long as its holder was told, ends with its keys, and ends when it is not renewed. A lock has one holder.</summary>
internal static class LeaseCheck
{
    private const long Second = 1_000_000_000;

    /// <summary>A lease cannot begin before it is requested. A second is left for the drift of clocks.</summary>
    public static long ValidUntilNs(Call grant, Call renewal) => renewal.StartNs + ((grant.AskedSeconds - 1) * Second);

    public static IEnumerable<Violation> Violations(Evidence seen)
    {
        ILookup<long, Item> keys = seen.Log.Changes.Select(static change => change.Item).OfType<Item>().Where(static item => item.Lease != 0)
            .ToLookup(static item => item.Lease);
        Dictionary<(long, string), long> arrivals = seen.Watches.SelectMany(static watch => watch.Deliveries)
            .SelectMany(static delivery => delivery.Changes.Where(static change => change.Item is null).Select(change => (change, delivery.TimeNs)))
            .GroupBy(static told => EventLog.PlaceOf(told.change)).ToDictionary(static same => same.Key, static same => same.Min(static told => told.TimeNs));
        Call[] commits = [.. seen.Calls.Where(static call => call is { IsAcknowledgedWrite: true, Revision: > 0 }).OrderBy(static call => call.EndNs)];
        Dictionary<ulong, (long FromNs, long ToNs)> terms = commits.GroupBy(static call => call.Term)
            .ToDictionary(static term => term.Key, static term => (term.First().EndNs, term.Max(static call => call.StartNs)));
        foreach (IGrouping<long, Call> calls in seen.Calls.Where(static call => call.Lease != 0 || call is { Function: Function.Grant, IsAnswered: true })
            .GroupBy(static call => call.Lease))
        {
            if (calls.Where(static call => call.Function == Function.Grant).ToArray() is not [var grant] || calls.Key == 0)
            {
                yield return new Violation("wrong lease", $"the id {calls.Key:x} was granted twice, or is none", calls.First().EndNs);
                continue;
            }

            var lease = new LeaseHistory(seen, grant, [.. calls], [.. keys[calls.Key]]);
            foreach (Violation violation in lease.WrongAnswers(terms.GetValueOrDefault(grant.Term)).Concat(lease.WrongEnds(arrivals, commits)))
            {
                yield return violation;
            }
        }
    }

    public static IEnumerable<Violation> Overlaps(Evidence seen)
    {
        // Whoever deleted the drill's keys has released its locks too.
        foreach (IGrouping<string, Call> holds in seen.Recording.Holds.Where(_ => seen.ForeignDeletions.Length == 0).GroupBy(static hold => hold.Key))
        {
            long heldUntilNs = long.MinValue;
            foreach (Call hold in holds.OrderBy(static hold => hold.StartNs))
            {
                if (hold.StartNs < heldUntilNs)
                {
                    yield return new Violation("overlapping lock", $"{hold.Client} got the lock {hold.Key} while another client held it", hold.StartNs);
                }

                heldUntilNs = Math.Max(heldUntilNs, hold.EndNs);
            }
        }
    }

    /// <summary>One client has held its lock, and has renewed its lease in time, from before a fault until after it.</summary>
    public static bool WasHeldThrough(Evidence seen, Step step) => seen.Recording.Holds.Any(hold =>
        hold.Key == seen.Settings.HeldLock && hold.StartNs < step.StartNs && hold.EndNs > step.EndNs
        && seen.Calls.Any(call => call is { Function: Function.Renew, GrantedSeconds: > 0 } && call.Lease == hold.Lease && call.StartNs > step.EndNs));

    public static int Expiries(Evidence seen)
    {
        HashSet<long> revoked = [.. seen.Calls.Where(static call => call.Function == Function.Revoke).Select(static call => call.Lease)];
        return seen.Calls.Count(call => call.Function == Function.Attach && !revoked.Contains(call.Lease) && seen.Log.Of(call.Key) is [_, { Item: null }]);
    }

    /// <summary>One lease: its calls in order, since one client makes them all, and the keys that the log shows with it.</summary>
    private sealed class LeaseHistory(Evidence seen, Call grant, Call[] calls, Item[] keys)
    {
        /// <summary>A cluster raises a short time to live to one and a half election timeouts. That timeout may be known only to the second.</summary>
        private long MaxSeconds => seen.Settings.ElectionTimeout is { } timeout
            ? Math.Max(grant.AskedSeconds, (long)Math.Ceiling(1.5 * timeout.TotalSeconds) + 1)
            : long.MaxValue;

        /// <param name="oneLeader">A period in which the leader did not change. A new one adds to a lease's time.</param>
        public IEnumerable<Violation> WrongAnswers((long FromNs, long ToNs) oneLeader)
        {
            Call renewal = grant;
            long changedNs = grant.EndNs;
            bool isRevoked = false;
            foreach (Call call in calls)
            {
                long leftNs = ValidUntilNs(grant, renewal) - call.EndNs;

                // The leader of etcd 3.4 answers from its own state, which may lack what a follower has just acknowledged.
                bool isSettled = call.StartNs - changedNs > Second;
                bool isGone = call.Function == Function.Renew ? call.GrantedSeconds == 0 : call.RemainingSeconds < 0;
                string? fault = call switch
                {
                    { Function: Function.Revoke } when isGone && leftNs > 0 && !isRevoked => "that it has ended",
                    { IsAnswered: false } => null,
                    { Function: Function.Renew or Function.Ttl } when isGone =>
                        leftNs > 0 && isSettled ? $"that it has ended, {leftNs / Second} s early" : null,
                    { Function: Function.Grant or Function.Renew or Function.Ttl }
                        when call.GrantedSeconds < grant.AskedSeconds || call.GrantedSeconds > MaxSeconds =>
                        $"a time to live of {call.GrantedSeconds} s, for {grant.AskedSeconds} s that were asked",
                    { Function: Function.Ttl } when call.RemainingSeconds < leftNs / Second
                        || (call.RemainingSeconds > call.GrantedSeconds && oneLeader.FromNs < grant.StartNs && call.EndNs < oneLeader.ToNs) =>
                        $"that {call.RemainingSeconds} s remain",
                    { Function: Function.Ttl } when isSettled && leftNs > 0 && seen.ForeignDeletions.Length == 0 && !HasOnlyTheKeyOfItsLock(call) =>
                        $"that its keys are [{string.Join(", ", call.Found.Select(static item => item.Key))}]",
                    { Function: Function.Revoke } when call.Revision <= seen.Log.Through && keys.Any(key => seen.Log.At(key.Key, call.Revision) is not null) =>
                        $"that it is revoked at revision {call.Revision}, but its key stayed",
                    { Function: Function.Lock } when call.Revision <= seen.Log.Through && seen.Log.At(call.Puts[0].Key, call.Revision) is null
                        && leftNs > 0 && seen.ForeignDeletions.Length == 0 => $"that it holds {call.Key} at revision {call.Revision}, where it has no key",
                    _ => null,
                };
                if (fault is not null)
                {
                    yield return new Violation(
                        "wrong lease", $"{seen.NameOf(call.Member)} answered a {call.Name} of lease {grant.Lease:x}: {fault}", call.EndNs);
                }

                renewal = call is { Function: Function.Renew, GrantedSeconds: > 0 } ? call : renewal;
                changedNs = call.Function == Function.Lock ? call.EndNs : changedNs;
                isRevoked |= call.Function == Function.Revoke;
            }
        }

        public IEnumerable<Violation> WrongEnds(Dictionary<(long, string), long> arrivals, Call[] commits)
        {
            // A member removes the key of a request for a lock that fails.
            static bool Releases(Call call) => call is { Function: Function.Revoke or Function.Unlock } or { Function: Function.Lock, IsAnswered: false };
            long releasedNs = calls.FirstOrDefault(Releases)?.StartNs ?? long.MaxValue;
            foreach (Item key in keys)
            {
                Change? deletion = seen.Log.Of(key.Key).FirstOrDefault(change => change.Item is null && change.Revision > key.Modified);
                long endNs = deletion is null ? seen.Recording.EndNs : arrivals[EventLog.PlaceOf(deletion)];
                Call renewal = calls.LastOrDefault(call => call is { Function: Function.Renew, GrantedSeconds: > 0 } && call.StartNs < endNs) ?? grant;
                if (deletion is not null && endNs < Math.Min(releasedNs, ValidUntilNs(grant, renewal)) && seen.ForeignDeletions.Length == 0)
                {
                    yield return new Violation("lease ended early", $"{key.Key} was deleted at revision {deletion.Revision} while its lease was valid", endNs);
                }

                double allowedNs = (grant.GrantedSeconds * (double)Second) + seen.Settings.MaxPause.TotalNanoseconds;
                if (calls is [_, { Function: Function.Attach }] && endNs - grant.EndNs > allowedNs
                    && WorkingNs(commits, key.Modified, deletion?.Revision ?? seen.Log.Through) > allowedNs)
                {
                    yield return new Violation(
                        "lease did not expire", $"{key.Key} outlived its {grant.GrantedSeconds} s by more than --max-pause under one leader", endNs);
                }
            }
        }

        /// <summary>The longest time between two revisions in which one leader kept committing. A pause counts for a second at most.</summary>
        private static long WorkingNs(Call[] commits, long from, long to) => commits.Where(call => call.Revision > from && call.Revision < to)
            .GroupBy(static call => call.Term, static call => call.EndNs)
            .Select(static times => times.Zip(times.Skip(1), static (one, next) => Math.Min(next - one, Second)).Sum()).DefaultIfEmpty().Max();

        private bool HasOnlyTheKeyOfItsLock(Call ttl) =>
            ttl.Found.Select(static item => item.Key)
                .SequenceEqual(calls.Where(static call => call.Function == Function.Lock).Select(static call => call.Puts[0].Key));
    }
}
