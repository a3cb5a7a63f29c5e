using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Tests.Forks;

public sealed class HistoryTests
{
    [Fact]
    public void A_forced_start_in_a_term_that_the_other_side_has_too_is_the_fork()
    {
        Lineage shared = Lineage.Empty.Append(new LogPosition(1, 2), runId: 7);
        var forced = new History(shared.Append(new LogPosition(5, 3), runId: 0).Append(new LogPosition(6, 4), runId: 8), 9);
        var other = new History(shared.Append(new LogPosition(5, 3), runId: 9), 9);
        Assert.Equal((5, 5), (forced.ForkIndex(other), other.ForkIndex(forced)));
    }

    [Fact]
    public void Copies_that_go_on_compare_as_their_entries_do_and_forgotten_writers_prove_nothing_false()
    {
        var random = new Random(1);
        List<(long Term, ulong Run)[]> logs = [[]];
        for (ulong run = 1; run <= 60; run++)
        {
            (long Term, ulong Run)[] source = logs[random.Next(logs.Count)];
            (long Term, ulong Run)[] copy = source[..random.Next(source.Length + 1)];
            logs.Add([.. copy, .. Enumerable.Repeat((copy.LastOrDefault().Term + random.Next(1, 3), run), random.Next(5))]);
        }

        foreach (((long, ulong)[] one, (long, ulong)[] other) in from one in logs from other in logs select (one, other))
        {
            long shared = one.Zip(other).TakeWhile(static pair => pair.First == pair.Second).Count();
            HistoryRelation relation = (one.Length > shared, other.Length > shared) switch
            {
                (true, true) => HistoryRelation.Forked,
                (true, false) => HistoryRelation.Ahead,
                (false, true) => HistoryRelation.Behind,
                _ => HistoryRelation.Same,
            };
            long? fork = relation == HistoryRelation.Forked ? shared + 1 : null;
            History own = HistoryOf(one, forgottenTerm: 0);
            History theirs = HistoryOf(other, forgottenTerm: 0);
            Assert.Equal((relation, shared, fork), (own.RelationTo(theirs), own.SharedIndex(theirs), own.ForkIndex(theirs)));

            History forgetful = HistoryOf(other, forgottenTerm: random.Next(1, 5));
            Assert.Contains(own.RelationTo(forgetful), new[] { relation, HistoryRelation.Unknown });

            // A term's first entry changes no revision, so it may stand for a fork right after it.
            long? early = forgetful.Lineage.FirstIndexes.Any(first => first == fork - 1) ? fork - 1 : null;
            Assert.Contains(own.ForkIndex(forgetful), new[] { fork, early, null });
        }
    }

    private static History HistoryOf((long Term, ulong Run)[] log, long forgottenTerm) => new(
        log.Index().Aggregate(Lineage.Empty, (lineage, entry) =>
            lineage.Append(new LogPosition(entry.Index + 1, entry.Item.Term), entry.Item.Term == forgottenTerm ? 0 : entry.Item.Run)),
        log.Length);
}
