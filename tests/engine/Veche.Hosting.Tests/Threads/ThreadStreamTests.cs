using System.Net;
using System.Net.Sockets;
using Veche.Hosting.Peers;

namespace Veche.Hosting.Tests.Threads;

/// <summary>A connection whose reader has a thread of its own.</summary>
public sealed class ThreadStreamTests : IDisposable
{
    private readonly Socket _near;
    private readonly Socket _far;

    public ThreadStreamTests()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _far.Connect(listener.LocalEndPoint!);
        _near = listener.Accept();
    }

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
    }

    [Fact]
    public async Task Who_awaits_what_has_not_come_yet_stays_on_its_thread()
    {
        (bool isDone, int read) = await OnItsOwnThread(() =>
        {
            ValueTask<int> reading = new ThreadStream(_near).ReadAsync(new byte[3], TestContext.Current.CancellationToken);
            return (reading.IsCompleted, reading.Result);
        }, () => _far.Send([1, 2, 3]));
        Assert.True(isDone);
        Assert.Equal(3, read);
    }

    [Fact]
    public async Task A_stop_ends_the_wait()
    {
        using var stop = new CancellationTokenSource();
        bool isCanceled = await OnItsOwnThread(() => new ThreadStream(_near).ReadAsync(new byte[1], stop.Token).AsTask().IsCanceled, stop.Cancel);
        Assert.True(isCanceled);
    }

    [Fact]
    public void Unread_is_what_has_come_and_nothing_on_a_closed_connection()
    {
        Assert.False(ThreadStream.HasUnread(_near));
        _far.Send([1]);
        _near.Poll(-1, SelectMode.SelectRead);
        Assert.True(ThreadStream.HasUnread(_near));
        _near.Dispose();
        Assert.False(ThreadStream.HasUnread(_near));
    }

    private static async Task<T> OnItsOwnThread<T>(Func<T> work, Action meanwhile)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception exception)
            {
                done.SetException(exception);
            }
        });
        thread.Start();
        meanwhile();
        return await done.Task;
    }
}
