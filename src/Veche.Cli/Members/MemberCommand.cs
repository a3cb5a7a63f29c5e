using System.CommandLine;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Members;

/// <summary><c>veche member</c>.</summary>
internal static class MemberCommand
{
    public static Command Create() => new("member", "Manage the members of a cluster: who votes, who should lead, and how large quorums are.")
    {
        CreateList(), CreateAdd(), CreatePromote(), CreateUpdate(), CreateRemove(), ReplaceCommand.Create(), TuneCommands.CreatePriority(),
        TuneCommands.CreateQuorum(),
    };

    private static Command CreateList()
    {
        var local = new Option<bool>("--serializable") { Description = "Read the member's own list, which may be stale. Works without a quorum." };
        return new Command("list", "Show the members.") { local }.Does(async (context, cancellationToken) =>
        {
            var request = new MemberListRequest { Linearizable = !context.Parsed.GetValue(local) };
            context.Connection.LogsInLocally = !request.Linearizable;
            MemberListResponse response = await context.Connection.ReadAsync(
                (member, options) => new Cluster.ClusterClient(member).MemberListAsync(request, options), Need.Root, cancellationToken).ConfigureAwait(false);
            DescribeReply? more = context.Output.Format == OutputFormat.Plain ? null : await MoreAsync(context, cancellationToken).ConfigureAwait(false);
            MemberOutput.List(context.Output, response.Members, more);
        });
    }

