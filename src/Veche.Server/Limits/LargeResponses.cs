namespace Veche.Server.Limits;

/// <summary>
/// Lets a member make its large whole responses one after the other. Until such a response is sent it is in memory several times, and its size is known too
/// late to refuse it.
/// </summary>
#pragma warning disable CA1001 // A SemaphoreSlim whose wait handle is not used owns nothing.
internal sealed class LargeResponses(TimeProvider time)
#pragma warning restore CA1001
{
    /// <summary>A client that takes longer to read its response no longer holds up the others. Its connection is still charged for it.</summary>
    public static readonly TimeSpan MaxSendTime = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _turn = new(1);
    private int _waiters;

    public int Waiters => Volatile.Read(ref _waiters);

    /// <exception cref="OperationCanceledException">The call has ended.</exception>
    public async Task<Turn> WaitAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _waiters);
        try
        {
            await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            return new Turn(_turn, time);
        }
        finally
        {
            Interlocked.Decrement(ref _waiters);
        }
    }

    internal sealed class Turn : IDisposable
    {
        private readonly ITimer _sendTime;
        private SemaphoreSlim? _held;

        public Turn(SemaphoreSlim held, TimeProvider time)
        {
            _held = held;
            _sendTime = time.CreateTimer(_ => Release(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void BeginSending() => _sendTime.Change(MaxSendTime, Timeout.InfiniteTimeSpan);

        public void Dispose()
        {
            _sendTime.Dispose();
            Release();
        }

        private void Release() => Interlocked.Exchange(ref _held, null)?.Release();
    }
}
