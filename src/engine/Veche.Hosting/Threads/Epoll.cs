using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Veche.Hosting.Threads;

/// <summary>Linux's epoll, for sockets that can be read. Of the threads that wait at one, the kernel wakes only the last that came.</summary>
internal sealed partial class Epoll : IDisposable
{
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int Modify = 3;
    private const uint Readable = 1;
    private const uint OneShot = 1 << 30;
    private const int NoEntry = 2;
    private const int Interrupted = 4;
    private const int MaxEvents = 64;

    /// <summary>An <c>epoll_event</c> is 32 bits of flags and then 64 of data. Only x64 has no padding between them.</summary>
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    private readonly SafeFileHandle _epoll;
    private readonly SafeFileHandle _ended;

    /// <exception cref="IOException">The process may open no more files.</exception>
    public Epoll()
    {
        _epoll = new SafeFileHandle(Checked(Create(CloseOnExec)), ownsHandle: true);
        try
        {
            _ended = new SafeFileHandle(Checked(CreateEvent(0, CloseOnExec)), ownsHandle: true);
            Checked(Control(Add, _ended, Readable, tag: 0));
        }
        catch (IOException)
        {
            _ended?.Dispose();
            _epoll.Dispose();
            throw;
        }
    }

    public static bool IsSupported => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Has one wait return the tag, when the socket has data or has ended.</summary>
    /// <exception cref="IOException">The system watches no more sockets.</exception>
    public void Arm(SafeHandle socket, nint tag)
    {
        int result = Control(Modify, socket, Readable | OneShot, tag);
        Checked(result < 0 && Marshal.GetLastPInvokeError() == NoEntry ? Control(Add, socket, Readable | OneShot, tag) : result);
    }

    /// <summary>Waits for sockets, and adds their tags. False after <see cref="End"/>.</summary>
    public bool Wait(List<nint> tags)
    {
        Span<byte> events = stackalloc byte[MaxEvents * EventBytes];
        int count = Wait(_epoll, events, MaxEvents, Timeout.Infinite);
        count = count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked(count);
        for (int i = 1; i <= count; i++)
        {
            tags.Add(MemoryMarshal.Read<nint>(events[((i * EventBytes) - sizeof(long))..]));
        }

        return !tags.Remove(0);
    }

    /// <summary>Ends every wait, now and later.</summary>
    public void End() => Checked(WriteEvent(_ended, 1));

    public void Dispose()
    {
        _ended.Dispose();
        _epoll.Dispose();
    }

    private static int Checked(int result) => result >= 0 ? result : throw new IOException($"epoll: {new Win32Exception().Message}");

    private int Control(int operation, SafeHandle file, uint flags, nint tag)
    {
        Span<byte> watched = stackalloc byte[EventBytes];
        MemoryMarshal.Write(watched, flags);
        MemoryMarshal.Write(watched[^sizeof(long)..], tag);
        return Control(_epoll, operation, (int)file.DangerousGetHandle(), watched);
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle epoll, int operation, int file, Span<byte> watched);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(SafeFileHandle epoll, Span<byte> events, int maxEvents, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int CreateEvent(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write", SetLastError = true)]
    private static partial int WriteEvent(SafeFileHandle file, ulong value);
}
