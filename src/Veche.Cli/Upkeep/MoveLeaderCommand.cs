using System.CommandLine;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Members;
using Veche.Remote;

namespace Veche.Cli.Upkeep;

/// <summary><c>veche move-leader</c>.</summary>
internal static class MoveLeaderCommand
{
    public static Command Create()
    {
        var who = new Argument<string>("MEMBER") { Description = "The new leader: its name, or its id as `veche member list` shows it." };
        return new Command("move-leader", "Transfer leadership to another member. Any endpoint works: the command finds the leader.") { who }
            .Does(async (context, cancellationToken) =>
            {
                Member next = await MemberFinder.FindAsync(context.Connection, context.Parsed.GetRequiredValue(who), cancellationToken).ConfigureAwait(false);
                using var probe = new StatusProbe(context.Connection.Settings);
                EndpointStatus leader = (await probe.AskClusterAsync(context.Connection.Settings.Timeout, cancellationToken).ConfigureAwait(false))
                    .FirstOrDefault(static status => status.IsLeader)
                    ?? throw new CommandFailedException(ExitCode.Refused, "no member that can be reached from here leads: `veche status` shows them");
                try
                {
                    await context.Connection.AskAsync(
                        leader.Endpoint,
                        (member, options) => new Maintenance.MaintenanceClient(member).MoveLeaderAsync(new MoveLeaderRequest { TargetID = next.ID }, options),
                        context.Connection.Settings.Timeout,
                        cancellationToken).ConfigureAwait(false);
                }
                catch (RpcException exception)
                {
                    throw Advice.Of(exception, Need.Root, leader.Endpoint, context.Connection.Settings.User);
                }

                string from = Texts.Id(leader.Response!.Header.MemberId);
                if (context.Output.Format == OutputFormat.Json)
                {
                    context.Output.WriteJson(new LeadershipShape(from, Texts.Id(next.ID)), OutputJson.Lines.LeadershipShape);
                }
                else
                {
                    context.Output.WriteLine($"Leadership transferred from {from} to {Texts.Id(next.ID)}");
                }
            });
    }
}

/// <summary>Who led, and who leads, as JSON.</summary>
internal sealed record LeadershipShape(string From, string To);
