using Google.Protobuf;
using Veche.Server.Auth;
using Veche.Store;

namespace Veche.Server.Tests.Auth;

/// <summary>Passwords, and who has to wait for bcrypt.</summary>
public sealed class PasswordsTests
{
    [Fact]
    public async Task Who_logs_in_again_does_not_wait_for_bcrypt_and_a_wrong_password_does()
    {
        var passwords = new Passwords(cost: 4);
        ByteString hash = ByteString.FromBase64(await passwords.HashAsync("right", TestContext.Current.CancellationToken));
        Assert.True(await passwords.VerifyAsync("right", hash, TestContext.Current.CancellationToken));

        // From here on nobody gets a turn at bcrypt.
        passwords.Dispose();
        Assert.True(await passwords.VerifyAsync("right", hash, TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await passwords.VerifyAsync("wrong", hash, TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await passwords.VerifyAsync("right", null, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_password_that_was_changed_is_right_no_more()
    {
        using var passwords = new Passwords(cost: 4);
        ByteString old = ByteString.FromBase64(await passwords.HashAsync("old", TestContext.Current.CancellationToken));
        ByteString changed = ByteString.FromBase64(await passwords.HashAsync("new", TestContext.Current.CancellationToken));
        Assert.True(await passwords.VerifyAsync("old", old, TestContext.Current.CancellationToken));
        Assert.False(await passwords.VerifyAsync("old", changed, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task At_most_4096_callers_wait_for_bcrypt_and_one_that_leaves_frees_its_place()
    {
        using var passwords = new Passwords(cost: 4, new SemaphoreSlim(0));
        using var leaves = new CancellationTokenSource();
        var gone = new CancellationToken(canceled: true);
        Task[] waiting = [.. Enumerable.Range(0, 4095).Select(_ => passwords.HashAsync("waits", default))];
        Task last = passwords.HashAsync("last", leaves.Token);
        StoreException refused = await Assert.ThrowsAsync<StoreException>(() => passwords.HashAsync("refused", gone));
        Assert.Equal(StoreErrorCode.ResourceExhausted, refused.Error.Code);

        await leaves.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => last);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => passwords.HashAsync("admitted", gone));
        Assert.DoesNotContain(waiting, static task => task.IsCompleted);
    }
}
