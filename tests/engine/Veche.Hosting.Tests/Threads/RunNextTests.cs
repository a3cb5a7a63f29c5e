using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Veche.Hosting.Peers;
using Veche.Hosting.Threads;

namespace Veche.Hosting.Tests.Threads;

/// <summary>The thread that wakes for a socket goes on with the work, and work that stalls keeps no socket from being read.</summary>
public sealed class RunNextTests : IDisposable
{
    private readonly List<Socket> _sockets = [];
    private readonly SemaphoreSlim _disk = new(0);
    private readonly Channel<(int Item, string? Thread)> _worked = Channel.CreateUnbounded<(int, string?)>();
    private readonly Channel<(int Item, string? Thread)> _read = Channel.CreateUnbounded<(int, string?)>();
    private readonly ConcurrentQueue<Exception> _failures = new();

    public RunNextTests() => Platform.NeedsLinux("epoll");

    public void Dispose() => _sockets.ForEach(static socket => socket.Dispose());

    [Fact]
    public async Task A_peer_is_read_while_the_thread_that_read_before_is_stalled_and_the_work_stays_in_order()
    {
        (Socket near, Socket far) = Connect();
        using WorkQueue<int> queue = StallingQueue();
        Task reading = ReadAsync(near, queue);
        far.Send([1]);
        Assert.Equal((1, "veche-peer"), await _worked.Reader.ReadAsync());
        for (byte item = 2; item <= 3; item++)
        {
            far.Send([item]);
            await UntilReadAsync(item);
        }

        Assert.Equal(0, _worked.Reader.Count);
        _disk.Release(3);
        Assert.Equal((2, "own"), await _worked.Reader.ReadAsync());
        Assert.Equal((3, "own"), await _worked.Reader.ReadAsync());
        far.Dispose();
        await reading;
    }

