using Veche.Hosting;

namespace Veche.Embedding.Tests;

/// <summary>Backups, restores and the loss of a majority.</summary>
public sealed class RecoveryTests : IAsyncDisposable
{
    private readonly Cluster<Bank> _cluster = new(3);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_restored_cluster_has_the_state_the_keys_and_higher_terms_and_takes_a_new_member()
    {
        await Bank.StartAsync(_cluster);
        await _cluster[1].ProposeAsync(new Deposit(5), "paid");
        byte[] backup = await ExportAsync(3);
        await _cluster.RestartAsync(1, 2, 3);
        await _cluster[1].ProposeAsync(new Deposit(1000));
        long lastTerm = _cluster[1].Host.Status.Term;
        await LoseAsync(1, 2, 3);

        await RestoreAsync(backup, 1, 2, 3);
        Assert.Equal(105, await _cluster[2].ProposeAsync(new Deposit(5), "paid"));
        Assert.True(_cluster[2].Host.Status.Term > lastTerm);
        await _cluster.StartAsync(4);
        await _cluster[1].ReplaceMemberAsync(3, 4, _cluster.AddressOf(4));
        await _cluster.CrashAsync(3);
        await _cluster.RestartAsync(1);
        await Bank.AssertBalanceAsync(_cluster, 105, 1, 2, 4);
    }

    [Theory]
    [InlineData("no backup")]
    [InlineData("a later backup")]
    [InlineData("the same backup again")]
    public async Task A_first_member_with_another_past_is_not_admitted(string slip)
    {
        await Bank.StartAsync(_cluster);
        byte[] backup = await ExportAsync(1);
        await _cluster[1].ProposeAsync(new Deposit(1));
        byte[] later = await ExportAsync(1);
        await LoseAsync(1, 2, 3);
        await RestoreAsync(backup, 1, 2);
        if (slip == "the same backup again")
        {
            await RestoreAsync(backup, 3);
            await _cluster.ConnectedAsync();
            await LoseAsync(3);
        }

        await (slip == "no backup" ? _cluster.StartAsync(3) : RestoreAsync(slip == "a later backup" ? later : backup, 3));
        await UntilAsync(() => Enumerable.Range(1, 3).Any(id => _cluster[id].Failure is not null) || _cluster[3].Host.Status.Leader.Value is 1 or 2);
        Assert.Contains("same backup", Assert.IsType<MemberExpelledException>(_cluster[3].Failure).Message, StringComparison.Ordinal);
        await Bank.AssertBalanceAsync(_cluster, 100, 1, 2);
    }

    [Fact]
    public async Task A_restore_that_cannot_work_says_why_and_leaves_no_member_that_starts_empty()
    {
        await Bank.StartAsync(_cluster);
        byte[] backup = await ExportAsync(1);
        await AssertFailsAsync<InvalidOperationException>("runs already", () => _cluster[1].RestoreAsync(new MemoryStream(backup)));
        await _cluster.CrashAsync(1);
        await LoseAsync(2, 3);
        await AssertFailsAsync<InvalidOperationException>("holds a member already", () => RestoreAsync(backup, 1));
        await AssertFailsAsync<InvalidOperationException>("another ClusterId", () => RestoreAsync(backup, [2], clusterId: 42));
        await AssertFailsAsync<InvalidDataException>("not a backup", () => RestoreAsync([], 2));
        byte[] damaged = [.. backup];
        damaged[^20] ^= 1;
        foreach (byte[] bad in (byte[][])[backup[..30], backup[..^1], damaged])
        {
            await AssertFailsAsync<InvalidDataException>("damaged or incomplete", () => RestoreAsync(bad, 2));
        }

        await AssertFailsAsync<HostStartException>("did not finish", () => _cluster.StartAsync(2));
        await RestoreAsync(backup, 2, 3);
        await Bank.AssertBalanceAsync(_cluster, 100, 2, 3);
    }

    [Fact]
    public async Task One_member_continues_the_cluster_when_the_majority_is_lost()
    {
        await Bank.StartAsync(_cluster);
        await LoseAsync(2, 3);
        await _cluster.CrashAsync(1);
        _cluster.BeforeStart = static replica => Task.Run(replica.ForceNewCluster);
        await AssertFailsAsync<HostStartException>("has no log", () => _cluster.StartAsync(2));
        await _cluster.StartAsync(1);
        Assert.Equal(101, await _cluster[1].ProposeAsync(new Deposit(1)));
        Assert.Throws<InvalidOperationException>(_cluster[1].ForceNewCluster);

        _cluster.BeforeStart = static _ => Task.CompletedTask;
        await _cluster.StartAsync(4);
        await _cluster[1].AddMemberAsync(4, _cluster.AddressOf(4));

        // The call was left in the code.
        _cluster.BeforeStart = static replica => Task.Run(replica.ForceNewCluster);
        await _cluster.RestartAsync(1);
        Assert.Equal((int[])[1, 4], await _cluster.VotersAsync(1));
        await Bank.AssertBalanceAsync(_cluster, 101, 1, 4);
    }

