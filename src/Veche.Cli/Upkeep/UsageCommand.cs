using System.CommandLine;
using Google.Protobuf;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Status;
using Veche.Remote;

namespace Veche.Cli.Upkeep;

/// <summary><c>veche du</c>.</summary>
internal static class UsageCommand
{
    public static Command Create()
    {
        var prefix = new BytesArgument("PREFIX") { Description = "Only keys with this prefix. Default: all.", Arity = ArgumentArity.ZeroOrOne };
        var depth = new Option<int>("--depth") { Description = "Group keys up to this many slashes after the prefix.", DefaultValueFactory = static _ => 1 };
        var limit = new Option<int>("--limit") { Description = "Maximum groups to list, capped at 1000.", DefaultValueFactory = static _ => 20 };
        return new Command("du", "Show which prefixes take the space: as current values, and as history that a compaction frees.")
        {
            prefix, depth.From(1), limit.From(1),
        }
            .Does(
                async (context, cancellationToken) =>
                {
                    var request = new UsageRequest
                    {
                        Prefix = context.Parsed.GetValue(prefix) ?? ByteString.Empty,
                        Depth = context.Parsed.GetValue(depth),
                        Limit = context.Parsed.GetValue(limit),
                    };
                    Show(context.Output, await context.Connection.ReadAsync(
                        (member, options) => new Api.Members.Members.MembersClient(member).UsageAsync(request, options),
                        Need.Root,
                        cancellationToken).ConfigureAwait(false));
                });
    }

    private static void Show(Output output, UsageReply usage)
    {
        static UsageShape ShapeOf(PrefixUsage one) => new(Texts.Printable(one.Prefix), one.Keys, one.CurrentBytes, one.HistoryBytes);
        UsageShape[] largest = [.. usage.Largest.Select(ShapeOf)];
        IEnumerable<UsageShape> rows = largest.Append(ShapeOf(usage.Total) with { Prefix = "(total)" });
        switch (output.Format)
        {
            case OutputFormat.Json:
                output.WriteJson(new UsagesShape(largest, ShapeOf(usage.Total)), OutputJson.Lines.UsagesShape);
                break;
            case OutputFormat.Plain:
                rows.ToList().ForEach(row => output.WriteLine(FormattableString.Invariant($"{row.CurrentBytes}\t{row.HistoryBytes}\t{row.Keys}\t{row.Prefix}")));
                break;
            default:
                output.WriteTable(
                    ["prefix", "keys", "current", "history"],
                    rows.Select(static row =>
                        (string[])[row.Prefix, Texts.Number(row.Keys), StatusRows.Bytes(row.CurrentBytes), StatusRows.Bytes(row.HistoryBytes)]));
                break;
        }
    }
}

/// <summary>A group of keys, as JSON.</summary>
internal sealed record UsageShape(string Prefix, long Keys, long CurrentBytes, long HistoryBytes);

internal sealed record UsagesShape(UsageShape[] Largest, UsageShape Total);
