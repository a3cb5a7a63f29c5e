using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Remote;

namespace Veche.Cli.Upkeep;

/// <summary><c>veche compact</c>.</summary>
internal static class CompactCommand
{
    private const string Current = "current";

    public static Command Create()
    {
        Argument<long> revision = new Argument<long>("REVISION")
        {
            Description = $"The oldest revision that can still be read afterwards; '{Current}' leaves only the present values.",
            CustomParser = static result =>
            {
                string word = result.Tokens[0].Value;
                if (!long.TryParse(word, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) && word != Current)
                {
                    result.AddError($"Cannot parse '{word}'");
                }

                return number;
            },
        }.From(1);
        var physical = new Option<bool>("--physical") { Description = "Wait until the history is removed from the store." };
        var command = new Command("compact", "Remove history before a revision. Current values stay.") { revision, physical };
        command.Aliases.Add("compaction");
        return command.Does(async (context, cancellationToken) =>
        {
            var request = new CompactionRequest { Revision = context.Parsed.GetValue(revision), Physical = context.Parsed.GetValue(physical) };
            if (request.Revision == 0)
            {
                var nothing = new RangeRequest { Key = ByteString.CopyFrom(0), CountOnly = true };
                RangeResponse now = await context.Connection.ReadAsync(
                    (member, options) => new KV.KVClient(member).RangeAsync(nothing, options), Need.Root, cancellationToken).ConfigureAwait(false);
                request.Revision = now.Header.Revision;
            }

            await context.Connection.WriteAsync(
                (member, options) => new KV.KVClient(member).CompactAsync(request, options), Need.Compaction, cancellationToken).ConfigureAwait(false);
            if (context.Output.Format == OutputFormat.Json)
            {
                context.Output.WriteJson(new CompactedShape(request.Revision), OutputJson.Lines.CompactedShape);
            }
            else
            {
                context.Output.WriteLine($"compacted revision {Texts.Number(request.Revision)}");
            }
        });
    }
}

/// <summary>The oldest revision that can be read, as JSON.</summary>
internal sealed record CompactedShape(long Compacted);
