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

    private ArchiveClaim OwnersClaim => ArchiveOwnership.OwnerOf(_claims.Values)!;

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
            Run(9, restarted);
            Assert.All(clones.Concat(restarted), clone => Assert.True(clone is { HasWritten: false, Last: OwnershipStep.Refused }, $"seed {seed}"));
        }
    }

    [Theory]
    [InlineData("a", 1, false)]
    [InlineData("a rebooted", 5, false)]
    [InlineData("follower rebooted", 5, false)]
    [InlineData("b", 8, true)]
    public void A_cluster_that_no_owner_answers_is_unconfirmed_unless_it_has_a_members_address(string place, int rounds, bool isUnconfirmed)
    {
        Cluster owner = Owner();
        Run(1, FollowerOf(owner, "follower"));
        Cluster restarted = Start(place, owner.Applied);
        Run(rounds - 1, restarted);
        Assert.False(restarted.HasWritten);
        Run(1, restarted);
        Assert.True(restarted.Writes);
        Assert.Equal((isUnconfirmed, isUnconfirmed ? 2 : 1), (OwnersClaim.IsUnconfirmed, OwnersClaim.Rank.Epoch));
        Assert.Single(_claims.Values, static claim => !claim.IsMember);
        Assert.All(_claims.Values, claim => Assert.Equal(OwnersClaim.Rank.Epoch, claim.Rank.Epoch));
    }

    [Theory]
    [InlineData("a rebooted", false)]
    [InlineData("b", true)]
    public void A_forced_cluster_is_unconfirmed_at_another_address(string place, bool isUnconfirmed)
    {
        Cluster forced = Start(place, Owner().Applied, refoundedTerm: 3);
        Run(8, forced);
        Assert.Equal((true, isUnconfirmed), (forced.Writes, OwnersClaim.IsUnconfirmed));
    }

    [Theory]
    [InlineData("b", false)]
    [InlineData("b rebooted", false)]
    [InlineData("b", true)]
    public void No_restart_confirms_a_possible_clone(string place, bool isForced)
    {
        Cluster clone = Start("b", Owner().Applied);
        Run(8, clone);
        Cluster restarted = Start(place, clone.Applied, isForced ? 4 : 0);
        Run(5, restarted);
        Assert.Equal((true, true), (restarted.Writes, OwnersClaim.IsUnconfirmed));
    }

    [Fact]
    public void No_restore_confirms_a_possible_clone()
    {
        Run(8, Start("b", Owner().Applied));
        Cluster restored = Start("b", _restored, refoundedTerm: 2);
        Run(8, restored);
        Assert.Equal((true, 3, true), (restored.Writes, OwnersClaim.Rank.Epoch, OwnersClaim.IsUnconfirmed));
    }

    [Fact]
    public void A_copy_that_has_no_leader_yet_does_not_pass_for_a_member()
    {
        Cluster owner = Owner();
        Run(1, FollowerOf(owner, "b") with { FirstLedTerm = null });
        Run(8, Start("b", owner.Applied));
        Assert.True(OwnersClaim.IsUnconfirmed);
    }

    [Fact]
    public void A_new_member_that_leads_after_a_full_restart_lets_a_known_one_speak_first()
    {
        Cluster leader = Start("new", Owner().Applied);
        Run(1, leader);
        Run(8, leader, FollowerOf(leader, "a rebooted"));
        Assert.Equal((true, false), (leader.Writes, OwnersClaim.IsUnconfirmed));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void An_owner_is_contested_by_a_copy_from_before_it_got_the_archive(int termsWithoutArchive, bool isContested)
    {
        Cluster original = Start("a", _empty);
        Cluster first = termsWithoutArchive == 0 ? original : Start("b", original.Applied);
        Run(1, first);
        Cluster second = Start("c", original.Applied);
        Run(8, second, first = Start(termsWithoutArchive == 0 ? "a" : "b", first.Applied));
        Assert.Equal((true, false, isContested), (first.Writes, second.HasWritten, ArchiveOwnership.Contender(_claims.Values) is not null));
    }

    [Theory]
    [InlineData("a rebooted", false)]
    [InlineData("b", true)]
    public void The_claim_of_an_earlier_release_is_read_and_known_by_its_description(string place, bool isUnconfirmed)
    {
        Cluster owner = Owner();
        byte[] bytes = (OwnersClaim with { Address = string.Empty }).Write()[..^10];
        BitConverter.TryWriteBytes(bytes, ~bytes[sizeof(uint)..].Aggregate(uint.MaxValue, System.Numerics.BitOperations.Crc32C));
        ArchiveClaim earlier = ArchiveClaim.TryRead(bytes)!;
        _claims.Clear();
        _claims.Add(earlier.Name, earlier);
        Cluster restarted = Start(place, owner.Applied);
        Run(8, restarted);
        Assert.Equal((true, isUnconfirmed), (restarted.Writes, OwnersClaim.IsUnconfirmed));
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
        Run(8, second);
        Assert.True(second.Writes);
        Run(6, first);
        Assert.IsType<OwnershipStep.Refused>(first.Last);
    }

    [Fact]
    public void A_restore_takes_over_from_an_owner_that_has_forgotten_its_first_terms()
    {
        Run(1, Start("a", new History(Lineage.Empty.Append(new LogPosition(500, 9), runId: 0), 500)));
        Cluster restored = Start("b", _restored, refoundedTerm: 2);
        Run(8, restored);
        Assert.True(restored.Writes);
    }

    /// <summary>The first owner got the archive at entry 5. A history that parts from it at entry 1 shares nothing with it.</summary>
    [Theory]
    [InlineData(5, 2, true)]
    [InlineData(6, 1, false)]
    [InlineData(1, 1, true)]
    [InlineData(1, 2, false)]
    public void Only_a_history_that_parted_before_the_archive_began_contends_with_its_first_owner(long forkIndex, long epoch, bool contends)
    {
        Lineage owned = Lineage.Empty.Append(new LogPosition(1, 1), runId: 1);
        ArchiveClaim first = new ArchiveClaim(1, "a", "a", 1) { History = new(owned, 9), FirstIndex = 5 }.Granted(epoch: 1, "", isUnconfirmed: false);
        Lineage forked = owned.Through(forkIndex - 1).Append(new LogPosition(forkIndex, 2), runId: 2);
        var other = new ArchiveClaim(2, "b", "b", 1) { History = new(forked, 9), Rank = (epoch, 9) };
        Assert.Equal(contends ? other : null, ArchiveOwnership.Contender([first, other]));
    }

    [Fact]
    public void A_damaged_claim_is_none()
    {
        Owner();
        byte[] bytes = OwnersClaim.Write();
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

    /// <summary>The first word of a place is its address.</summary>
    private ArchiveOwnership ProcessAt(string place) => new(new ArchiveClaim(++_runs, place.Split(' ')[0], place, AnswerMs: 3000) { Address = place.Split(' ')[0] });

    private Cluster FollowerOf(Cluster leader, string place) => leader with { Ownership = ProcessAt(place), Leads = false };

    private Cluster Start(string place, History from, long refoundedTerm = 0)
    {
        var first = new LogPosition(from.Index + 1, Math.Max(from.LastTerm, 1) + 1);
        return new Cluster(ProcessAt(place), first.Term, refoundedTerm)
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
            var member = new Claimant(cluster.Applied, cluster.Leads, cluster.FirstLedTerm, cluster.RefoundedTerm, _nowMs);
            cluster.Last = cluster.Ownership.Next(member, _claims.Values, _end);
            cluster.Commit(cluster.Last is OwnershipStep.Commit ? 1 : 0);
            if (cluster.Last is OwnershipStep.Write write)
            {
                _claims.Add(write.Claim.Name, ArchiveClaim.TryRead(write.Claim.Write())!);
            }
        }
        while (cluster.Last is OwnershipStep.Commit or OwnershipStep.Write { Claim: { IsGranted: true } or { IsMember: true } });

        if (cluster.Writes)
        {
            cluster.HasWritten = true;
            _end = ($"segment at {_nowMs}", new LogPosition(cluster.Applied.Index, cluster.Applied.LastTerm));
            ArchiveOwnership.Obsolete(_claims.Values).ToList().ForEach(claim => _claims.Remove(claim.Name));
        }
    }

    private sealed record Cluster(ArchiveOwnership Ownership, long? FirstLedTerm, long RefoundedTerm)
    {
        public bool Leads { get; init; } = true;

        public History Applied { get; set; }

        public OwnershipStep? Last { get; set; }

        public bool Writes => Last is OwnershipStep.Proceed;

        public bool HasWritten { get; set; }

        public void Commit(int entries) => Applied = Applied with { Index = Applied.Index + entries };
    }
}
