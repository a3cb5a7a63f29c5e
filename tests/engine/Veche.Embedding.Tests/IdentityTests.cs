using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding.Tests;

/// <summary>A member with a lost log, or with a history of its own, does not get a vote.</summary>
public sealed class IdentityTests
{
    [Fact]
    public async Task An_emptied_member_makes_no_majority_with_one_that_is_behind_and_is_replaced()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(2, 3);
        await cluster[2].ProposeAsync(new Count(3));
        await cluster.CrashAsync(2);
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Count(500));
        await cluster.CrashAsync(1, 3);
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);

        await cluster.StartAsync(2, 3);
        await AssertRefusedAsync(cluster, 3, peer: 2);

        await cluster.StartAsync(1, 4);
        Assert.Equal(503, await cluster[2].ReadAsync(static tally => tally.State));
        await cluster[2].ReplaceMemberAsync(3, 4, cluster.AddressOf(4));
        Assert.Equal(503, await cluster[4].ReadAsync(static tally => tally.State));
    }

    [Fact]
    public async Task A_member_that_never_met_the_emptied_one_knows_it_from_a_third()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(1, 3);
        await cluster[1].ProposeAsync(new Count(1));
        await cluster.CrashAsync(3);
        await cluster.StartAsync(2);
        await cluster[2].ProposeAsync(new Count(1));
        await cluster.CrashAsync(1);
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);

        await cluster.StartAsync(3);
        await AssertRefusedAsync(cluster, 3, peer: 2);
    }

    [Fact]
    public async Task A_member_that_ran_on_a_wrong_directory_returns_on_its_own()
    {
        await using var cluster = new Cluster<Tally>(2);
        await cluster.StartAsync(1, 2);
        await cluster[2].ProposeAsync(new Count(1));
        await cluster.CrashAsync(2);
        Directory.Move(cluster.DirectoryOf(2), cluster.DirectoryOf(3));
        await cluster.StartAsync(2);
        await AssertRefusedAsync(cluster, 2, peer: 1);

        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        Directory.Move(cluster.DirectoryOf(3), cluster.DirectoryOf(2));
        await cluster.StartAsync(2);
        Assert.Equal(2, await cluster[2].ProposeAsync(new Count(1)));
    }

    [Fact]
    public async Task A_first_member_that_founded_the_cluster_alone_is_no_voter_of_the_others()
    {
        await using var cluster = new Cluster<Tally>(3) { Founders = [1] };
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Count(1000));
        await cluster.CrashAsync(1);

        // The operator has corrected the settings, and left the directory.
        cluster.Founders = null;
        await cluster.StartAsync(2, 3);
        await cluster[2].ProposeAsync(new Count(1));
        await cluster[2].ProposeAsync(new Count(2));
        await cluster.StartAsync(1);
        await UntilAsync(() => cluster[1].Host.Status.Leader.Value > 1 || cluster[1].Failure is not null);
        Assert.Contains("different ids in Members", (await cluster.HealthAsync(1)).Description, StringComparison.Ordinal);
        Assert.Throws<RefusedException>(() => cluster[1].ReadLocal(static tally => tally.State));
        Assert.Equal(3, await cluster[3].ReadAsync(static tally => tally.State));
    }

    [Theory]
    [InlineData(true, new[] { 2 })]
    [InlineData(false, new[] { 2, 3 })]
    public async Task A_member_that_was_started_without_Join_is_added_only_when_it_is_emptied(bool hasLeader, int[] founders)
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Count(12));
        cluster.Founders = founders;
        await cluster.StartAsync(2);
        if (hasLeader)
        {
            await cluster[2].ProposeAsync(new Count(3000));
        }

        var second = new MemberId(2);
        ConfigurationChange asLearner = ConfigurationChange.Of(ConfigurationOperation.AddLearner, second) with
        {
            Addresses = new Dictionary<MemberId, string> { [second] = cluster.AddressOf(2) },
        };
        await AssertRefusedAsync("start it with Join", () => cluster[1].Host.ChangeConfigurationAsync(asLearner));
        await AssertRefusedAsync("start it with Join", () => cluster[1].AddMemberAsync(2, cluster.AddressOf(2)));

        await cluster.CrashAsync(2);
        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        cluster.Founders = null;
        await cluster.StartAsync(2);
        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        Assert.Equal(12, await cluster[2].ReadAsync(static tally => tally.State));
    }

    [Fact]
    public async Task A_member_without_Join_that_cannot_elect_without_the_cluster_is_added_and_then_known()
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Count(12));
        cluster.Founders = [1, 2];
        await cluster.StartAsync(2);

        // Member 1 closes the connection at once while member 2 is not added, so only the log shows it.
        await UntilAsync(() => cluster.Applications.Logged.Any(static line => line.Contains("connected to member 1", StringComparison.Ordinal)));

        // The learner's first reply may be written to such a closed connection, and with manual time no timeout repeats the call.
        // So the change is continued once a read at member 2 shows that member 1 has kept a connection.
        using var first = new CancellationTokenSource();
        Task adding = cluster[1].AddMemberAsync(2, cluster.AddressOf(2), first.Token);
        await UntilAsync(() => adding.IsCompleted || cluster[2].Host.Status.AppliedIndex > 0);
        Assert.Equal(12, await cluster[2].ReadAsync(static tally => tally.State));
        await first.CancelAsync();
        Assert.True(await Record.ExceptionAsync(() => adding) is null or OperationCanceledException);
        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));

        await cluster.CrashAsync(2);
        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        await cluster.StartAsync(2);
        await AssertRefusedAsync(cluster, 2, peer: 1);
    }

    [Fact]
    public async Task A_member_of_another_cluster_with_the_same_ids_is_not_added()
    {
        await using var cluster = new Cluster<Tally>(1);
        await using var other = new Cluster<Tally>(1);
        await cluster.StartAsync(1);
        await other.StartAsync(1, 2);
        await other[1].AddMemberAsync(2, other.AddressOf(2));

        await AssertRefusedAsync("a history of its own", () => cluster[1].AddMemberAsync(2, other.AddressOf(2)));
        Assert.Equal(1, await cluster[1].ProposeAsync(new Count(1)));
    }

    [Fact]
    public async Task A_removed_id_stays_removed_after_a_restart_and_for_a_member_that_came_later()
    {
        await using var cluster = new Cluster<Tally>(2) { Options = static options => options with { SnapshotEntries = 2, TrailingEntries = 0 } };
        await cluster.StartAsync(1, 2);
        await cluster[1].RemoveMemberAsync(2);
        await cluster.CrashAsync(1, 2);
        await cluster.StartAsync(1, 3);
        await AssertRefusedAsync("needs a new id", () => cluster[1].AddMemberAsync(2, cluster.AddressOf(2)));

        await cluster[1].ReplaceMemberAsync(1, 3, cluster.AddressOf(3));
        await cluster.CrashAsync(1);
        await AssertRefusedAsync("needs a new id", () => cluster[3].AddMemberAsync(2, cluster.AddressOf(2)));
    }

    [Fact]
    public async Task An_older_copy_does_not_tell_a_member_that_it_never_knew_that_it_was_removed()
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Count(1));
        await cluster.CrashAsync(1);
        DirectoryInfo copy = Directory.CreateDirectory(cluster.DirectoryOf(3));
        Array.ForEach(Directory.GetFiles(cluster.DirectoryOf(1)), file => File.Copy(file, Path.Combine(copy.FullName, Path.GetFileName(file))));
        await cluster.StartAsync(1, 2);
        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        await cluster.CrashAsync(1, 2);

        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        copy.MoveTo(cluster.DirectoryOf(1));
        await cluster.StartAsync(1);
        await cluster[1].ProposeAsync(new Count(1));
        await cluster.StartAsync(2);
        await UntilAsync(() => cluster[2].Host.IsConnected(new MemberId(1)));
        Assert.False(MembershipCalls.ReadView(await cluster[2].Host.CallAsync(new MemberId(1), MembershipCalls.ViewRequest)).ExcludesCaller);
    }

    private static async Task AssertRefusedAsync(string reason, Func<Task> change) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<RefusedException>(change)).Message, StringComparison.Ordinal);

    private static async Task AssertRefusedAsync(Cluster<Tally> cluster, int emptied, int peer)
    {
        await UntilAsync(() => cluster[emptied].Failure is not null || cluster[emptied].Host.IsConnected(new MemberId((ulong)peer)));
        Assert.Equal(PeerVerdict.LostItsDisk, Assert.IsType<MemberExpelledException>(cluster[emptied].Failure).Verdict);
        HealthReportEntry health = await cluster.HealthAsync(emptied);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("ReplaceMemberAsync", health.Description, StringComparison.Ordinal);
        await cluster.CrashAsync(emptied);
    }
}
