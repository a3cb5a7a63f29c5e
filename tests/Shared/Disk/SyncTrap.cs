using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Veche.Tests;

/// <summary>
/// Has the kernel stop each fsync and fdatasync of this process and ask a handler first (seccomp_unotify(2), Linux 5.19, no privileges). It sits below all
/// managed code and RocksDB, so only a real system call is seen. A filter cannot be removed, so there is one for the life of the process.
/// </summary>
internal static class SyncTrap
{
    private static readonly Lazy<int> Listener = new(Install);

    /// <summary>Gets the path of the descriptor, and returns the errno that the call is to fail with; 0 lets it run. Null lets all run.</summary>
    public static Func<string, Task<int>>? Handler { get; set; }

    /// <summary>Installs the trap; false where the system has no such thing.</summary>
    public static bool TryInstall() => Listener.Value >= 0;

    private static int Install()
    {
        const int NoNewPrivileges = 38, SetFilter = 1;
        const int AllThreads = 1 | 16, KeepSpeculation = 4, NewListener = 8, NotInterruptedBySignals = 32;
        (int seccomp, uint fsync, uint fdatasync) = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => (317, 74u, 75u),
            Architecture.Arm64 => (277, 82u, 83u),
            _ => default,
        };
        if (!OperatingSystem.IsLinux() || seccomp == 0 || Prctl(NoNewPrivileges, 1, 0, 0, 0) != 0)
        {
            return -1;
        }

        // Classic BPF: load the number of the call; if it is one of the two, notify; else allow.
        Instruction[] filter = GC.AllocateArray<Instruction>(5, pinned: true);
        filter[0] = new(0x20, 0, 0, 0);
        filter[1] = new(0x15, 2, 0, fsync);
        filter[2] = new(0x15, 1, 0, fdatasync);
        filter[3] = new(0x06, 0, 0, 0x7fff0000);
        filter[4] = new(0x06, 0, 0, 0x7fc00000);
        nint[] program = [filter.Length, Marshal.UnsafeAddrOfPinnedArrayElement(filter, 0)];
        int listener = (int)Syscall(seccomp, SetFilter, AllThreads | KeepSpeculation | NewListener | NotInterruptedBySignals, program);
        GC.KeepAlive(filter);
        if (listener >= 0)
        {
            new Thread(() => Serve(listener)) { Name = "sync-trap", IsBackground = true }.UnsafeStart();
        }

        return listener;
    }

    private static void Serve(int listener)
    {
        const uint Receive = 0xC0502100;
        byte[] call = new byte[80], answer = new byte[24], path = new byte[4096];
        while (true)
        {
            // struct seccomp_notif. Receiving fails when a signal has interrupted this thread or the caller, which then calls again.
            Array.Clear(call);
            if (Ioctl(listener, Receive, call) != 0)
            {
                continue;
            }

            long id = BitConverter.ToInt64(call, 0);
            if (Handler is { } handler)
            {
                int length = (int)Math.Max(0, ReadLink($"/proc/{BitConverter.ToInt32(call, 8)}/fd/{BitConverter.ToInt32(call, 32)}", path, path.Length));
                _ = AnswerAsync(listener, id, handler(System.Text.Encoding.UTF8.GetString(path, 0, length)));
            }
            else
            {
                // Without allocating: other tests count what the process allocates for a write.
                Answer(listener, id, 0, answer);
            }
        }
    }

    private static Task AnswerAsync(int listener, long id, Task<int> decision) => decision.ContinueWith(
        error => Answer(listener, id, error.Result, new byte[24]), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private static void Answer(int listener, long id, int error, byte[] answer)
    {
        const uint Send = 0xC0182101;

        // struct seccomp_notif_resp: id, value, negative errno, and the flag that lets the call run.
        BinaryPrimitives.WriteInt64LittleEndian(answer, id);
        BinaryPrimitives.WriteInt32LittleEndian(answer.AsSpan(16), -error);
        BinaryPrimitives.WriteInt32LittleEndian(answer.AsSpan(20), error == 0 ? 1 : 0);
        while (Ioctl(listener, Send, answer) != 0 && Marshal.GetLastPInvokeError() == SyncedDirectory.Interrupted)
        {
            Thread.Yield();
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, nint second, nint third, nint fourth, nint fifth);

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern nint Syscall(nint number, nint operation, nint flags, nint[] program);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Ioctl(int descriptor, nuint request, [In, Out] byte[] argument);

    [DllImport("libc", EntryPoint = "readlink")]
    private static extern nint ReadLink([MarshalAs(UnmanagedType.LPUTF8Str)] string path, [Out] byte[] target, nint size);

    private readonly record struct Instruction(ushort Code, byte JumpIfTrue, byte JumpIfFalse, uint Operand);
}
