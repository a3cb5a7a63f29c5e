using Veche.Simulation.Tracing;

namespace Veche.Lab.Play;

/// <summary>What a system calls its roles, and the number that grows with each change of leaders.</summary>
/// <param name="Leader">Who takes writes.</param>
/// <param name="Follower">Who copies them.</param>
/// <param name="Candidate">Who wants to lead, or looks for a leader.</param>
/// <param name="Term">The number; empty where there is none.</param>
internal sealed record Words(string Leader, string Follower, string Candidate, string Term)
{
    private static readonly Words Raft = new("leader", "follower", "candidate", "term");

    /// <summary>By the name of the system.</summary>
    public static Words Of(string system) => system switch
    {
        "paxos" => new("proposer", "acceptor", "proposer", string.Empty),
        "multi-paxos" => new("distinguished proposer", "acceptor", "phase 1", "ballot"),
        "vr" => new("primary", "backup", "view change", "view"),
        "zookeeper" => new("LEADING", "FOLLOWING", "LOOKING", "epoch"),
        "kafka" => new("leader", "follower", "candidate", "leader epoch"),
        "mongodb" => new("PRIMARY", "SECONDARY", "candidate", "term"),
        "postgresql" => new("primary", "standby", "standby", "timeline"),
        "cassandra" or "riak" => new("coordinator", "replica", "replica", string.Empty),
        "clickhouse" => new("replica", "replica", "replica", string.Empty),
        "redis" or "redis-cluster" => new("master", "replica", "replica", "config epoch"),
        "ping" => new("primary", "standby", "standby", "turn"),
        _ => Raft,
    };

    /// <summary>The word for a role; empty for one that is no role of a protocol.</summary>
    public string Of(TraceRole role) => role switch
    {
        TraceRole.Leader => Leader,
        TraceRole.Follower => Follower,
        TraceRole.Candidate or TraceRole.PreCandidate => Candidate,
        TraceRole.Ruined => "recovering",
        _ => string.Empty,
    };
}
