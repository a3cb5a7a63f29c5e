using System.CommandLine;
using System.Globalization;
using Veche.Api.Accounts;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Status;
using Veche.Remote;
using Veche.Server.Accounts;

namespace Veche.Cli.Load;

/// <summary><c>veche top</c>.</summary>
internal static class TopCommand
{
    private const double Seconds = BusiestTable.WindowSeconds;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var sort = new Option<string>("--sort-by") { Description = "The column to sort by.", DefaultValueFactory = static _ => "calls" };
        sort.AcceptOnlyFromAmong("calls", "bytes", "watches", "refusals");
        var limit = new Option<int>("--limit") { Description = "Maximum rows per table, capped at 1000.", DefaultValueFactory = static _ => 10 };
        var follow = new Option<bool>("--follow", "-f") { Description = "Refresh every two seconds, until Ctrl-C." };
        return new Command("top", "Show the busiest clients and prefixes of the whole cluster, over the last five seconds.") { sort, limit.From(1), follow }
            .Does(async (context, cancellationToken) =>
            {
                var request = new TopRequest { Sort = context.Parsed.GetValue(sort), Limit = context.Parsed.GetValue(limit) };
                while (!cancellationToken.IsCancellationRequested)
                {
                    AccountingReply? top = await context.Connection.AccountsAsync((accounts, options) => accounts.TopAsync(request, options), cancellationToken)
                        .ConfigureAwait(false);
                    Show(context, top ?? throw new CommandFailedException(
                        ExitCode.Refused, $"{context.Connection.Endpoint} does not count load by client. Ask a member of this version of Veche"));
                    if (!context.Parsed.GetValue(follow))
                    {
                        return;
                    }

                    await Task.Delay(Interval, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            });
    }

    public static void WarnOfMissing(AccountingReply reply, TextWriter error)
    {
        if (reply.Missing.Count > 0)
        {
            error.WriteLine($"warning: the clients of {SafeText.Name(string.Join(", ", reply.Missing))} are left out: no answer");
        }
    }

    private static void Show(ClientContext context, AccountingReply reply)
    {
        WarnOfMissing(reply, context.Error);
        var top = new TopShape([.. reply.Clients.Select(ShapeOf)], [.. reply.Prefixes.Select(ShapeOf)], [.. reply.Missing]);
        if (context.Output.Format == OutputFormat.Json)
        {
            context.Output.WriteJson(top, OutputJson.Lines.TopShape);
            return;
        }

        Show(context.Output, "client", top.Clients);
        Show(context.Output, "prefix", top.Prefixes);
    }

    private static void Show(Output output, string kind, TrafficShape[] rows)
    {
        static string Rate(double rate) => rate.ToString("0.#", CultureInfo.InvariantCulture);
        string Bytes(double rate) => output.Format == OutputFormat.Table ? StatusRows.Bytes((long)rate) : Rate(rate);
        List<string[]> cells = [.. rows.Select(row => new[]
        {
            row.Client?.ToString() ?? (row.Prefix is { Length: > 0 } ? row.Prefix : "(no slash)"),
            Rate(row.CallsPerSecond), Bytes(row.BytesInPerSecond), Bytes(row.BytesOutPerSecond), Texts.Number(row.Watches), Rate(row.RefusalsPerSecond),
        })];
        if (output.Format == OutputFormat.Table)
        {
            output.WriteTable([kind, "calls/s", "in/s", "out/s", "watches", "refusals/s"], cells);
        }
        else
        {
            cells.ForEach(row => output.WriteLine(string.Join('\t', row.Prepend(kind))));
        }
    }

    private static TrafficShape ShapeOf(TrafficRow row) => new(
        ClientShape.Of(row.Client), row.Client is null ? Texts.Safe(row.Prefix) : null,
        row.Calls / Seconds, row.ReceivedBytes / Seconds, row.SentBytes / Seconds, row.Watches, row.Refusals / Seconds);
}

internal sealed record TopShape(TrafficShape[] Clients, TrafficShape[] Prefixes, string[] MissingMembers);

internal sealed record TrafficShape(
    ClientShape? Client, string? Prefix, double CallsPerSecond, double BytesInPerSecond, double BytesOutPerSecond, long Watches, double RefusalsPerSecond);

internal sealed record ClientShape(string? User, string? Certificate, string Address, int? Port)
{
    public static ClientShape? Of(ClientName? name, int? port = null) => name is null
        ? null
        : new(name.User.Length > 0 ? name.User : null, name.Certificate.Length > 0 ? name.Certificate : null, name.Address, port > 0 ? port : null);

    public override string ToString() => SafeText.Escape(
        (User is null ? null : $"user {User}, ") + (Certificate is null ? null : $"certificate {Certificate}, ") + Address + (Port is null ? null : $" port {Port}"));
}
