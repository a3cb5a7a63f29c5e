using System.CommandLine;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Locks;

/// <summary><c>veche elect</c>.</summary>
internal static class ElectCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "The election's name. Compatible with etcdctl elect." };
        var proposal = new BytesArgument("PROPOSAL") { Description = "The value that others see while this process leads.", Arity = ArgumentArity.ZeroOrOne };
        var listen = new Option<bool>("--listen", "-l") { Description = "Do not campaign. Show the leader each time it changes." };
        Option<long> ttl = new Option<long>("--ttl")
        {
            Description = "Seconds after which another process may lead when this one has died.",
            DefaultValueFactory = static _ => 10
        }.From(1);
        return new Command("elect", "Wait until elected, and lead until Ctrl-C.") { name, proposal, listen, ttl }.Does(async (context, cancellationToken) =>
        {
            string election = context.Parsed.GetRequiredValue(name);
            ByteString? value = context.Parsed.GetValue(proposal);
            await using VecheClient client = Clients.Open(context.Connection.Settings);
            if (context.Parsed.GetValue(listen))
            {
                await ListenAsync(context.Output, client, election, cancellationToken).ConfigureAwait(false);
                return;
            }

            await using VecheLease lease = await client.GrantLeaseAsync(
                TimeSpan.FromSeconds(context.Parsed.GetValue(ttl)), cancellationToken: cancellationToken).ConfigureAwait(false);
            await using VecheLeadership leadership = await client.CampaignAsync(
                election, (value ?? ByteString.Empty).Memory, lease, cancellationToken: cancellationToken).ConfigureAwait(false);
            if (await client.GetAsync(leadership.Key, cancellationToken: cancellationToken).ConfigureAwait(false) is { } own)
            {
                Tell(context.Output, own);
            }

            await Holding.UntilInterruptedAsync(leadership.Lost, lease.Id, cancellationToken).ConfigureAwait(false);
        });
    }

    private static async Task ListenAsync(Output output, VecheClient client, string election, CancellationToken cancellationToken)
    {
        var contenders = Veche.Client.KeyRange.Prefix(election + "/");
        try
        {
            // Whatever changes after this revision is seen by the watch.
            RangeResult before = await client.RangeAsync(
                contenders, new RangeOptions { CountOnly = true }, cancellationToken: cancellationToken).ConfigureAwait(false);
            Item? shown = await TellChangeAsync(output, client, election, null, cancellationToken).ConfigureAwait(false);
            await foreach (WatchBatch _ in client.WatchAsync(
                contenders, new WatchOptions { FromRevision = before.Info.Revision + 1, RereadWhenCompacted = true }, cancellationToken).ConfigureAwait(false))
            {
                shown = await TellChangeAsync(output, client, election, shown, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // That is how it ends.
        }
    }

    private static async Task<Item?> TellChangeAsync(Output output, VecheClient client, string election, Item? shown, CancellationToken cancellationToken)
    {
        Item? leader = await client.GetElectedAsync(election, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (leader is not null && leader.ModRevision != shown?.ModRevision)
        {
            Tell(output, leader);
        }

        return leader;
    }

    private static void Tell(Output output, Item leader)
    {
        KeyValue kv = Clients.ToKeyValue(leader);
        if (output.Format == OutputFormat.Json)
        {
            output.WriteJson(KeyShape.Of(kv)!, OutputJson.Lines.KeyShape);
        }
        else if (output.Format == OutputFormat.Table)
        {
            KeyOutput.Table(output, [kv]);
        }
        else
        {
            KeyOutput.Plain(output, kv);
        }
    }
}
