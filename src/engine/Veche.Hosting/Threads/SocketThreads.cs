using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Veche.Hosting.Threads;

/// <summary>
/// Two threads that wait for the same sockets, on Linux. The one that wakes may go on with the work that has come (<see cref="RunNext"/>), while the other
/// waits in its place. Only one may be away at a time. So work that stalls never keeps a socket from being read.
/// </summary>
internal sealed class SocketThreads : IDisposable
{
    private const int Count = 2;

    /// <summary>
    /// A peer's wait that is armed once its reader has returned. Otherwise the other thread could wake first, and the reader would go on in the pool.
    /// </summary>
    [ThreadStatic]
    private static Wait? _toArm;

    private readonly Epoll _epoll = new();
    private readonly bool _isForPeer;
    private int _running = Count;
    private int _away;

    private SocketThreads(bool isForPeer)
    {
        _isForPeer = isForPeer;
        for (int i = 0; i < Count; i++)
        {
            if (isForPeer)
            {
                UrgentThread.Run("veche-peer", Serve);
            }
            else
            {
                new Thread(Serve) { Name = "veche-client", IsBackground = true }.UnsafeStart();
            }
        }
    }

    /// <summary>For many clients. A client's reader may block, so it runs next or on the pool.</summary>
    /// <exception cref="IOException">The process may open no more files.</exception>
    public static SocketThreads ForClients() => new(isForPeer: false);

    /// <summary>For one connection of a peer. Its reader never blocks, and runs on the thread that wakes.</summary>
    /// <exception cref="IOException">The process may open no more files.</exception>
    public static SocketThreads ForPeer() => new(isForPeer: true);

    /// <summary>An awaitable that ends whenever the socket has data or has ended. One wait at a time.</summary>
    public Wait Readable(Socket socket) => new(this, socket);

    /// <summary>Ends the threads, each when its work is done. No socket may be awaited.</summary>
    public void Dispose() => _epoll.End();

    internal bool TryLeave() => Interlocked.Exchange(ref _away, 1) == 0;

    internal void ComeBack() => Volatile.Write(ref _away, 0);

    private void Serve()
    {
        RunNext next = RunNext.Open(this);
        List<nint> tags = [];
        while (_epoll.Wait(tags))
        {
            Resume(tags);
            next.Drain();
        }

        if (Interlocked.Decrement(ref _running) == 0)
        {
            _epoll.Dispose();
        }
    }

    private void Resume(List<nint> tags)
    {
        foreach (nint tag in tags)
        {
            Wait wait = Wait.Take(tag);
            if (_isForPeer)
            {
                wait.Execute();
                _toArm?.Arm();
                _toArm = null;
            }
            else
            {
                RunNext.Queue(wait);
            }
        }

        tags.Clear();
    }

    internal sealed class Wait(SocketThreads threads, Socket socket) : ICriticalNotifyCompletion, IThreadPoolWorkItem
    {
        private readonly SafeSocketHandle _handle = socket.SafeHandle;
        private Action? _continuation;
        private Exception? _failure;

        public bool IsCompleted => false;

        public Wait GetAwaiter() => this;

        /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
        /// <exception cref="IOException">The system watches no more sockets.</exception>
        public void GetResult()
        {
            if (_failure is not null)
            {
                throw _failure;
            }
        }

        public void OnCompleted(Action continuation) => throw new NotSupportedException("Only for await.");

        public void UnsafeOnCompleted(Action continuation)
        {
            _continuation = continuation;
            if (threads._isForPeer && RunNext.Owner == threads)
            {
                _toArm = this;
            }
            else
            {
                Arm();
            }
        }

        public void Execute() => _continuation!();

        internal static Wait Take(nint tag)
        {
            using GCHandle<Wait> root = GCHandle<Wait>.FromIntPtr(tag);
            root.Target._handle.DangerousRelease();
            return root.Target;
        }

        /// <summary>The wait holds the socket's handle, as a blocking call does. So disposing the socket disconnects it, which ends the wait.</summary>
        internal void Arm()
        {
            bool isHeld = false;
            var root = new GCHandle<Wait>(this);
            try
            {
                _handle.DangerousAddRef(ref isHeld);
                threads._epoll.Arm(_handle, GCHandle<Wait>.ToIntPtr(root));
            }
            catch (Exception exception) when (exception is ObjectDisposedException or IOException)
            {
                if (isHeld)
                {
                    _handle.DangerousRelease();
                }

                root.Dispose();
                _failure = exception;
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }
}
