using System.Runtime.InteropServices;

namespace Veche.Hosting.Threads;

/// <summary>
/// An auto-reset event for one waiting thread. On Linux it is a futex: one system call to sleep and one to wake. The framework's events wake a thread while they
/// hold a lock that it needs, so it often sleeps a second time.
/// </summary>
internal sealed partial class WakeSignal
{
    private const nint WaitPrivate = 128;
    private const nint WakePrivate = 129;

    /// <summary>The number of the system call; 0 where it is not known.</summary>
    private static readonly nint FutexCall = !OperatingSystem.IsLinux() ? 0 : RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 202,
        Architecture.Arm64 => 98,
        _ => 0,
    };

    /// <summary>1 while it is set. The system knows it by its address, so the collector must not move it.</summary>
    private readonly int[] _state = GC.AllocateArray<int>(1, pinned: true);

    /// <summary>Ends the wait that is under way, or the next one.</summary>
    public void Set()
    {
        Interlocked.Exchange(ref _state[0], 1);
        if (FutexCall != 0)
        {
            Futex(FutexCall, ref _state[0], WakePrivate, 1, 0);
            return;
        }

        lock (_state)
        {
            Monitor.Pulse(_state);
        }
    }

    public void Wait()
    {
        while (Interlocked.Exchange(ref _state[0], 0) == 0)
        {
            if (FutexCall != 0)
            {
                // Sleeps only while the state is 0, and may return without a reason.
                Futex(FutexCall, ref _state[0], WaitPrivate, 0, 0);
                continue;
            }

            lock (_state)
            {
                if (_state[0] == 0)
                {
                    Monitor.Wait(_state);
                }
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial void Futex(nint call, ref int state, nint operation, nint value, nint timeout);
}
