using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Veche.Hosting.Archiving;

/// <summary>A storage whose long calls show that they advance.</summary>
internal interface IReportsProgress
{
    /// <summary>Grows with every name that is listed and every block that is read.</summary>
    long Progress { get; }
}

/// <summary>
/// Turns a storage that hangs into one that refuses. A call that makes no progress within the timeout is cancelled and fails, and every failure is an
/// <see cref="IOException"/>. A call into a dead network file system ignores cancellation and keeps its thread, so only a few may be outstanding.
/// </summary>
/// <param name="storage">The real one; disposed with this.</param>
/// <param name="timeout">How long a call may go without progress.</param>
/// <param name="time">The clock of the timeout.</param>
internal sealed class BoundedStorage(IArchiveStorage storage, TimeSpan timeout, TimeProvider time) : IArchiveStorage
{
    /// <summary>With so many calls given up and still running, further calls fail at once.</summary>
    public const int MaxAbandonedCalls = 3;

    /// <summary>Long enough for 8 MiB, the largest object, over a link of 3 Mbit/s.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private int _abandoned;

    private long Progress => (storage as IReportsProgress)?.Progress ?? 0;

    public Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken) =>
        CallAsync(token => storage.ListFoldersAsync(prefix, token), cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken) =>
        CallAsync(token => storage.ListAsync(prefix, after, before, token), cancellationToken);

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        CallAsync(token => DoneAsync(storage.WriteAsync(name, content, token)), cancellationToken);

    public Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken) => CallAsync(token => storage.ReadAsync(name, token), cancellationToken);

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        CallAsync(token => DoneAsync(storage.DeleteAsync(name, token)), cancellationToken);

    public void Dispose() => storage.Dispose();

    private static async Task<bool> DoneAsync(Task call)
    {
        await call.ConfigureAwait(false);
        return true;
    }

    [SuppressMessage("Design", "CA1031", Justification = "A storage's library may throw anything; callers handle one type.")]
    private async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> start, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (Volatile.Read(ref _abandoned) >= MaxAbandonedCalls)
        {
            throw TimedOut();
        }

        var abandon = new CancellationTokenSource();

        // On another thread, because a call may block before it returns its task.
        Task<T> call = Task.Run(() => start(abandon.Token), CancellationToken.None);
        if (!await CompletesAsync(call, cancellationToken).ConfigureAwait(false))
        {
            _ = AbandonAsync(call, abandon);
            cancellationToken.ThrowIfCancellationRequested();
            throw TimedOut();
        }

        abandon.Dispose();
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not IOException)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    /// <returns>False when the call made no progress for the whole timeout, or the caller gave up.</returns>
    private async Task<bool> CompletesAsync(Task call, CancellationToken cancellationToken)
    {
        (long progress, long progressAt) = (Progress, time.GetTimestamp());
        while (!call.IsCompleted && !cancellationToken.IsCancellationRequested && time.GetElapsedTime(progressAt) < timeout)
        {
            await call.WaitAsync(timeout / 10, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Progress != progress)
            {
                (progress, progressAt) = (Progress, time.GetTimestamp());
            }
        }

        return call.IsCompleted;
    }

    private async Task AbandonAsync(Task call, CancellationTokenSource abandon)
    {
        Interlocked.Increment(ref _abandoned);
        await abandon.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The caller has been told that it failed; how it ends no longer matters.
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        abandon.Dispose();
        Interlocked.Decrement(ref _abandoned);
    }

    private IOException TimedOut() =>
        new(string.Create(CultureInfo.InvariantCulture, $"the archive's storage has not answered for {timeout.TotalSeconds:0.###} s"), new TimeoutException());
}
