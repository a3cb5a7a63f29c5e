using System.CommandLine;
using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Remote;

namespace Veche.Cli.Members;

/// <summary><c>veche member priority</c> and <c>veche member quorum</c>.</summary>
internal static class TuneCommands
{
    public static Command CreatePriority()
    {
        var who = new Argument<string>("MEMBER") { Description = "The member's name, or its id as `veche member list` shows it." };
        var priority = new Argument<int>("PRIORITY")
        {
            Description = "0: the member never leads. Otherwise the member with the highest priority leads once it has caught up. Default: 1."
        }.From(0);
        return new Command("priority", "Set which member should lead, and which never may. Takes effect at once, without a restart.") { who, priority }
            .Does(async (context, cancellationToken) =>
            {
                Member wanted = await MemberFinder.FindAsync(context.Connection, context.Parsed.GetRequiredValue(who), cancellationToken).ConfigureAwait(false);
                var request = new TuneRequest { Priority = new PriorityChange { Id = wanted.ID, Priority = context.Parsed.GetRequiredValue(priority) } };
                DescribeReply after = await TuneAsync(context, request, cancellationToken).ConfigureAwait(false);
                MemberOutput.Show(context.Output, after);
            });
    }

    public static Command CreateQuorum()
    {
        var election = new Option<int>("--election") { Description = "How many votes elect a leader: more than half of the voters. 0 for a majority." }.From(0);
        var commit = new Option<int>("--commit")
        {
            Description = "How many voters must hold a write durably. 0 for a majority. This and --election must add up to more than the number of voters."
        }.From(0);
        var majority = new Option<bool>("--majority") { Description = "Use a majority for both, which is the default." };
        return new Command("quorum", "Show or change how many voters elect a leader and how many commit a write. Unsafe sizes are refused.")
        {
            election, commit, majority
        }
            .Does(async (context, cancellationToken) =>
            {
                bool isGiven = context.Parsed.GetResult(election) is not null || context.Parsed.GetResult(commit) is not null;
                bool toMajority = context.Parsed.GetValue(majority);
                if (isGiven && toMajority)
                {
                    throw new CommandFailedException(ExitCode.Usage, "--majority stands for both sizes: leave out --election and --commit");
                }

                DescribeReply reply = isGiven || toMajority
                    ? await TuneAsync(
                        context,
                        new TuneRequest
                        {
                            Quorums = new QuorumChange { Election = context.Parsed.GetValue(election), Commit = context.Parsed.GetValue(commit) }
                        },
                        cancellationToken).ConfigureAwait(false)
                    : await context.Connection.ReadAsync(
                        (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new DescribeRequest(), options),
                        Need.Root,
                        cancellationToken).ConfigureAwait(false);
                if (context.Output.Format == OutputFormat.Json)
                {
                    MemberOutput.Show(context.Output, reply);
                }
                else
                {
                    context.Output.WriteLine(MemberOutput.Quorums(reply.Quorums));
                }
            });
    }

    public static Task<DescribeReply> TuneAsync(ClientContext context, TuneRequest request, CancellationToken cancellationToken) =>
        context.Connection.WriteAsync(
            (member, options) => new Api.Members.Members.MembersClient(member).TuneAsync(request, options), Need.Root, cancellationToken);
}
