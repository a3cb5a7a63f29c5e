using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Tests.Forks;

/// <summary>Each cluster is one leader. A round takes a second, and an owner answers within three.</summary>
public sealed class ArchiveOwnershipTests
{
    private readonly Dictionary<string, ArchiveClaim> _claims = [];
    private readonly History _restored = new(Lineage.Empty.Append(Lineage.Restored, runId: 99), 1);
    private readonly History _empty = new(Lineage.Empty, 0);
    private (string Name, LogPosition Last) _end = (string.Empty, default);
    private ulong _runs;
    private long _nowMs;

    [Fact]
    public void A_restored_cluster_continues_its_own_timeline_and_not_that_of_the_earlier_owner()
    {
        Run(2, Start("a", _empty));
        string earlier = _end.Name;
        Cluster restored = Start("a", _restored, refoundedTerm: 2);
        Run(6, restored);
        string own = _end.Name;
        Run(2, Start("a", restored.Applied, refoundedTerm: 2));
        Assert.True(ArchiveOwnership.EndsWithEarlierOwner(_claims.Values, earlier));
        Assert.False(ArchiveOwnership.EndsWithEarlierOwner(_claims.Values, own));
    }

    [Fact]
    public void No_clone_ever_writes_once_it_has_run_beside_the_owner()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            _claims.Clear();
            Cluster owner = random.Next(2) == 0 ? Start("a", _empty) : Start("a", _restored, refoundedTerm: 2);
            List<History> copies = [];
            List<Cluster> clones = [];
            for (int i = 0; i < 8; i++)
            {
                Run(4, [owner, .. clones]);
                Assert.True(owner.Writes, $"seed {seed}");
                copies.Add(owner.Applied);
                History copy = copies[random.Next(copies.Count)];
                clones.Add(random.Next(4) switch
                {
                    0 => Start($"clone {i}", copy, copy.LastTerm + 1),
                    1 => Start($"clone {i}", _restored, refoundedTerm: 2),
                    _ => Start($"clone {i}", copy, owner.RefoundedTerm),
                });
                clones[random.Next(clones.Count)].Commit(random.Next(3));
                owner.Commit(random.Next(2));
                owner = random.Next(3) == 0 ? Start("a", owner.Applied, owner.RefoundedTerm) : owner;
            }

            Run(4, [owner, .. clones]);
            Cluster[] restarted = [.. clones.Select(clone => Start("elsewhere", clone.Applied, clone.RefoundedTerm))];
            Run(6, restarted);
            Assert.All(clones.Concat(restarted), clone => Assert.True(clone is { HasWritten: false, Last: OwnershipStep.Refused }, $"seed {seed}"));
        }
    }

    [Theory]
    [InlineData("a", 1)]
    [InlineData("b", 5)]
    public void A_restart_goes_on_at_once_in_the_same_place_and_elsewhere_when_nobody_answers(string place, int rounds)
    {
        Cluster restarted = Start(place, Owner().Applied);
        Run(rounds - 1, restarted);
        Assert.False(restarted.HasWritten);
        Run(1, restarted);
        Assert.True(restarted.Writes);
        Assert.Single(_claims);
    }

    [Fact]
    public void A_member_that_is_forced_in_the_owners_place_takes_nothing_from_a_majority_that_serves()
    {
        Cluster majority = Owner();
        Cluster forced = Start("a", majority.Applied, refoundedTerm: 3);
        Run(6, forced, majority);
        Assert.Equal((false, true), (forced.HasWritten, majority.Writes));
    }

    [Fact]
    public void A_follower_that_is_elected_goes_on_at_once()
    {
        Cluster elected = Start("b", Owner().Applied) with { FirstLedTerm = 2 };
        Run(1, elected);
        Assert.True(elected.Writes);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, true)]
    public void An_older_copy_replaces_a_stopped_owner_only_when_it_is_forced(long forcedTerm, bool writes)
    {
        Cluster owner = Owner();
        Cluster copy = Start("a", owner.Applied, forcedTerm);
        owner.Commit(5);
        Run(1, owner);
        Run(6, copy);
        Assert.Equal(writes, copy.HasWritten);
    }

    [Fact]
    public void A_restore_takes_over_once_and_the_cluster_before_it_does_not_take_the_archive_back()
    {
        Cluster first = Start("a", _restored, refoundedTerm: 2);
        Cluster second = Start("b", _restored, refoundedTerm: 2);
        Run(1, first);
        Run(5, second);
        Assert.True(second.Writes);
        Run(6, first);
        Assert.IsType<OwnershipStep.Refused>(first.Last);
    }

    [Fact]
    public void A_restore_takes_over_from_an_owner_that_has_forgotten_its_first_terms()
    {
        Run(1, Start("a", new History(Lineage.Empty.Append(new LogPosition(500, 9), runId: 0), 500)));
        Cluster restored = Start("b", _restored, refoundedTerm: 2);
        Run(5, restored);
        Assert.True(restored.Writes);
    }

    [Fact]
    public void A_damaged_claim_is_none()
    {
        Owner();
        byte[] bytes = _claims.Values.Single().Write();
        for (int i = 0; i < bytes.Length; i++)
        {
            Assert.Null(ArchiveClaim.TryRead(bytes[..i]));
            Assert.Null(ArchiveClaim.TryRead([.. bytes[..i], (byte)~bytes[i], .. bytes[(i + 1)..]]));
        }
    }

    private Cluster Owner()
    {
        Cluster owner = Start("a", _empty);
        Run(1, owner);
        return owner;
    }

    private Cluster Start(string place, History from, long refoundedTerm = 0)
    {
        var first = new LogPosition(from.Index + 1, Math.Max(from.LastTerm, 1) + 1);
        return new Cluster(new ArchiveOwnership(new ArchiveClaim(++_runs, place, place, AnswerMs: 3000)), first.Term, refoundedTerm)
        {
            Applied = new History(from.Lineage.Append(first, 1000 + _runs), first.Index),
        };
    }

    private void Run(int rounds, params Cluster[] clusters)
    {
        for (int round = 0; round < rounds; round++, _nowMs += 1000)
        {
            Array.ForEach(clusters, TakeRound);
        }
    }

    private void TakeRound(Cluster cluster)
    {
        do
        {
            var member = new Claimant(cluster.Applied, Leads: true, cluster.FirstLedTerm, cluster.RefoundedTerm, _nowMs);
            cluster.Last = cluster.Ownership.Next(member, _claims.Values, _end);
            cluster.Commit(cluster.Last is OwnershipStep.Commit ? 1 : 0);
            if (cluster.Last is OwnershipStep.Write write)
            {
                _claims.Add(write.Claim.Name, ArchiveClaim.TryRead(write.Claim.Write())!);
            }
        }
        while (cluster.Last is OwnershipStep.Commit or OwnershipStep.Write { Claim.IsGranted: true });

        if (cluster.Writes)
        {
            cluster.HasWritten = true;
            _end = ($"segment at {_nowMs}", new LogPosition(cluster.Applied.Index, cluster.Applied.LastTerm));
            ArchiveOwnership.Obsolete(_claims.Values).ToList().ForEach(claim => _claims.Remove(claim.Name));
        }
    }

    private sealed record Cluster(ArchiveOwnership Ownership, long FirstLedTerm, long RefoundedTerm)
    {
        public History Applied { get; set; }

        public OwnershipStep? Last { get; set; }

        public bool Writes => Last is OwnershipStep.Proceed;

        public bool HasWritten { get; set; }

        public void Commit(int entries) => Applied = Applied with { Index = Applied.Index + entries };
    }
}