    [Fact]
    public async Task Only_one_of_a_peers_threads_takes_work()
    {
        (Socket near, Socket far) = Connect();
        using WorkQueue<int> log = StallingQueue(), state = StallingQueue();
        Task reading = ReadAsync(near, item => (item == 1 ? log : state).Post(item));
        far.Send([1]);
        Assert.Equal((1, "veche-peer"), await _worked.Reader.ReadAsync());
        far.Send([2]);
        Assert.Equal((2, "own"), await _worked.Reader.ReadAsync());
        far.Send([3]);
        await UntilReadAsync(3);
        _disk.Release(3);
        far.Dispose();
        await reading;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_urgent_work_keeps_the_priority_of_a_peers_thread(bool isUrgent)
    {
        (Socket near, Socket far) = Connect();
        using var queue = new WorkQueue<int>(
            "own", _ => _worked.Writer.TryWrite((UrgentThread.IsCurrent ? 1 : 0, Thread.CurrentThread.Name)), _failures.Enqueue, isUrgent);
        Task reading = ReadAsync(near, queue);
        far.Send([1]);
        Assert.Equal((isUrgent ? 1 : 0, "veche-peer"), await _worked.Reader.ReadAsync());
        far.Dispose();
        await reading;
    }

    [Fact]
    public async Task Work_is_handed_over_without_an_offer()
    {
        (Socket near, Socket far) = Connect();
        using WorkQueue<int> queue = StallingQueue();
        Task reading = ReadAsync(near, queue, offers: false);
        far.Send([1]);
        Assert.Equal((1, "own"), await _worked.Reader.ReadAsync());
        _disk.Release();
        far.Dispose();
        await reading;
    }

    [Fact]
    public async Task A_queue_ends_only_when_the_work_on_a_peers_thread_has()
    {
        (Socket near, Socket far) = Connect();
        bool hasEnded = false;
        var disposing = new TaskCompletionSource<Thread>();
        var queue = new WorkQueue<int>(
            "own",
            items =>
            {
                _worked.Writer.TryWrite((items[0], Thread.CurrentThread.Name));
                SpinWait.SpinUntil(() => disposing.Task is { IsCompleted: true, Result.ThreadState: ThreadState.WaitSleepJoin or ThreadState.Stopped });
                Volatile.Write(ref hasEnded, true);
            },
            _failures.Enqueue);
        Task reading = ReadAsync(near, queue);
        far.Send([1]);
        Assert.Equal((1, "veche-peer"), await _worked.Reader.ReadAsync());
        var hadEnded = new TaskCompletionSource<bool>();
        var disposer = new Thread(() =>
        {
            queue.Dispose();
            hadEnded.SetResult(Volatile.Read(ref hasEnded));
        });
        disposer.Start();
        disposing.SetResult(disposer);
        Assert.True(await hadEnded.Task);
        far.Dispose();
        await reading;
    }

    [Fact]
    public async Task Nothing_is_done_after_work_has_failed_on_a_peers_thread()
    {
        (Socket near, Socket far) = Connect();
        int runs = 0;
        var queue = new WorkQueue<int>("own", _ => throw new IOException($"run {++runs}"), _failures.Enqueue);
        Task reading = ReadAsync(near, queue);
        far.Send([1]);
        await UntilAsync(() => !_failures.IsEmpty);
        far.Send([2]);
        await UntilReadAsync(2);
        far.Dispose();
        await reading;
        queue.Dispose();
        Assert.Equal("run 1", Assert.Single(_failures).Message);
    }

    [Fact]
    public async Task Both_threads_of_a_peer_end_with_its_connection()
    {
        (Socket near, Socket far) = Connect();
        ConcurrentDictionary<Thread, int> readers = [];
        using WorkQueue<int> queue = StallingQueue();
        Task reading = ReadAsync(near, item =>
        {
            readers[Thread.CurrentThread] = item;
            queue.Post(item);
        });
        far.Send([1]);
        await _worked.Reader.ReadAsync();
        far.Send([2]);
        await UntilReadAsync(2);
        far.Dispose();
        await reading;
        _disk.Release(2);
        Assert.Equal(2, readers.Count);
        await UntilAsync(() => !readers.Keys.Any(static thread => thread.IsAlive));
    }

    [Fact]
    public async Task Closing_a_socket_ends_the_wait_for_it()
    {
        (Socket near, _) = Connect();
        Task reading = ReadAsync(near, static _ => { });
        near.Dispose();
        await Assert.ThrowsAnyAsync<Exception>(() => reading);
    }

    [Fact]
    public async Task A_client_that_stalls_its_thread_holds_up_no_other()
    {
        using SocketThreads threads = SocketThreads.ForClients();
        (Socket Near, Socket Far)[] clients = [Connect(), Connect(), Connect()];
        Task[] serving = [.. clients.Select((client, number) => ServeAsync(client.Near, number))];
        for (int number = 0; number < clients.Length; number++)
        {
            clients[number].Far.Send([1]);
            (int served, string? thread) = await _worked.Reader.ReadAsync();
            Assert.Equal((number, number == 0), (served, thread == "veche-client"));
        }

        _disk.Release();
        await Task.WhenAll(serving);

        async Task ServeAsync(Socket socket, int number)
        {
            await threads.Readable(socket);
            _worked.Writer.TryWrite((number, Thread.CurrentThread.Name));
            if (number == 0)
            {
                _disk.Wait();
            }
        }
    }

    [Fact]
    public async Task A_signal_is_kept_until_it_is_awaited_and_ends_after_its_last()
    {
        var signal = new AsyncSignal();
        signal.Set();
        signal.Set();
        Assert.True(await signal.WaitAsync());
        ValueTask<bool> waiting = signal.WaitAsync();
        Assert.False(waiting.IsCompleted);
        signal.Set();
        Assert.True(await waiting);
        waiting = signal.WaitAsync();
        Assert.False(waiting.IsCompleted);
        signal.Complete();
        Assert.True(await waiting);
        signal.Set();
        Assert.False(await signal.WaitAsync());
    }

    private WorkQueue<int> StallingQueue() => new(
        "own",
        items => items.ForEach(item =>
        {
            _worked.Writer.TryWrite((item, Thread.CurrentThread.Name));
            _disk.Wait();
        }),
        _failures.Enqueue);

    private async Task UntilReadAsync(int item)
    {
        for (int read = 0; read != item;)
        {
            (read, string? thread) = await _read.Reader.ReadAsync();
            Assert.Equal("veche-peer", thread);
        }
    }

    private Task ReadAsync(Socket socket, WorkQueue<int> queue, bool offers = true) => ReadAsync(socket, queue.Post, offers);

    private async Task ReadAsync(Socket socket, Action<int> post, bool offers = true)
    {
        await using var stream = new ThreadStream(socket);
        await stream.ShareThread()!;
        byte[] item = new byte[1];
        while (await stream.ReadAsync(item).ConfigureAwait(false) > 0)
        {
            Assert.True(UrgentThread.IsCurrent);
            using (offers ? RunNext.Offer() : default)
            {
                post(item[0]);
            }

            _read.Writer.TryWrite((item[0], Thread.CurrentThread.Name));
        }
    }

    private (Socket Near, Socket Far) Connect()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        far.Connect(listener.LocalEndPoint!);
        _sockets.AddRange(listener.Accept(), far);
        return (_sockets[^2], far);
    }
}
