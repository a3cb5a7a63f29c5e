using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>A healthy cluster at index 10, as its leader at the address a sees it. The members at a, b, c and so on have the ids 1, 2, 3.</summary>
internal static class Processes
{
    public const ulong Cluster = 77;
    public const long ReplaceAfterNs = 600_000_000_000;

    public static readonly AutopilotOptions Options = new("a", "token", 3, [], TimeSpan.FromMinutes(10));
    public static readonly AutopilotStatus AtRest = new(AutopilotActivity.Idle, "at rest");
    public static readonly Lineage History = Lineage.Empty.Append(new LogPosition(1, 2), runId: 1);

    public static Lineage ForkAt(long index) => History.Append(new LogPosition(index, 3), runId: 2);

    public static MemberId IdOf(char address) => new((ulong)(address - 'a' + 1));

    public static MemberAddress At(char address) => new(IdOf(address), $"{address}");

    public static MemberAddress[] Listed(string addresses) => [.. addresses.Select(At)];

    public static AutopilotReport Spare(char address) =>
        new(new AutopilotState(new MemberId(100 + IdOf(address).Value)), "token", $"{address}", 3, AtRest) { MayFound = true };

    public static AutopilotReport Member(char address, string members = "abc", ulong cluster = Cluster) => Spare(address) with
    {
        State = new AutopilotState(IdOf(address)) { Phase = AutopilotPhase.Member, ClusterId = cluster, Members = Listed(members), MemberAt = 1 },
        HasEntries = true,
        CommitIndex = 10,
        AppliedIndex = 10,
        Members = Listed(members),
        Lineage = History,
    };

    public static Survey Answers(string members, params AutopilotReport[] others) => new([.. members.Select(static member => Member(member)), .. others]);

    public static MemberView View(string voters = "abc", string learners = "") =>
        new(Configuration.Of(voters.Select(IdOf), learners.Select(IdOf)), Listed(voters + learners), IdOf('a'), 2, 10)
        {
            IsCommitted = true,
            HasEntries = true,
            AppliedIndex = 10,
            LastIndex = 10,
            SettledIndex = 10,
            Lineage = History,
        };

    public static void AssertSays(string start, AutopilotStep step) => Assert.StartsWith(start, step.Status.Detail, StringComparison.Ordinal);
}
