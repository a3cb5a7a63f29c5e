using Veche.Hosting.Archiving;

namespace Veche.Server.Tests.Archiving;

/// <summary>A storage that hangs must look like one that refuses.</summary>
public sealed class BoundedStorageTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(20);

    [Theory]
    [InlineData("folders")]
    [InlineData("list")]
    [InlineData("write")]
    [InlineData("read")]
    [InlineData("delete")]
    public async Task A_call_that_is_not_answered_fails_and_is_cancelled(string kind)
    {
        var cancelled = new TaskCompletionSource();
        using var storage = new BoundedStorage(
            new InterceptedStorage(null, (_, token) =>
            {
                token.Register(cancelled.SetResult);
                return Task.Delay(Timeout.Infinite, token);
            }),
            Short,
            TimeProvider.System);
        IOException failure = await Assert.ThrowsAsync<IOException>(() => kind switch
        {
            "folders" => storage.ListFoldersAsync("", default),
            "list" => storage.ListAsync("a/", null, null, default),
            "write" => storage.WriteAsync("a", default, default),
            "read" => storage.ReadAsync("a", default),
            _ => storage.DeleteAsync("a", default),
        });
        Assert.Contains("has not answered", failure.Message, StringComparison.Ordinal);
        await UntilAsync(() => cancelled.Task.IsCompleted);
    }

    [Fact]
    public async Task Calls_that_ignore_cancellation_do_not_pile_up_and_the_storage_is_used_again_when_they_end()
    {
        var answer = new TaskCompletionSource();
        int calls = 0;
        using var storage = new BoundedStorage(
            new InterceptedStorage(null, (_, _) =>
            {
                Interlocked.Increment(ref calls);
                return answer.Task;
            }),
            Short,
            TimeProvider.System);
        for (int i = 0; i < 3 * BoundedStorage.MaxAbandonedCalls; i++)
        {
            await Assert.ThrowsAsync<IOException>(() => storage.DeleteAsync("a", default));
        }

        await UntilAsync(() => Volatile.Read(ref calls) >= BoundedStorage.MaxAbandonedCalls);
        Assert.Equal(BoundedStorage.MaxAbandonedCalls, calls);
        answer.SetResult();
        await UntilAsync(async () => await Record.ExceptionAsync(() => storage.DeleteAsync("a", default)) is null);
    }
}
