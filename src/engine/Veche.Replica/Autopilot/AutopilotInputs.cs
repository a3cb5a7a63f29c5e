using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Autopilot;

/// <summary>The settings of one process. All but <paramref name="Address"/> and the zone are meant to be the same everywhere.</summary>
/// <param name="Address">Where the others reach it.</param>
/// <param name="Token">Names the cluster that it is meant for.</param>
/// <param name="Size">The wanted number of voters.</param>
/// <param name="Seeds">Where to look for members and spares.</param>
/// <param name="ReplaceAfter">How long a member may be silent before a spare replaces it.</param>
internal sealed record AutopilotOptions(string Address, string Token, int Size, IReadOnlyList<string> Seeds, TimeSpan ReplaceAfter)
{
    public const int MaxSize = 9;

    /// <summary>Also of the addresses that the seeds' names have together.</summary>
    public const int MaxSeeds = 64;

    /// <summary>False when the operator says that the cluster exists.</summary>
    public bool MayFound { get; init; } = true;

    /// <summary>Processes that fail together are in one zone. Empty when it is not known.</summary>
    public string Zone { get; init; } = string.Empty;

    /// <summary>The page that says how to recover from a lost majority.</summary>
    public string Runbook { get; init; } = "the manual";
}

/// <summary>Why a peer has refused a member. That peer may be of another history, so this alone is no reason to give up data.</summary>
internal enum Expulsion
{
    None,
    Removed,

    /// <summary>Its log is another or an older one than the cluster knows.</summary>
    LostEntries,
}

/// <summary>A running member, at the moment before a survey.</summary>
/// <param name="Configuration">The one in force.</param>
/// <param name="Members">Of that configuration.</param>
/// <param name="Leader">The leader that it knows.</param>
/// <param name="Term">Its term.</param>
/// <param name="CommitIndex">Its commit index.</param>
internal sealed record MemberView(Configuration Configuration, IReadOnlyList<MemberAddress> Members, MemberId Leader, long Term, long CommitIndex)
{
    public bool IsCommitted { get; init; }

    public bool HasEntries { get; init; }

    /// <summary>See <see cref="AutopilotReport.AppliedIndex"/>.</summary>
    public long AppliedIndex { get; init; }

    public Lineage Lineage { get; init; } = Lineage.Empty;

    public long LastIndex { get; init; }

    /// <summary>See <see cref="Replica.SettledIndex"/>.</summary>
    public long SettledIndex { get; init; }

    public bool IsSuspended { get; init; }

    /// <summary>See <see cref="Replica.ForkedLeader"/>.</summary>
    public bool HasMetFork { get; init; }

    /// <inheritdoc cref="AutopilotReport.Summary"/>
    public string Summary { get; init; } = string.Empty;

    public Expulsion Expulsion { get; init; }

    /// <summary>Whether its own history has removed an id.</summary>
    public Func<MemberId, bool> HasRemoved { get; init; } = static _ => false;

    public IEnumerable<MemberAddress> Voters => Members.Where(member => Configuration.IsVoter(member.Id));

    public bool IsOnlyVoter(MemberId member) => Configuration is { IsJoint: false, Voters: [var only] } && only == member;

    /// <summary>A step that was decided on an earlier view is only taken while this holds.</summary>
    public bool Continues(MemberView earlier) => Term == earlier.Term && Configuration.Equals(earlier.Configuration);
}

/// <summary>What one round of questions has found.</summary>
/// <param name="Reports">Of all that answered.</param>
internal sealed record Survey(IReadOnlyList<AutopilotReport> Reports)
{
    /// <summary>Each seed without a report, and why.</summary>
    public IReadOnlyList<string> SilentSeeds { get; init; } = [];

    /// <summary>The seeds, and the addresses of all that answered at one.</summary>
    public IReadOnlyList<string> Seeded { get; init; } = [];

    /// <summary>Members that answered, but not as autopilot does.</summary>
    public IReadOnlyList<MemberId> WithoutAutopilot { get; init; } = [];

    /// <summary>The member's own report, unless it has given up its id.</summary>
    public AutopilotReport? Of(MemberId member) => Reports.FirstOrDefault(report => report.Id == member && report.State.Phase != AutopilotPhase.Removed);

    /// <summary>True when the member is silent, and a process without its identity answers at its address.</summary>
    public bool IsEmptied(MemberAddress member) =>
        Of(member.Id) is null && !WithoutAutopilot.Contains(member.Id) && Reports.Any(report => report.Address == member.Address);
}