    [Fact]
    public async Task A_member_that_returns_after_a_forced_start_is_told_to_keep_what_that_lacks()
    {
        await Bank.StartAsync(_cluster);
        await _cluster.CrashAsync(1);
        await _cluster.LeaderAsync();
        await _cluster[2].ProposeAsync(new Deposit(1));
        await _cluster.CrashAsync(2, 3);
        _cluster.BeforeStart = static replica => Task.Run(replica.ForceNewCluster);
        await _cluster.StartAsync(1);
        await Bank.AssertBalanceAsync(_cluster, 100, 1);

        _cluster.BeforeStart = static _ => Task.CompletedTask;
        await _cluster.StartAsync(2);
        await ManualHosts.AdvanceUntilAsync(_cluster[2].Host, () => _cluster[2].Failure is not null);
        Assert.Matches("Do not delete .* This member has the state of entry .* The other has the state of entry", _cluster[2].Failure!.Message);
    }

    [Fact]
    public async Task A_majority_with_a_leader_stops_when_it_meets_a_forced_start()
    {
        await Bank.StartAsync(_cluster);
        await _cluster.CrashAsync(1);
        await _cluster.LeaderAsync();
        await _cluster[2].ProposeAsync(new Deposit(1));
        _cluster.BeforeStart = static replica => Task.Run(replica.ForceNewCluster);
        await _cluster.StartAsync(1);
        await ManualHosts.AdvanceUntilAsync(_cluster[2].Host, () => _cluster[2].Failure is not null);
        await ManualHosts.AdvanceUntilAsync(_cluster[3].Host, () => _cluster[3].Failure is not null);
        await Bank.AssertBalanceAsync(_cluster, 100, 1);

        _cluster.BeforeStart = static _ => Task.CompletedTask;
        await _cluster.CrashAsync(1, 2, 3);
        await AssertFailsAsync<HostStartException>("Do not delete", () => _cluster.StartAsync(2));
    }

    [Fact]
    public async Task Empty_members_found_no_cluster_while_a_listed_one_is_missing()
    {
        new Release().Deploy(_cluster);
        _cluster.Options = static options => options with { FoundingTimeouts = null };
        await _cluster.StartAsync(1, 2);
        await _cluster.ConnectedAsync();
        for (int round = 0; round < 30; round++)
        {
            await ManualHosts.AdvanceAsync(_cluster[1].Host, TimeSpan.FromSeconds(1));
            await ManualHosts.AdvanceAsync(_cluster[2].Host, TimeSpan.FromSeconds(1));
        }

        Assert.Equal((0, 0), (_cluster[1].Host.Status.LastIndex, _cluster[2].Host.Status.LastIndex));
        await _cluster.StartAsync(3);
        await ManualHosts.AdvanceUntilAsync(_cluster[3].Host, () => _cluster[3].Host.Status.CommitIndex > 0);
    }

    [Fact]
    public async Task An_older_copy_elects_nobody_while_the_member_with_the_last_write_is_down()
    {
        await Bank.StartAsync(_cluster);
        await _cluster.CrashAsync(3, 2);
        Dictionary<string, byte[]> copy = Directory.GetFiles(_cluster.DirectoryOf(2)).ToDictionary(static path => path, File.ReadAllBytes);
        await _cluster.StartAsync(2);
        await _cluster[1].ProposeAsync(new Deposit(1));
        await _cluster.CrashAsync(1, 2);
        Array.ForEach(Directory.GetFiles(_cluster.DirectoryOf(2)), File.Delete);
        copy.ToList().ForEach(static file => File.WriteAllBytes(file.Key, file.Value));

        await _cluster.StartAsync(2, 3);
        await _cluster.ConnectedAsync();
        long term = _cluster[3].Host.Status.Term;
        for (int round = 0; round < 30; round++)
        {
            await ManualHosts.AdvanceAsync(_cluster[2].Host, TimeSpan.FromSeconds(1));
            await ManualHosts.AdvanceAsync(_cluster[3].Host, TimeSpan.FromSeconds(1));
        }

        Assert.Equal(term, _cluster[3].Host.Status.Term);
        await _cluster.StartAsync(1);
        await ManualHosts.AdvanceUntilAsync(_cluster[1].Host, () => _cluster[1].IsLeader);
        await Bank.AssertBalanceAsync(_cluster, 101, 1, 2, 3);
    }

    private static async Task AssertFailsAsync<TException>(string reason, Func<Task> call)
        where TException : Exception => Assert.Contains(reason, (await Assert.ThrowsAsync<TException>(call)).Message, StringComparison.Ordinal);

    private async Task<byte[]> ExportAsync(int id)
    {
        using var backup = new MemoryStream();
        await _cluster[id].ExportAsync(backup);
        return backup.ToArray();
    }

    private async Task LoseAsync(params int[] ids)
    {
        await _cluster.CrashAsync(ids);
        Array.ForEach(ids, id => Directory.Delete(_cluster.DirectoryOf(id), recursive: true));
    }

    private Task RestoreAsync(byte[] backup, params int[] ids) => RestoreAsync(backup, ids, clusterId: 43);

    private async Task RestoreAsync(byte[] backup, int[] ids, ulong clusterId)
    {
        (_cluster.ClusterId, _cluster.BeforeStart) = (clusterId, replica => replica.RestoreAsync(new MemoryStream(backup)));
        try
        {
            await _cluster.StartAsync(ids);
        }
        finally
        {
            _cluster.BeforeStart = static _ => Task.CompletedTask;
        }
    }
}