    /// <summary>What etcd's own list has no room for; null when the server is etcd.</summary>
    private static async Task<DescribeReply?> MoreAsync(ClientContext context, CancellationToken cancellationToken)
    {
        try
        {
            return await context.Connection.AskAsync(
                context.Connection.Endpoint,
                (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new DescribeRequest(), options),
                context.Connection.Settings.Timeout,
                cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.Unimplemented)
        {
            return null;
        }
        catch (RpcException exception)
        {
            throw Advice.Of(exception, Need.Root, context.Connection.Endpoint, context.Connection.Settings.User);
        }
    }

    private static Command CreateAdd()
    {
        var name = new Argument<string>("NAME") { Description = "The new member's --name." };
        Option<string> urls = PeerUrls();
        var learner = new Option<bool>("--learner") { Description = "Add a learner, which does not vote until it is promoted." };
        var witness = new Option<bool>("--witness") { Description = "Add a witness, which votes and holds no data." };
        return new Command("add", "Add a member to the cluster, before it is started.") { name, urls, learner, witness }
            .Does(async (context, cancellationToken) =>
            {
                bool isWitness = context.Parsed.GetValue(witness);
                MemberAddResponse response = await AddAsync(
                    context,
                    [.. Split(context.Parsed.GetRequiredValue(urls))],
                    context.Parsed.GetValue(learner),
                    isWitness,
                    cancellationToken).ConfigureAwait(false);
                IEnumerable<string> flags = MemberOutput.StartFlags(context.Parsed.GetRequiredValue(name), response.Member.ID, response.Members)
                    .Concat(isWitness ? ["--witness"] : []);
                if (context.Output.Format == OutputFormat.Json)
                {
                    context.Output.WriteJson(new AddedMemberShape(MemberShape.Of(response.Member), flags), OutputJson.Lines.AddedMemberShape);
                    return;
                }

                context.Output.WriteLine($"Member {Texts.Id(response.Member.ID),16} added to cluster {Texts.Id(response.Header.ClusterId),16}");
                context.Output.WriteLine("Start it with:");
                context.Output.WriteLine($"  veche serve {string.Join(' ', flags)}");
            });
    }

    /// <exception cref="CommandFailedException">It cannot be both, or the server does not know witnesses.</exception>
    private static async Task<MemberAddResponse> AddAsync(
        ClientContext context, string[] urls, bool isLearner, bool isWitness, CancellationToken cancellationToken)
    {
        if (!isWitness)
        {
            var request = new MemberAddRequest { IsLearner = isLearner };
            request.PeerURLs.AddRange(urls);
            return await context.Connection.WriteAsync(
                (member, options) => new Cluster.ClusterClient(member).MemberAddAsync(request, options), Need.Root, cancellationToken).ConfigureAwait(false);
        }

        if (isLearner)
        {
            throw new CommandFailedException(
                ExitCode.Usage, "a member is added as a --learner, which holds data and does not vote, or as a --witness, which votes and holds no data");
        }

        var wanted = new AddWitnessRequest();
        wanted.PeerUrls.AddRange(urls);
        return await context.Connection.WriteAsync(
            (member, options) => new Api.Members.Members.MembersClient(member).AddWitnessAsync(wanted, options),
            Need.Root,
            cancellationToken).ConfigureAwait(false);
    }

    private static Command CreatePromote()
    {
        Argument<string> id = Id();
        return new Command("promote", "Make a learner a voter, once it has caught up.") { id }.Does(async (context, cancellationToken) =>
        {
            var request = new MemberPromoteRequest
            {
                ID = (await MemberFinder.FindAsync(context.Connection, context.Parsed.GetRequiredValue(id), cancellationToken).ConfigureAwait(false)).ID
            };
            MemberPromoteResponse response = await context.Connection.WriteAsync(
                (member, options) => new Cluster.ClusterClient(member).MemberPromoteAsync(request, options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
            Changed(context.Output, request.ID, "promoted in", response.Header, response.Members);
        });
    }

    private static Command CreateUpdate()
    {
        Argument<string> id = Id();
        Option<string> urls = PeerUrls();
        return new Command("update", "Change the peer URLs of a member.") { id, urls }.Does(async (context, cancellationToken) =>
        {
            var request = new MemberUpdateRequest
            {
                ID = (await MemberFinder.FindAsync(context.Connection, context.Parsed.GetRequiredValue(id), cancellationToken).ConfigureAwait(false)).ID
            };
            request.PeerURLs.AddRange(Split(context.Parsed.GetRequiredValue(urls)));
            MemberUpdateResponse response = await context.Connection.WriteAsync(
                (member, options) => new Cluster.ClusterClient(member).MemberUpdateAsync(request, options), Need.Root, cancellationToken).ConfigureAwait(false);
            Changed(context.Output, request.ID, "updated in", response.Header, response.Members);
        });
    }

    private static Command CreateRemove()
    {
        Argument<string> id = Id();
        return new Command("remove", "Remove a member from the cluster. Its process stops, and it cannot rejoin with its old data.") { id }
            .Does(async (context, cancellationToken) =>
            {
                var request = new MemberRemoveRequest
                {
                    ID = (await MemberFinder.FindAsync(context.Connection, context.Parsed.GetRequiredValue(id), cancellationToken).ConfigureAwait(false)).ID
                };
                MemberRemoveResponse response = await context.Connection.WriteAsync(
                    (member, options) => new Cluster.ClusterClient(member).MemberRemoveAsync(request, options),
                    Need.Root,
                    cancellationToken).ConfigureAwait(false);
                Changed(context.Output, request.ID, "removed from", response.Header, response.Members);
            });
    }

    private static void Changed(Output output, ulong id, string what, ResponseHeader header, IEnumerable<Member> members)
    {
        if (output.Format == OutputFormat.Json)
        {
            MemberOutput.List(output, members);
        }
        else
        {
            output.WriteLine($"Member {Texts.Id(id),16} {what} cluster {Texts.Id(header.ClusterId),16}");
        }
    }

    private static IEnumerable<string> Split(string urls) => urls.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static Argument<string> Id() => new("MEMBER") { Description = "The member's name, or its id as `veche member list` shows it." };

    private static Option<string> PeerUrls() => new("--peer-urls") { Description = "The member's peer URLs, separated by commas.", Required = true };
}
