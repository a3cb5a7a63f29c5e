namespace Veche.Replica.Autopilot;

internal enum ObstacleKind
{
    Uncommitted,
    SpecialQuorums,
    AutopilotOff,
    OtherSize,
    Twin,
    NoMajority,
}

/// <summary>Why the leader changes no member now, and the addresses that it is about.</summary>
internal sealed record Obstacle(ObstacleKind Kind, string Where = "")
{
    public string Explain(AutopilotOptions options) => Kind switch
    {
        ObstacleKind.Uncommitted => "the last change of members is not committed yet",
        ObstacleKind.SpecialQuorums => "the cluster has witnesses or flexible quorums, so its members have to be changed by hand",
        ObstacleKind.AutopilotOff => $"autopilot is not on at {Where}",
        ObstacleKind.OtherSize => $"the wanted size is {options.Size} at the leader, and another at {Where}",
        ObstacleKind.Twin => $"{Where} has this member's id and data of its own, as after a restore at both. Keep one, and empty the other's data directory",
        _ => $"no healthy majority: {Where} does not answer or keep up",
    };
}
