using System.Diagnostics;

namespace Veche.Mutants;

/// <summary>Times a process so that other work on the machine does not look like a hang. Needs Linux's /proc.</summary>
internal sealed class LoadFreeClock
{
    private readonly Process _process;
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Dictionary<string, long> _waitedBeforeNs;
    private readonly TimeSpan _processorBefore;
    private TimeSpan _processor;
    private long _maxWaitedNs;

    public LoadFreeClock(Process process)
    {
        _process = process;
        _waitedBeforeNs = Sample();
        _processorBefore = _processor;
    }

    /// <summary>As of the last call of <see cref="Seconds"/>.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The greater of the processor time, and the wall time less the longest time that one thread has waited for a core.</summary>
    public double Seconds()
    {
        foreach ((string thread, long waitedNs) in Sample())
        {
            _maxWaitedNs = Math.Max(_maxWaitedNs, waitedNs - _waitedBeforeNs.GetValueOrDefault(thread));
        }

        return Math.Max((_processor - _processorBefore).TotalSeconds, Stopwatch.GetElapsedTime(_started).TotalSeconds - (_maxWaitedNs / 1e9));
    }

    private Dictionary<string, long> Sample()
    {
        Dictionary<string, long> waitedNs = [];
        UnlessEnded(() =>
        {
            _process.Refresh();
            (_processor, MemoryBytes) = (_process.TotalProcessorTime, _process.WorkingSet64);
            foreach (string thread in Directory.GetDirectories($"/proc/{_process.Id}/task"))
            {
                UnlessEnded(() => waitedNs[thread] = long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[1]));
            }
        });
        return waitedNs;
    }

    private static void UnlessEnded(Action read)
    {
        try
        {
            read();
        }
        catch (Exception error) when (error is IOException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // The thread or the process has ended meanwhile.
        }
    }
}
