using Veche.Checking;
using Veche.Remote;

namespace Veche.Drills;

/// <summary>What the operator asked for, and the times that follow from the cluster's. The help of <c>veche drill</c> describes each setting.</summary>
internal sealed record DrillSettings
{
    public const string DefaultParent = "/veche-drill/";

    public required IReadOnlyList<DrillPlan> Plans { get; init; }

    /// <summary>Without those for a kill when <c>veche dev</c> is to do that.</summary>
    public IReadOnlyDictionary<Fault, (string Cause, string Undo)> Commands { get; init; } = new Dictionary<Fault, (string, string)>();

    /// <summary>Ends with a random part, so no key below it belongs to another client.</summary>
    public required string Prefix { get; init; }

    public int Rate { get; init; } = 200;

    /// <summary>Null for each plan's own.</summary>
    public TimeSpan? Duration { get; init; }

    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan? GivenMaxPause { get; init; }

    public TimeSpan? GivenRecoveryTimeout { get; init; }

    /// <summary>The longest of the members'; null when the cluster has not told.</summary>
    public TimeSpan? ElectionTimeout { get; init; }

    public string? WriteConcern { get; init; }

    public string? ReadConcern { get; init; }

    /// <summary>A zone's name, or the names of its members; null for the leader's zone.</summary>
    public string? Zone { get; init; }

    public bool AllowsOutage { get; init; }

    public bool KeepsKeys { get; init; }

    public CheckLimits CheckLimits { get; init; } = CheckLimits.Default;

    /// <summary>An election takes up to two timeouts, and is repeated after a split vote.</summary>
    public TimeSpan MaxPause => GivenMaxPause ?? AtLeast(10, timeouts: 10);

    public TimeSpan RecoveryTimeout => GivenRecoveryTimeout ?? AtLeast(120, timeouts: 12);

    /// <summary>How long a healthy member gets to serve a request of each kind, or to deliver its next event.</summary>
    public TimeSpan Patience => TimeSpan.FromSeconds(Math.Min(RecoveryTimeout.TotalSeconds, Math.Max(MaxPause.TotalSeconds, 10)));

    /// <summary>The time to live of the lease that is held through all faults.</summary>
    public long HeldLeaseSeconds => (long)AtLeast(10, timeouts: 5).TotalSeconds;

    public string Run => Prefix.Split('/')[^2];

    /// <summary>The prefix that the operator gave.</summary>
    public string Parent => Prefix[..^(Run.Length + 1)];

    /// <summary>Each key below it is written once and never deleted, so the final state tells which writes were lost.</summary>
    public string LedgerPrefix => Prefix + "once/";

    /// <summary>The lock that one client holds through all faults.</summary>
    public string HeldLock => Prefix + "held";

    public string RemovalCommand => $"`veche del --prefix {Texts.Quote(RecordingClient.Bytes(Prefix))}`";

    /// <summary>The end of the range of a prefix that ends with a slash.</summary>
    public static string EndOf(string prefix) => prefix[..^1] + "0";

    public TimeSpan DurationOf(DrillPlan plan) => Duration ?? plan switch
    {
        { OutlastsLease: true } => TimeSpan.FromSeconds(HeldLeaseSeconds + plan.Seconds),
        { Fault: Fault.Kill or Fault.Freeze or Fault.Cut } => AtLeast(plan.Seconds, timeouts: 4),
        _ => TimeSpan.FromSeconds(plan.Seconds),
    };

    private TimeSpan AtLeast(int seconds, int timeouts) =>
        TimeSpan.FromSeconds(Math.Max(seconds, Math.Ceiling(timeouts * (ElectionTimeout?.TotalSeconds ?? 0))));
}
