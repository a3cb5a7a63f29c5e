using System.Runtime.InteropServices;

namespace Veche.Hosting.Threads;

/// <summary>Asks Linux to let a thread go before others, or no longer.</summary>
internal static partial class ThreadTurns
{
    /// <summary>Above an ordinary thread, which has 0. The system allows it to root and to services that were given the right.</summary>
    private const int Priority = -10;

    /// <summary>
    /// A short turn at a time, which Linux 6.12 and later take for a reason to let a thread go first. Everybody may ask for that; earlier ones ignore it.
    /// </summary>
    private const ulong TurnNs = 100_000;

    /// <summary>Threads that this one starts are ordinary again: the pool's workers are started by whoever needs one.</summary>
    private const ulong ResetOnFork = 1;

    /// <summary>Of the process, when it began.</summary>
    private static readonly int UsualPriority = OperatingSystem.IsLinux() ? GetPriority(0, Environment.ProcessId) : 0;

    /// <summary>What is asked for: the usual one once more was refused.</summary>
    private static volatile int _urgentPriority = Math.Min(UsualPriority, Priority);

    /// <summary>
    /// False where nothing is to be asked for, or was refused. An operator who has given the process another policy has decided better than this can.
    /// </summary>
    public static bool ArePossible { get; private set; } = OperatingSystem.IsLinux() && GetPolicy(0) == 0;

    /// <summary>The system's number of the calling thread.</summary>
    public static int Current => ArePossible ? (int)Call(Number(186, 178)) : 0;

    /// <summary>Lets a thread go first.</summary>
    /// <param name="thread">Its number; 0 for the calling one.</param>
    /// <returns>True when the system has agreed to something.</returns>
    public static bool GoFirst(int thread)
    {
        if (!ArePossible)
        {
            return false;
        }

        if (TrySet(thread, _urgentPriority, TurnNs))
        {
            return true;
        }

        _urgentPriority = UsualPriority;
        return ArePossible = TrySet(thread, UsualPriority, TurnNs);
    }

    /// <summary>Makes a thread an ordinary one again.</summary>
    public static void GoBack(int thread) => _ = ArePossible && TrySet(thread, UsualPriority, 0);

    private static bool TrySet(int thread, int priority, ulong turnNs)
    {
        var attributes = new Attributes { Size = (uint)Marshal.SizeOf<Attributes>(), Flags = ResetOnFork, Priority = priority, TurnNs = turnNs };
        return SetAttributes(Number(314, 274), thread, ref attributes, 0) == 0;
    }

    private static nint Number(nint onX64, nint onArm64) => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => onX64,
        Architecture.Arm64 => onArm64,

        // No system call has it, so the answer is an error.
        _ => -1,
    };

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetPriority(int ofProcess, int thread);

    [LibraryImport("libc", EntryPoint = "sched_getscheduler")]
    private static partial int GetPolicy(int thread);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Call(nint call);

    /// <summary>The C library has a name for <c>sched_setattr</c> only since 2.41.</summary>
    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint SetAttributes(nint call, nint thread, ref Attributes attributes, nint flags);

    /// <summary>The system's <c>sched_attr</c>; its policy 0 is the ordinary one.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Attributes
    {
        public uint Size;
        public uint Policy;
        public ulong Flags;
        public int Priority;
        public uint RealTimePriority;
        public ulong TurnNs;
        public ulong DeadlineNs;
        public ulong PeriodNs;
    }
}
