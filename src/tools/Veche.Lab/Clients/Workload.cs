namespace Veche.Lab.Clients;

/// <summary>What clients do.</summary>
internal enum ClientWork
{
    /// <summary>They write keys of their own, each once, and read those of everybody: what is missing was lost.</summary>
    Keys,

    /// <summary>They read, write and compare-and-set the same few keys: what they are told has to fit one order.</summary>
    Registers,
}

/// <summary>How often each client writes and reads. Around the moments that matter it hurries, so that a fault meets requests under way.</summary>
internal sealed record Workload
{
    private const long Second = 1_000_000_000;

    /// <summary>Nobody asks for anything but what a script says.</summary>
    public static readonly Workload None = new() { IntervalNs = 0, HurriedNs = 0 };

    /// <summary>What they do.</summary>
    public ClientWork Work { get; init; }

    /// <summary>False where registers can only be read and written.</summary>
    public bool HasCompareAndSet { get; init; }

    /// <summary>Time between two writes, and between two reads, of one client; 0 for none.</summary>
    public long IntervalNs { get; init; } = Second / 5;

    /// <summary>The same in a hurry.</summary>
    public required long HurriedNs { get; init; }

    /// <summary>Moments around which clients hurry, for a second before and after; in ascending order.</summary>
    public long[] Moments { get; init; } = [];

    public long IntervalAt(long nowNs)
    {
        int found = Array.BinarySearch(Moments, nowNs - Second + 1);
        int next = found < 0 ? ~found : found;
        return next < Moments.Length && Moments[next] < nowNs + Second ? HurriedNs : IntervalNs;
    }
}
