using Veche.Server.Membership;

namespace Veche.Cli.Doctor;

/// <summary>Timeouts and concerns: where members differ, and where a default is too weak for locks.</summary>
internal static class SettingsCheck
{
    public static IEnumerable<Finding> Of(Patient patient)
    {
        (string Member, string Settings)[] members =
            [.. patient.Members.OrderBy(static member => member.Name, StringComparer.Ordinal).Select(member => (member.Name, SettingsOf(member, patient)))];
        if (SharedSettings.Differences(members) is { Length: > 0 } differences)
        {
            yield return new Finding("different settings", Verdict.Look, differences, "give all members the same values, unless a rollout is changing them");
        }

        // Only members of an earlier release answer without their settings.
        string silent = string.Join(", ", patient.Answering.Where(member => SettingsOf(member, patient).Length == 0).Select(static member => member.Name));
        if (silent.Length > 0 && Array.Exists(members, static member => member.Settings.Length > 0))
        {
            yield return new Finding("unreported settings", Verdict.Unknown, $"no timeouts and concerns from {silent}", "compare them yourself until all are upgraded");
        }

        string weak = string.Join(", ",
            from member in members
            from setting in SharedSettings.Parse(member.Settings)
            where setting.Flag is SharedSettings.ReadConcern or SharedSettings.ReadRules
            from rule in setting.Value.Split(';', StringSplitOptions.RemoveEmptyEntries)
            where rule.Split('=')[^1] is not ("linearizable" or "lease")
            group member.Member by $"--{setting.Flag} {rule}" into same
            select $"{same.Key} at {string.Join(" and ", same)}");
        if (weak.Length > 0)
        {
            yield return new Finding(
                "read concerns",
                Verdict.Look,
                $"{weak}: the locks and elections of etcd's clients need linearizable reads, and can have two holders on such keys",
                "keep locks under a linearizable prefix (--veche-read-rules), or choose weak reads by request");
        }
    }

    /// <summary>What a member says of itself, or what the others last heard from one that does not answer.</summary>
    private static string SettingsOf(MemberExam member, Patient patient) => (member.Status.More is null ? patient.Answering : [member])
        .SelectMany(static source => source.Status.More?.Members ?? [])
        .FirstOrDefault(view => view.Id == member.Status.MemberId && view.Settings.Length > 0)?.Settings ?? string.Empty;
}
