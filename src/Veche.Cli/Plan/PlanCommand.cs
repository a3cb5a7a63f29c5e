using System.CommandLine;
using System.Globalization;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Raft;
using Veche.Remote;

namespace Veche.Cli.Plan;

/// <summary><c>veche plan</c>.</summary>
internal static class PlanCommand
{
    public static Command Create()
    {
        var members = new Option<int>("--members") { Description = "Number of voters." }.From(1);
        var zones = new Option<string>("--zones") { Description = "Voters per zone, such as a:2,b:2,c:1." };
        var witnesses = new Option<string>("--witnesses") { Description = "Voters that hold no data: a number, or zone:voters as in --zones." };
        var election = new Option<int>("--election") { Description = "How many votes elect a leader. 0, the default, for a majority." }.From(0);
        var commit = new Option<int>("--commit") { Description = "How many voters must hold a write. 0, the default, for a majority." }.From(0);
        var command = new Command("plan", "Show which failures a placement of voters survives.\n"
            + "Checks a planned cluster (--members, --zones), or the running one at --endpoints.\n"
            + "Exits with status 1 if the loss of one zone stops it, or the quorum sizes are unsafe.") { members, zones, witnesses, election, commit };
        return command.Does(
            async (context, cancellationToken) =>
            {
                var sizes = new QuorumSizes(context.Parsed.GetValue(election), context.Parsed.GetValue(commit));
                bool isPlanned = context.Parsed.GetResult(members) is not null || context.Parsed.GetResult(zones) is not null;
                if (!isPlanned
                    && new Option[] { witnesses, election, commit }.FirstOrDefault(option => context.Parsed.GetResult(option) is not null) is { } unused)
                {
                    throw new CommandFailedException(ExitCode.Usage, $"{unused.Name} is for a planned cluster: add --members or --zones");
                }

                Placement placement = isPlanned
                    ? Parse(
                        context.Parsed.GetResult(members) is null ? null : context.Parsed.GetValue(members),
                        context.Parsed.GetValue(zones),
                        sizes,
                        context.Parsed.GetValue(witnesses))
                    : await AskAsync(context, cancellationToken).ConfigureAwait(false);
                PlanOutput.Write(context.Output, placement);
                return placement.Fatal.Any() || !placement.Sizes.Fit(placement.Voters, placement.AllWitnesses, out _) ? ExitCode.Refused : ExitCode.Done;
            },
            OutputFormat.Table);
    }

    /// <exception cref="CommandFailedException">It is no placement.</exception>
    public static Placement Parse(int? members, string? zones, QuorumSizes sizes, string? witnesses = null)
    {
        Dictionary<string, int> voters = ByZone("--zones", zones);
        int placed = voters.Values.Sum();
        int all = members ?? placed;
        if (all is < 1 or > Configuration.MaxMembers || (placed > 0 && placed != all))
        {
            throw new CommandFailedException(
                ExitCode.Usage,
                placed > 0 && placed != all
                    ? $"--zones has {placed} voters, --members {all}"
                    : $"--members ranges from 1 to {Configuration.MaxMembers}, not {all}");
        }

        if (placed == 0)
        {
            voters[string.Empty] = all;
        }

        Dictionary<string, int> without = placed == 0 && int.TryParse(witnesses, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            ? new(StringComparer.Ordinal) { [string.Empty] = count }
            : ByZone("--witnesses", witnesses);
        return without.FirstOrDefault(zone => zone.Value > voters.GetValueOrDefault(zone.Key)) is { Value: > 0 } tooMany
            ? throw new CommandFailedException(ExitCode.Usage, $"--witnesses has {tooMany.Value}{(tooMany.Key.Length > 0 ? $" in zone {tooMany.Key}" : string.Empty)}, where there are {voters.GetValueOrDefault(tooMany.Key)} voters")
            : new Placement(voters, sizes) { Witnesses = without };
    }

    private static Dictionary<string, int> ByZone(string option, string? text)
    {
        Dictionary<string, int> voters = new(StringComparer.Ordinal);
        foreach (string part in (text ?? string.Empty).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            int colon = part.LastIndexOf(':');
            if (colon <= 0 || !int.TryParse(part.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int count) || count < 1)
            {
                throw new CommandFailedException(ExitCode.Usage, $"{option} has '{part}'; it should be a list such as a:2,b:2,c:1");
            }

            if (!voters.TryAdd(part[..colon], count))
            {
                throw new CommandFailedException(ExitCode.Usage, $"{option} names zone '{part[..colon]}' twice");
            }
        }

        return voters;
    }

    private static async Task<Placement> AskAsync(ClientContext context, CancellationToken cancellationToken)
    {
        DescribeReply cluster = await context.Connection.ReadAsync(
            (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new DescribeRequest(), options),
            Need.Root,
            cancellationToken).ConfigureAwait(false);
        Dictionary<string, int> Voters(Func<MemberView, bool> counts) => cluster.Members.Where(member => !member.IsLearner && counts(member))
            .CountBy(static member => member.Zone, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
        int majority = (cluster.Quorums.Voters / 2) + 1;
        bool isMajority = cluster.Quorums.Election == majority && cluster.Quorums.Commit == majority;
        return new Placement(Voters(static _ => true), isMajority ? QuorumSizes.Majority : new QuorumSizes(cluster.Quorums.Election, cluster.Quorums.Commit))
        {
            Witnesses = Voters(static member => member.IsWitness),
            NeverLead = Voters(static member => member is { IsWitness: false, Priority: 0 }),
        };
    }
}
