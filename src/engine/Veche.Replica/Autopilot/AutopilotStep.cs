using Veche.Raft;

namespace Veche.Replica.Autopilot;

/// <summary>What a process is to do after a survey. <see cref="State"/> is saved first.</summary>
internal sealed record AutopilotStep(AutopilotStatus Status)
{
    /// <summary>Null when it stays as it is.</summary>
    public AutopilotState? State { get; init; }

    /// <summary>For the leader to make.</summary>
    public ConfigurationChange? Change { get; init; }

    /// <summary>The leader is to be removed, and hands over to this member first.</summary>
    public MemberId? Successor { get; init; }

    /// <summary>The member is not to lead, follow or vote. Without this it takes part again.</summary>
    public bool Suspends { get; init; }

    /// <summary>Members that answer at another address than the stored one, and are to be dialed there.</summary>
    public IReadOnlyList<MemberAddress> Moved { get; init; } = [];

    /// <summary>Former members, which are not to be dialed any more: another may have their address now.</summary>
    public IReadOnlyList<MemberId> Departed { get; init; } = [];

    /// <summary>The leader and a majority have stored the pause or resumption that was asked for.</summary>
    public bool IsSwitchStored { get; init; }

    public static AutopilotStep Wait(string detail) => new(new AutopilotStatus(AutopilotActivity.Waiting, detail));

    public static AutopilotStep Work(string detail) => new(new AutopilotStatus(AutopilotActivity.Working, detail));

    public static AutopilotStep Leave(AutopilotState state, string why) =>
        Work($"{why}; starting over under a new id") with { State = state with { Phase = AutopilotPhase.Removed }, Suspends = true };

    public static string List(IEnumerable<string> addresses) => string.Join(", ", addresses.Order(StringComparer.Ordinal));
}
