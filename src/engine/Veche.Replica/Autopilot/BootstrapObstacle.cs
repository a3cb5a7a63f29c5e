namespace Veche.Replica.Autopilot;

/// <summary>What must hold before a new cluster is bootstrapped.</summary>
internal enum BootstrapRule
{
    SettingsAllowIt,
    NoClusterSeenHere,
    EverySeedAnswers,
    NoClusterSeenElsewhere,
    SameToken,
    SameSize,
    DistinctAddresses,
    DistinctIds,
    IsSeed,
    EnoughProcesses,
}

/// <summary>A rule that does not hold, and the addresses that it is about.</summary>
internal sealed record BootstrapObstacle(BootstrapRule Rule, IReadOnlyList<string> Addresses)
{
    public string Describe(AutopilotOptions options)
    {
        string those = AutopilotStep.List(Addresses);
        string recovery = $"If its members are lost for good, see {options.Runbook}";
        return Rule switch
        {
            BootstrapRule.SettingsAllowIt => $"the settings say that one exists, and none of its members answers. {recovery}",
            BootstrapRule.NoClusterSeenHere => $"this process has seen one, and none of its members answers. {recovery}; to begin empty, empty every data directory",
            BootstrapRule.EverySeedAnswers => $"every seed must answer, since it may hold the data of one: {those}",
            BootstrapRule.NoClusterSeenElsewhere => $"{those} know of one. {recovery}",
            BootstrapRule.SameToken => $"{those} are set up for another cluster",
            BootstrapRule.SameSize => $"{those} want another size than {options.Size}",
            BootstrapRule.DistinctAddresses => "two processes advertise the same address",
            BootstrapRule.DistinctIds => $"{those} run on copies of one data directory. Start them with empty ones",
            BootstrapRule.IsSeed => "this process answers at none of the seeds. Add its address to them",
            _ => $"it takes {options.Size} processes, and the seeds lead to {Addresses.Count}",
        };
    }
}
