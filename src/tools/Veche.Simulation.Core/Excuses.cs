namespace Veche.Simulation;

/// <summary>The counters of the cases in which a judge checks less than its rule. Tests bound the share of seeds with each.</summary>
internal static class Excuses
{
    /// <summary>Too few members are left to demand progress.</summary>
    public const string NoLiveness = "worlds without a check of liveness";

    /// <summary>The search for a linearization has reached its limit.</summary>
    public const string UndecidedSearch = "keys searched, unknown";

    /// <summary>A start has failed on a full disk, or after an operator's mistake.</summary>
    public const string RefusedStart = "starts refused";

    /// <summary>A healthy member was late or refused a call, during one stall under packet loss.</summary>
    public const string LateCall = "late calls";

    /// <summary>The cluster has not recovered without its operator.</summary>
    public const string Runbook = "runbooks followed";

    /// <summary>After a fork, the last copy of a write was at a member that did not know of its commit.</summary>
    public const string UnknownCommit = "writes rolled back before their commit was known";

    /// <summary>A member has crashed beside a copy of a data directory.</summary>
    public const string Crash = "crashes excused";
}
