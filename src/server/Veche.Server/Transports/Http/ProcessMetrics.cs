using System.Diagnostics;
using System.Globalization;
using Veche.Server.Monitoring;

namespace Veche.Server.Http;

/// <summary>
/// What the process uses, under the names that servers in Go and .NET use. Open files are counted only where there is a <c>/proc</c>.
/// </summary>
internal sealed class ProcessMetrics(MetricRegistry make)
{
    private const string Limits = "/proc/self/limits";
    private const string LimitOfOpenFiles = "Max open files";

    /// <summary>A member at rest has some 250 open, most of them parts of the program.</summary>
    private const int FilesBeside = 512;

    /// <summary>Listing the links in <c>fd</c> takes system calls for each. Older kernels may deny <c>fdinfo</c> to a program with file capabilities.</summary>
    private static readonly string OpenFiles = Environment.OSVersion.Version.Major >= 6 ? "/proc/self/fdinfo" : "/proc/self/fd";

    private readonly Gauge _memory = make.CreateGauge("process_resident_memory_bytes", "Bytes of memory that the process takes.");
    private readonly Gauge _open = make.CreateGauge("process_open_fds", "Files that are open.");
    private readonly Gauge _most = make.CreateGauge("process_max_fds", "Most files that may be open.");
    private readonly Gauge _oldOpen = make.CreateGauge("os_fd_used", "Files that are open.");
    private readonly Gauge _oldMost = make.CreateGauge("os_fd_limit", "Most files that may be open.");
    private readonly Gauge _startedAt = make.CreateGauge("process_start_time_seconds", "Unix time of the start.");
    private readonly Counter _cpu = make.CreateCounter("process_cpu_seconds_total", "User and system CPU time.");
    private readonly Gauge _virtual = make.CreateGauge("process_virtual_memory_bytes", "Bytes of virtual memory.");
    private readonly Gauge _workingSet = make.CreateGauge("process_working_set_bytes", "Bytes of resident memory.");
    private readonly Gauge _private = make.CreateGauge("process_private_memory_bytes", "Bytes of private memory.");
    private readonly Gauge _handles = make.CreateGauge("process_open_handles", "Open handles.");
    private readonly Gauge _threads = make.CreateGauge("process_num_threads", "Threads.");
    private readonly Gauge _heap = make.CreateGauge("dotnet_total_memory_bytes", "Bytes of the managed heap.");
    private readonly Counter _collections = make.CreateCounter("dotnet_collection_count_total", "Garbage collections.", "generation");

    /// <summary>Looks anew.</summary>
    public void Read()
    {
        using var process = Process.GetCurrentProcess();
        _startedAt.Set((process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds);
        _cpu.IncTo(Environment.CpuUsage.TotalTime.TotalSeconds);
        _memory.Set(Environment.WorkingSet);
        _workingSet.Set(_memory.Value);
        _virtual.Set(process.VirtualMemorySize64);
        _private.Set(process.PrivateMemorySize64);
        _threads.Set(process.Threads.Count);
        _heap.Set(GC.GetTotalMemory(forceFullCollection: false));
        for (int generation = 0; generation <= GC.MaxGeneration; generation++)
        {
            _collections.WithLabels(generation.ToString(CultureInfo.InvariantCulture)).IncTo(GC.CollectionCount(generation));
        }

        if (!OperatingSystem.IsLinux() || !Directory.Exists(OpenFiles))
        {
            _handles.Set(process.HandleCount);
            return;
        }

        int open = Directory.EnumerateFileSystemEntries(OpenFiles).Count();
        _handles.Set(open);
        _open.Set(open);
        _oldOpen.Set(open);
        if (MostOpenFiles() is { } most)
        {
            _most.Set(most);
            _oldMost.Set(most);
        }
    }

    /// <summary>
    /// How many clients may be connected; null where nothing bounds the files. The others are for the program, the store and other members: the runtime ends
    /// a process that can open no more, and says "Out of memory".
    /// </summary>
    public static long? MostConnections() => MostOpenFiles() is { } most ? ConnectionsWithin(most) : null;

    /// <summary>The share of the allowed files that is open; 0 where that is not known.</summary>
    public static double OpenFilesShare() =>
        MostOpenFiles() is { } most && Directory.Exists(OpenFiles) ? Directory.EnumerateFileSystemEntries(OpenFiles).Count() / most : 0;

    private static long ConnectionsWithin(double openFiles) => (long)Math.Max(openFiles / 4, Math.Min(openFiles * 3 / 4, openFiles - FilesBeside));

    private static double? MostOpenFiles() => OperatingSystem.IsLinux() && File.Exists(Limits) ? LimitOf(File.ReadLines(Limits)) : null;

    /// <summary>The soft limit, in a line such as "Max open files  1024  4096  files"; null when it says "unlimited" or nothing.</summary>
    internal static double? LimitOf(IEnumerable<string> lines) =>
        lines.FirstOrDefault(static line => line.StartsWith(LimitOfOpenFiles, StringComparison.Ordinal)) is { } line
        && double.TryParse(
            line[LimitOfOpenFiles.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0],
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out double limit)
            ? limit
            : null;
}
