using System.Security.Cryptography;

namespace Veche.Drills;

/// <summary>What the drill's clients do with leases and locks.</summary>
internal sealed class LeaseLoad(DrillSettings settings)
{
    private const int LockSeconds = 5;
    private const int AbandonedSeconds = 2;
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ChallengeTime = TimeSpan.FromMilliseconds(300);

    private volatile bool _isHeld;

    /// <summary>Takes a lock that others want too, and gives it up after a moment.</summary>
    public Task ContendAsync(RecordingClient client) => HoldBrieflyAsync(client, settings.Prefix + "lock", wait: null);

    /// <summary>Asks for the lock of <see cref="KeepAsync"/>, which it must not get.</summary>
    public Task ChallengeAsync(RecordingClient client) => _isHeld ? HoldBrieflyAsync(client, settings.HeldLock, ChallengeTime) : Task.CompletedTask;

    /// <summary>Leaves a key to the expiry of its lease.</summary>
    public async Task AbandonAsync(RecordingClient client)
    {
        if (await client.GrantAsync(AbandonedSeconds).ConfigureAwait(false) is { IsAnswered: true, Lease: not 0 } grant && client.NextValue() is var value)
        {
            await client.PutAsync($"{settings.Prefix}expiring/{value}", value, concern: null, lease: grant.Lease).ConfigureAwait(false);
        }

        client.TurnToNextMember();
    }

    /// <summary>
    /// Holds one lock through all faults, as Patroni's primary does, and renews its lease at each member in turn. After a loss it starts again.
    /// </summary>
    public async Task KeepAsync(RecordingClient client, TimeSpan pause, Func<bool> isFull, CancellationToken stop)
    {
        async Task<bool> PauseAsync()
        {
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return !stop.IsCancellationRequested && !isFull();
        }

        do
        {
            if (await client.GrantAsync(settings.HeldLeaseSeconds).ConfigureAwait(false) is not { IsAnswered: true } grant)
            {
                continue;
            }

            if (await client.LockAsync(settings.HeldLock, grant.Lease).ConfigureAwait(false) is { IsAnswered: true } locked)
            {
                Call renewal = grant;
                for (_isHeld = true; _isHeld && await PauseAsync().ConfigureAwait(false);)
                {
                    if (await client.RenewAsync(grant.Lease).ConfigureAwait(false) is { IsAnswered: true } answer)
                    {
                        (_isHeld, renewal) = answer.GrantedSeconds > 0 ? (true, answer) : (false, renewal);
                        await client.TimeToLiveAsync(grant.Lease).ConfigureAwait(false);
                        client.TurnToNextMember();
                    }
                }

                client.RecordHold(locked, grant, renewal);
            }

            await client.RevokeAsync(grant.Lease).ConfigureAwait(false);
        }
        while (await PauseAsync().ConfigureAwait(false));
    }

    private static async Task HoldBrieflyAsync(RecordingClient client, string name, TimeSpan? wait)
    {
        if (await client.GrantAsync(LockSeconds).ConfigureAwait(false) is not { IsAnswered: true } grant)
        {
            return;
        }

        if (await client.LockAsync(name, grant.Lease, wait).ConfigureAwait(false) is { IsAnswered: true } locked)
        {
            await Task.Delay(HoldTime).ConfigureAwait(false);
            client.RecordHold(locked, grant, grant);
            await (RandomNumberGenerator.GetInt32(2) == 0 ? client.UnlockAsync(locked) : Task.CompletedTask).ConfigureAwait(false);
        }

        await client.RevokeAsync(grant.Lease).ConfigureAwait(false);
    }
}
