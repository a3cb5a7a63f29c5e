namespace Veche.Client.Tests;

/// <summary>Time passes, or a lock is held, while a call about a lease is under way.</summary>
public sealed class LeaseRaceTests(OneCluster one) : IClassFixture<OneCluster>
{
    [Fact]
    public async Task A_grant_that_is_retried_in_a_session_counts_from_its_first_attempt()
    {
        using var gated = new GatedClient(one.Client, retryBudget: 1);
        var settings = new CallSettings { Session = await gated.Client.OpenSessionAsync() };
        HeldCall grant = gated.Hold("LeaseGrant");
        Task<VecheLease> granting = gated.Client.GrantLeaseAsync(TimeSpan.FromHours(10), keepAlive: false, settings);
        await grant.ExecuteAsync();
        gated.Pause(TimeSpan.FromHours(10));
        await grant.FailAsync();

        await gated.RetryUntilAsync(granting);
        Assert.True((await granting).IsLost);
    }

    [Fact]
    public async Task An_adopted_lease_counts_from_the_request_of_its_first_keep_alive()
    {
        using var gated = new GatedClient(one.Client);
        long id = (await one.Client.GrantLeaseAsync(TimeSpan.FromHours(10), keepAlive: false)).Id;
        HeldCall keepAlive = gated.Hold("LeaseKeepAlive");
        gated.Hold("LeaseKeepAlive");
        Task<VecheLease> adopting = gated.Client.Leases.KeepAliveAsync(id);
        await keepAlive.ExecuteAsync();
        gated.Pause(TimeSpan.FromHours(10));
        await keepAlive.AnswerAsync();

        Assert.True((await adopting).IsLost);
    }

    [Fact]
    public async Task A_lease_that_may_have_expired_is_not_revoked_since_its_id_may_be_in_use_again()
    {
        using var gated = new GatedClient(one.Client);
        VecheLease lease = await gated.LeaseAsync();
        gated.Pause(GatedClient.TimeToLive);
        await lease.DisposeAsync();

        Assert.NotNull(await one.Client.Leases.GetAsync(lease.Id));
    }

    [Fact]
    public async Task A_holder_knows_of_its_loss_before_the_revocation_hands_the_lock_on()
    {
        using var gated = new GatedClient(one.Client);
        VecheLease lease = await gated.LeaseAsync();
        VecheLock held = await gated.Client.LockAsync("revoked", lease);
        HeldCall revoke = gated.Hold("LeaseRevoke");
        Task disposing = lease.DisposeAsync().AsTask();
        await revoke.Arrived;

        Assert.True(held.Lost.IsCancellationRequested);
        await revoke.AnswerAsync();
        await disposing;
    }
}
