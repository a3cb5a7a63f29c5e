using Microsoft.Extensions.Time.Testing;

namespace Veche.Client.Tests;

/// <summary>A client of a real member whose calls a test can hold, and whose clock stands still. It retries nothing unless it is given a budget.</summary>
internal sealed class GatedClient : IDisposable
{
    public static readonly TimeSpan TimeToLive = TimeSpan.FromDays(10);

    private readonly CallGate _gate = new();
    private readonly PausingClock _clock = new();

    public GatedClient(VecheClient other, int retryBudget = 0) => Client = new VecheClient(other.Options with
    {
        CreateHandler = _ => _gate,
        TimeProvider = _clock,
        RetryBudget = retryBudget,
        BreakMinimumCalls = 1000,
        Timeout = TimeSpan.FromDays(1),
        AttemptTimeout = TimeSpan.FromDays(1),
    });

    public VecheClient Client { get; }

    /// <inheritdoc cref="CallGate.Hold"/>
    public HeldCall Hold(string method) => _gate.Hold(method);

    public Task<VecheLease> LeaseAsync() => Client.GrantLeaseAsync(TimeToLive, keepAlive: false);

    /// <summary>Time passes and no timer fires, as in a process that was paused.</summary>
    public void Pause(TimeSpan time) => _clock.Pause(time);

    /// <summary>Lets the client's retry delays pass until a task has completed.</summary>
    public async Task RetryUntilAsync(Task task)
    {
        await UntilAsync(() =>
        {
            _clock.Advance(Client.Options.MaxRetryDelay);
            return task.IsCompleted;
        });
        await task;
    }

    public void Dispose()
    {
        Client.Dispose();
        _gate.Dispose();
    }

    private sealed class PausingClock : FakeTimeProvider
    {
        private long _pausedTicks;

        public void Pause(TimeSpan time) => Interlocked.Add(ref _pausedTicks, time.Ticks);

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _pausedTicks);
    }
}
